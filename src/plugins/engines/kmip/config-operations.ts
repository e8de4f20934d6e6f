import { DAY_MS, invalidRequest, readAddress } from '../../../lib/index.ts';
import {
  changedFields,
  changeOf,
  type MessageOf,
  MountSetting,
  NamedRecords,
  type Operation,
  storeOf,
  type WriteContext,
} from '../../../vault/index.ts';
import { flag, mountField as mount, recordNames, texts } from '../common-fields.ts';
import type { PrepareUse } from '../first-use.ts';
import {
  certificatesIn,
  defaultBits,
  generateCa,
  keyTypeOf,
  signingCa,
  TTL_MS_MAX,
} from './certificates.ts';
import {
  type Config,
  cas,
  credentials,
  find,
  kinds,
  type Listener,
  missingConfig,
} from './records.ts';

const CA_TTL_MS = 3650 * DAY_MS;
const OPENS_NO_PORT =
  'The address is stored, but opens no port. A node serves KMIP only at the ports under "kmip" in its own configuration';

const serverFields = {
  serverHostnames: texts("DNS names for the server's certificate"),
  serverIps: texts("IP addresses for the server's certificate, besides those of loopback"),
  tlsMinVersion: { type: 'string', max: 8, about: '"tls12" (default) or "tls13"' },
} as const;

const configFields = {
  listenAddrs: texts("Only stored, because each node's configuration opens its ports"),
  ...serverFields,
  tlsCaKeyType: { type: 'string', max: 8, about: 'The key of the CA: "ec" (default) or "rsa"' },
  tlsCaKeyBits: { type: 'uint32', about: 'Its size; default: 521, or 2048 for RSA' },
  defaultTlsClientKeyType: {
    type: 'string',
    max: 8,
    about: 'The keys of clients: "ec" (default) or "rsa"',
  },
  defaultTlsClientKeyBits: { type: 'uint32', about: 'Their size; default: 521, or 2048 for RSA' },
  defaultTlsClientTtlMs: {
    type: 'uint64',
    max: TTL_MS_MAX,
    about: "The TTL of clients' certificates; default: 24 hours",
  },
} as const;

export const configDefaults = {
  listenAddrs: ['127.0.0.1:5696'],
  serverHostnames: ['localhost'],
  tlsMinVersion: 'tls12',
  tlsCaKeyType: 'ec',
  defaultTlsClientKeyType: 'ec',
  defaultTlsClientKeyBits: 0,
  defaultTlsClientTtlMs: DAY_MS,
} as const;

const configChange = changeOf(configFields);

const config = new MountSetting<Config>({
  type: 'kmip',
  path: '{mount}/config',
  kind: kinds.config,
  readableFields: configFields,
  isCreatedByEither: true,
  ifUnset: missingConfig,
});

const listenerFields = {
  ca: { type: 'string', max: 128, about: "The generated CA that signs the server's certificate" },
  address: { type: 'string', max: 300, about: configFields.listenAddrs.about },
  ...serverFields,
  tlsMaxVersion: { type: 'string', max: 8, about: '"tls12" or "tls13" (default)' },
  additionalClientCas: { ...texts('Other CAs whose clients may connect'), max: 16 },
  alsoUseLegacyCa: flag('Whether clients of the default CA may connect'),
} as const;

const namedListeners = new NamedRecords<Listener>({
  type: 'kmip',
  what: 'Listener',
  path: '{mount}/listener/{name}',
  request: { mount, name: { type: 'string', max: 128, isName: true, about: 'The listener' } },
  names: recordNames,
  store: storeOf(kinds.listener),
  readableFields: listenerFields,
  http: { fixed: { tls_cipher_suites: { is: '', why: 'the cipher suites are fixed' } } },
});

/** The operations for the TLS settings of ports: the default ones in `config`, and named listeners. */
export function configOperations(prepareUse: PrepareUse): readonly Operation[] {
  return [
    config.put({
      summary: 'Changes the settings, and generates the default CA the first time',
      needsCreate: true,
      requestFields: configChange,
      defaults: ({ tlsCaKeyType = 'ec', defaultTlsClientKeyType = 'ec' }) => ({
        ...configDefaults,
        tlsCaKeyBits: defaultBits(String(tlsCaKeyType)),
        defaultTlsClientKeyBits: defaultBits(String(defaultTlsClientKeyType)),
      }),
      async changed(c, request, before) {
        const changed = await changedConfig(c, request, before);
        await prepareUse('kmip', c.signal);
        return changed;
      },
      warnings: (_, __, ___, { listenAddrs }) => (listenAddrs === undefined ? [] : [OPENS_NO_PORT]),
    }),
    config.show('Reads the settings'),
    namedListeners.merge({
      summary: 'Creates or changes the TLS settings for the ports that name this listener',
      fields: listenerFields,
      defaults: { tlsMinVersion: 'tls12' },
      checked(listener, { c }) {
        if (listener.ca === '' || listener.address === '')
          throw invalidRequest('Invalid request: a listener needs "ca" and "address"');
        signingCa(c, listener.ca);
        if (listener.additionalClientCas.some((name) => find(cas, c, name) === undefined))
          throw invalidRequest('Invalid request: a CA in "additional_client_cas" does not exist');
        checkServer(listener, listener.tlsMaxVersion);
        return listener;
      },
      warnings: (_, __, ___, { address }) => (address === undefined ? [] : [OPENS_NO_PORT]),
    }),
    ...namedListeners.others(),
  ];
}

async function changedConfig(
  c: WriteContext,
  request: MessageOf<typeof configChange>,
  before?: Config,
): Promise<Config> {
  const settings = { ...changedFields(configFields, request, before, configDefaults) };
  for (const key of ['tlsCaKey', 'defaultTlsClientKey'] as const) {
    const type = settings[`${key}Type`];
    // The previous size doesn't fit another type.
    const bits = (type === before?.[`${key}Type`] ? settings : request)[`${key}Bits`];
    settings[`${key}Bits`] = bits || defaultBits(type);
    keyTypeOf(type, settings[`${key}Bits`]);
  }
  settings.defaultTlsClientTtlMs ||= configDefaults.defaultTlsClientTtlMs;
  checkServer(settings, '');
  const type = keyTypeOf(settings.tlsCaKeyType, settings.tlsCaKeyBits);
  const hasCa =
    before !== undefined && certificatesIn(before.ca.certificate)[0].notAfterMs > c.nowMs;
  const keepsCa = hasCa && type === keyTypeOf(before.tlsCaKeyType, before.tlsCaKeyBits);
  if (hasCa && !keepsCa && (await credentials.isAny(c)))
    throw invalidRequest(
      "Cannot change the CA's key: a new CA would lock out the existing clients. Revoke their credentials first, or generate a named CA",
    );
  const ca = keepsCa ? before.ca : await generateCa(c, type, CA_TTL_MS);
  return { ...settings, ca };
}

function checkServer(settings: MessageOf<typeof serverFields>, tlsMaxVersion: string): void {
  const min = settings.tlsMinVersion || 'tls12';
  const max = tlsMaxVersion || 'tls13';
  if (![min, max].every((version) => /^tls1[23]$/.test(version)) || min > max)
    throw invalidRequest(
      'Invalid TLS versions: use "tls12" or "tls13", and the lower as the minimum',
    );
  if (!settings.serverHostnames.every((name) => /^(\*\.)?[\w.-]{1,253}$/.test(name)))
    throw invalidRequest('Invalid request: "server_hostnames" must be DNS names, without ports');
  if (settings.serverIps.some((address) => readAddress(address) === undefined))
    throw invalidRequest('Invalid request: "server_ips" must be IP addresses');
}
