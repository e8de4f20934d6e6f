import { invalidRequest, type Reach } from '../../../lib/index.ts';
import { safeAddress } from '../../../outbound/egress/index.ts';
import {
  type GoogleKey,
  googleKeyIn,
  requireGoogleAlone,
  serverAddress,
} from '../../../outbound/google/index.ts';
import {
  isOperator,
  lifeTimeWarnings,
  type MessageOf,
  type MessageSpec,
  MountRecords,
  MountSetting,
  type Operation,
  type ReadsMount,
  type UsesMount,
} from '../../../vault/index.ts';
import {
  checkPlan,
  type IssuedKey,
  orphanedKeyWarnings,
  planOf,
  type RotatingKey,
  wakeOfKey,
} from '../../account-rotation/index.ts';
import { ownKeyDueMs, ownKeyFields } from '../own-key.ts';

import { SERVICES } from './services.ts';

/** The numbers of the Google engine's kinds of records. They are stored on disk, so never change them. */
export const kinds = {
  config: 1,
  /** The key of the vault's own service account. */
  ownKey: 2,
  /** Impersonated accounts, by name. */
  impersonated: 3,
  /** Static accounts, by name. */
  staticAccount: 4,
  /** The keys of leases, by their fingerprint. */
  key: 5,
  /** Rolesets, by name. */
  roleset: 6,
  /** The lease of each service account that the vault has created, by its e-mail address. */
  account: 7,
} as const;

/** The names of Google's servers whose addresses `custom_endpoint` can replace. */
const SERVERS = [...Object.keys(SERVICES), 'iamcredentials'];

const fields = {
  ttlMs: { type: 'uint64', about: 'Default TTL of keys; 0: as set for the mount' },
  maxTtlMs: { type: 'uint64', about: 'Their maximum TTL; 0: as set for the mount' },
  useInstanceIdentity: {
    type: 'bool',
    about: "Call Google with the identity of the node's machine or pod, without credentials",
  },
  customEndpoint: {
    type: 'map',
    httpUnset: 'left-out',
    about: `Custom Google endpoints: ${SERVERS.join(', ')}`,
    address: 'url',
  },
  ...ownKeyFields,
} as const satisfies MessageSpec;

export type GoogleConfig = MessageOf<typeof fields>;

const ONLY = 'config';
/** The key of the vault's own service account. Its secret is the key's JSON file. */
export const ownKeys = new MountRecords<RotatingKey>(kinds.ownKey);
export const ownKeyAt = (c: ReadsMount) => ownKeys.read(c, ONLY);

const why = 'the vault uses the key in credentials, or the identity of its node';
const http = {
  fixed: {
    service_account_email: { is: '', why },
    identity_token_audience: { is: '', why },
    identity_token_ttl: { is: 0, or: ['0s', ''], why },
  },
} as const;

const googleConfig = new MountSetting<GoogleConfig>({
  type: 'gcpcredentials',
  path: '{mount}/config',
  kind: kinds.config,
  fields,
  http,
  setting: {
    rotated: { fields: ['credentials'] },
    credentials: { fields: ['credentials'], boundTo: { customEndpoint: 'host' } },
    stored(c): object | undefined {
      const config = googleConfig.read(c);
      const { key, next } = ownKeyAt(c) ?? {};
      return config && { ...config, credentials: [key?.secret, next?.secret] };
    },
  },
});

export interface KnownGoogle {
  readonly config: GoogleConfig;
  /** The vault's service account key; undefined if it uses the identity of the node. */
  readonly key: GoogleKey | undefined;
  readonly reach: Reach;
}

/** @throws StrongroomError `request.invalid` */
export function knownGoogle(c: UsesMount): KnownGoogle {
  const config = googleConfig.read(c);
  const key = ownKeyAt(c)?.key;
  if (config === undefined || (key === undefined && !config.useInstanceIdentity))
    throw invalidRequest('Google is not configured: write config of this mount with credentials');
  const { egress } = c.mount;
  if (key === undefined) egress.requireIdentity('gcp', { instead: 'credentials' });
  const file = key && googleKeyIn(key.secret);
  const endpoints = [file?.tokenUri ?? '', ...Object.values(config.customEndpoint)];
  return { config, key: file, reach: egress.reachOfCloud(endpoints) };
}

/** The address of one of Google's servers, without "/" at the end. */
export function serverOf({ customEndpoint }: GoogleConfig, name: string): string {
  return serverAddress(customEndpoint[name] || `${name}.googleapis.com`);
}

export function configOperations(): readonly Operation[] {
  return [
    googleConfig.configure({
      name: 'configure',
      summary: "Configures the vault's own service account",
      addsData: true,
      moreFields: {
        credentials: {
          type: 'string',
          max: 16_384,
          sensitive: true,
          about: 'JSON file with the key of a service account; "": keep the stored one',
        },
      },
      async checked(config, { c, request: { credentials }, warn }) {
        const stored = ownKeyAt(c);
        const key = credentials === '' ? stored?.key : issuedKeyIn(credentials);
        if (config.useInstanceIdentity)
          c.mount.egress.requireIdentity('gcp', {
            instead: 'credentials instead of use_instance_identity',
            servers: Object.values(config.customEndpoint),
          });
        check(config, key, !isOperator(c.caller));
        await checkPlan(planOf(config));
        const dueAtMs = key === undefined ? 0 : await ownKeyDueMs(config, c.nowMs);
        const own =
          stored?.key?.id === key?.id && stored !== undefined ? stored : { createdAtMs: 0 };
        const changed = { ...own, key, dueAtMs };
        ownKeys.write(c, [ONLY], changed, wakeOfKey(changed, { keepsFormer: false }));
        if (own !== stored) warn(orphanedKeyWarnings(stored));
        return config;
      },
      warnings: ({ ttlMs, maxTtlMs }, { mount }) =>
        lifeTimeWarnings(mount, { defaultTtlMs: ttlMs, maxTtlMs }),
    }),
    googleConfig.show('Shows the configuration, but never the key'),
  ];
}

/** @throws StrongroomError `request.invalid` */
export function issuedKeyIn(json: string): IssuedKey {
  const { keyId } = googleKeyIn(json);
  if (keyId === '') throw invalidRequest('The credentials lack private_key_id');
  return { id: keyId, secret: json };
}

/** Validates the Google configuration. A tenant may not name other servers. */
function check(config: GoogleConfig, key: IssuedKey | undefined, isTenant: boolean): void {
  const { useInstanceIdentity, customEndpoint } = config;
  if (useInstanceIdentity && key !== undefined)
    throw invalidRequest(
      'use_instance_identity is allowed only in mounts of the root namespace that have no credentials',
    );
  for (const [name, address] of Object.entries(customEndpoint)) {
    if (!SERVERS.includes(name))
      throw invalidRequest(`custom_endpoint may contain only ${SERVERS.join(', ')}`);
    if (safeAddress(serverAddress(address)) === undefined)
      throw invalidRequest('custom_endpoint must start with https://, or be a loopback address');
  }
  const file = key === undefined ? undefined : googleKeyIn(key.secret);
  if (isTenant) requireGoogleAlone(file, customEndpoint);
}
