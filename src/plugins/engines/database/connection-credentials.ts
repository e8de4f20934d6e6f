import { isDeepStrictEqual } from 'node:util';
import { jsonObjectIn, type Payload, rethrowUnless } from '../../../lib/index.ts';
import { type Credentials, isSameSecret } from '../../../vault/index.ts';
import { passwordsOf, type RotatingAccount } from '../../account-rotation/index.ts';
import { type Details, detailFields, secretFields, settingName } from './connection-fields.ts';
import { type Connection, connections } from './connections.ts';
import type { DatabaseKind } from './database-kind.ts';
import type { Databases } from './databases.ts';
import { roots } from './records.ts';
import { owners } from './static-role-records.ts';

/** From the weakest to the strongest. */
const TLS_MODES = ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full'];
const DECLARED = Object.keys({ ...detailFields, ...secretFields }).map(settingName);
/** Any other setting of an external plug-in may decide where it connects. */
const HARMLESS = [
  'max_open_connections',
  'max_idle_connections',
  'max_connection_lifetime',
  'username_template',
];

export function connectionCredentials(databases: Databases): Credentials {
  return {
    fields: ['password', 'privateKey', 'tlsCertificateKey', 'pluginSettings'],
    boundTo: {
      driver: 'driver',
      servers: 'host',
      tlsServerName: 'host',
      external: 'host',
      tlsMode: 'tls',
      refusesPlaintext: 'tls',
      bindsChannel: 'tls',
      ca: 'ca',
    },
    hasAccounts: (c, { name }) => owners.isAny(c, connections.spelled(String(name))),
    held(c, request) {
      const found = connections.read(c, String(request['name']));
      return found && heldBy(databases, found, roots.read(c, found.id), request);
    },
  };
}

/** See `Credentials.held`. It leaves out the secrets that `request` has in its address or its settings for a plug-in. */
export function heldBy(
  databases: Databases,
  { plugin, details }: Pick<Connection, 'plugin' | 'details'>,
  root?: Pick<RotatingAccount, 'login'>,
  request: Payload = {},
) {
  const kind = databases.kindOf(plugin);
  // With `mongodb+srv`, the same name stands for other hosts, so it counts as another driver.
  const { kind: driver = plugin, tls = 'disable' } = kind.clientSettings?.(details) ?? {};
  const inAddress = passwordInAddress(kind, details, request);
  const settings = Object.entries(details.external?.settings ?? {});
  return {
    password: passwordsOf(root).filter((one) => !isSameSecret(one, inAddress)),
    privateKey: details.privateKey,
    tlsCertificateKey: details.tlsCertificateKey,
    pluginSettings: hasHiddenSettings(details, request),
    driver,
    servers: details.external === undefined ? kind.endpoints(details) : [],
    tlsServerName: details.tlsServerName,
    // A plug-in may put the name into its address without escaping it.
    external: details.external && {
      version: details.external.version,
      username: root?.login.username,
      settings: Object.fromEntries(settings.filter(([name]) => !HARMLESS.includes(name))),
    },
    tlsMode: TLS_MODES.indexOf(tls),
    refusesPlaintext:
      TLS_MODES.indexOf(tls) >= TLS_MODES.indexOf('require') &&
      !kind.fallsBackToPlaintext?.(details),
    bindsChannel: kind.bindsChannel?.(details) ?? false,
    ca:
      (driver === 'redis' && details.caCert) ||
      details.tlsCa ||
      (tls.startsWith('verify') ? '' : null),
  };
}

function passwordInAddress(
  kind: DatabaseKind,
  details: Details,
  { connectionUrl }: Payload,
): string {
  if (typeof connectionUrl !== 'string') return '';
  try {
    return kind.read({ ...details, connectionUrl }).login.password ?? '';
  } catch (error) {
    rethrowUnless(error, ['request.invalid']);
    return '';
  }
}

/** Whether an external plug-in gets settings that no read shows and the request lacks. Any of them may be a secret. */
function hasHiddenSettings({ external, connectionUrl }: Details, request: Payload): boolean {
  if (external === undefined) return false;
  const isUrlHidden = connectionUrl !== '' && !connectionUrl.includes('{{password}}');
  if (isUrlHidden && request['connectionUrl'] !== connectionUrl) return true;
  const sent = jsonObjectIn(String(request['pluginSettings'])) ?? {};
  return Object.entries(external.settings).some(
    ([name, value]) =>
      Boolean(value) && !DECLARED.includes(name) && !isDeepStrictEqual(sent[name], value),
  );
}
