import { X509Certificate } from 'node:crypto';
import { certificatePem } from '../../../formats/x509/index.ts';
import { DAY_MS, invalidRequest } from '../../../lib/index.ts';
import {
  defineOperation,
  type MessageOf,
  message,
  NamedRecords,
  type Operation,
  revision,
  storeOf,
  type WriteContext,
} from '../../../vault/index.ts';
import { flag, mountField as mount, recordNames, texts } from '../common-fields.ts';
import type { PrepareUse } from '../first-use.ts';
import {
  certificatesIn,
  generateCa,
  keyOfCa,
  keyTypeOf,
  serialOf,
  TTL_MS_MAX,
} from './certificates.ts';
import { subjectFields } from './clients.ts';
import { allCas } from './declared-keys.ts';
import { type Ca, credentials, kinds, listeners, requireConfig, roles } from './records.ts';

const named = { mount, name: { type: 'string', max: 128, isName: true, about: 'The CA' } } as const;
const setting = (about: string) =>
  ({ type: 'string', max: 128, httpUnset: 'left-out', about }) as const;
const mappingFields = {
  scopeName: setting('The scope of all its clients'),
  scopeField: setting("Or the part of a client's subject that names it: CN, O, OU or UID"),
  roleName: setting('The role of all its clients'),
  roleField: setting("Or the part of a client's subject that names it: CN, O, OU or UID"),
} as const;
const keyFields = {
  keyType: setting('"ec" or "rsa"'),
  keyBits: { type: 'uint32', httpUnset: 'left-out', about: "The key's size" },
} as const;
const caPem = {
  type: 'string',
  max: 8192,
  isHashed: true,
  about: "The CA's certificate in PEM",
} as const;
const described = message('KmipCa', {
  revision,
  certificate: caPem,
  caPem,
  caChain: { ...texts('Its certificates in PEM'), isHashed: true },
  serialNumber: { type: 'string', about: 'In decimal' },
  imported: flag('Whether it only verifies clients'),
  ...keyFields,
  ...mappingFields,
});

type Mapping = MessageOf<typeof mappingFields>;

const namedCas = new NamedRecords<Ca>({
  type: 'kmip',
  what: 'Ca',
  noun: 'CA',
  path: '{mount}/ca/{name}',
  request: named,
  names: recordNames,
  store: storeOf(kinds.ca),
  readableFields: described,
});

export function caOperations(prepareUse: PrepareUse): readonly Operation[] {
  const writing = { engine: 'kmip', capability: 'update', addsData: true } as const;
  const add = async (c: WriteContext, name: string, ca: Ca) => {
    if (namedCas.read(c, name) !== undefined)
      throw invalidRequest('Cannot add the CA: one with this name exists');
    namedCas.write(c, name, ca);
    await prepareUse('kmip', c.signal);
    return describe(ca);
  };
  return [
    defineOperation({
      name: 'kmip.getDefaultCa',
      summary: 'Reads the certificate of the default CA',
      engine: 'kmip',
      pathTemplate: '{mount}/ca',
      capability: 'read',
      request: { mount },
      response: { revision, caPem },
      run: { kind: 'read', handle: (c) => ({ caPem: requireConfig(c).ca.certificate }) },
    }),
    defineOperation({
      ...writing,
      name: 'kmip.generateCa',
      summary: 'Generates a CA for listeners and roles',
      pathTemplate: `${namedCas.path}/generate`,
      request: {
        ...named,
        ...keyFields,
        ttlMs: { type: 'uint64', max: TTL_MS_MAX, about: 'Default: 365 days' },
      },
      response: described,
      run: {
        kind: 'write',
        handle: async (c, { name, keyType, keyBits, ttlMs }) =>
          add(c, name, await generateCa(c, keyTypeOf(keyType, keyBits), ttlMs || 365 * DAY_MS)),
      },
    }),
    defineOperation({
      ...writing,
      name: 'kmip.importCa',
      summary: "Imports a CA that issues clients' certificates",
      pathTemplate: `${namedCas.path}/import`,
      request: { ...named, caPem, ...mappingFields },
      response: described,
      run: {
        kind: 'write',
        async handle(c, request) {
          const certificate = issuerIn(request.caPem);
          await requireForeign(c, certificate);
          return await add(c, request.name, { certificate, ...mappingOf(request) });
        },
      },
    }),
    defineOperation({
      ...writing,
      name: 'kmip.updateCa',
      setting: { isOfKeys: true },
      summary: "Changes the scope and role of an imported CA's clients",
      pathTemplate: namedCas.path,
      request: { ...named, ...mappingFields },
      response: { revision },
      run: {
        kind: 'write',
        handle(c, request) {
          const ca = namedCas.require(c, request.name);
          if ('privateKey' in ca) throw invalidRequest('Cannot change a generated CA');
          namedCas.write(c, request.name, { ...ca, ...mappingOf(request, ca) });
          return {};
        },
      },
    }),
    ...namedCas.others({ describe, dropped: requireUnused }),
  ];
}

function describe(ca: Ca) {
  const { certificate } = ca;
  const serialNumber = serialOf(certificatesIn(certificate)[0]);
  const shared = { certificate, caPem: certificate, caChain: [certificate], serialNumber };
  if (!('privateKey' in ca)) return { ...ca, ...shared, imported: true };
  const { type } = keyOfCa(ca);
  const keyType = type.startsWith('rsa') ? 'rsa' : 'ec';
  return { ...shared, imported: false, keyType, keyBits: Number(type.replace(/\D/g, '')) };
}

/** The first certificate of a chain. The CAs above it aren't trusted, because they also sign for others. */
function issuerIn(pem: string): string {
  const [{ der }] = certificatesIn(pem);
  // The response has the certificate three times, and must fit into the receipt for a retry.
  if (der.length <= 3072 && isCa(der)) return certificatePem(der);
  throw invalidRequest(
    'Invalid request: "ca_pem" must begin with the certificate of a CA, of at most 3072 bytes',
  );
}

function isCa(der: Uint8Array): boolean {
  try {
    const { ca, publicKey } = new X509Certificate(der);
    return ca && publicKey.type === 'public';
  } catch {
    return false;
  }
}

function mappingOf(request: Mapping, before = request): Mapping {
  const mapping = { scopeName: '', scopeField: '', roleName: '', roleField: '' };
  for (const part of ['scope', 'role'] as const) {
    const source = request[`${part}Name`] || request[`${part}Field`] ? request : before;
    const name = source[`${part}Name`];
    const field = source[`${part}Field`];
    if (name === '' ? !subjectFields.has(field) : field !== '')
      throw invalidRequest(
        `Invalid request: set either "${part}_name", or "${part}_field" to CN, O, OU or UID`,
      );
    mapping[`${part}Name`] = name && recordNames.check(name);
    mapping[`${part}Field`] = field;
  }
  return mapping;
}

/** Clients of an imported CA need no stored credential, so importing one of the mount's own would undo revocations. */
async function requireForeign(c: WriteContext, certificate: string): Promise<void> {
  const { publicKey } = new X509Certificate(certificate);
  for await (const { ca } of allCas(c))
    if ('privateKey' in ca && new X509Certificate(ca.certificate).publicKey.equals(publicKey))
      throw invalidRequest(
        'Cannot import a CA of this mount: name it in the listener, or set "also_use_legacy_ca"',
      );
}

async function requireUnused(c: WriteContext, name: string, { certificate }: Ca): Promise<void> {
  for await (const [{ caCertificate }] of credentials.walk(c))
    if (caCertificate === certificate)
      throw invalidRequest('Cannot delete the CA: revoke its credentials first');
  const inUse = (user: string) => invalidRequest(`Cannot delete the CA: a ${user} uses it`);
  for await (const [{ ca, additionalClientCas = [] }] of listeners.walk(c))
    if (ca === name || additionalClientCas.includes(name)) throw inUse('listener');
  for await (const [{ ca }] of roles.walk(c)) if (ca === name) throw inUse('role');
}
