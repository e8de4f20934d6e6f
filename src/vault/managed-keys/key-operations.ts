import { createPublicKey, verify } from 'node:crypto';
import { hex, invalidRequest, StrongroomError } from '../../lib/index.ts';
import { revision, warnings } from '../plugin/messages/common-fields.ts';
import type { MessageOf } from '../plugin/messages/message.ts';
import type { ProcedureContext, WriteContext } from '../plugin/operations/contexts.ts';
import { defineOperation } from '../plugin/operations/define-operation.ts';
import type { HttpForm } from '../plugin/operations/operation.ts';
import type { Plugin } from '../plugin/plugin.ts';
import { eachAlone } from '../plugin/records/record-store.ts';
import { NamedRecords } from '../plugin/settings/named-records.ts';
import { storedMounts } from '../records/mount-record.ts';
import { systemArea, systemKind } from '../records/record-areas.ts';
import { declaredKeys } from './declared-keys.ts';
import type { HsmKeyPair, HsmKeys } from './hsm-keys.ts';
import {
  forgetName,
  type ManagedKeyRecord,
  managedKeyIdIn,
  managedKeyIdOf,
  pairOf,
  writeKeyById,
} from './key-record.ts';
import { triedUses } from './key-uses.ts';
import { allowsKey } from './managed-keys.ts';
import { isToDecrypt, wantedType } from './wanted-type.ts';

const TEST_BYTES = 32;

const request = {
  name: {
    type: 'string',
    max: 128,
    folded: (name: string) => name.toLowerCase(),
    about: 'The name of the key, in lower case',
  },
} as const;

const nameFields = {
  library: { type: 'string', max: 64, about: 'The HSM: its name in `hsms` of the configuration' },
  tokenLabel: { type: 'string', max: 32, about: 'The label of its token' },
  keyLabel: { type: 'string', max: 128, about: "The key's label in the HSM" },
  keyId: { type: 'string', max: 256, about: "The key's id in the HSM, in hex" },
  mechanism: {
    type: 'string',
    max: 16,
    about:
      'The PKCS#11 mechanism: "0x1041" for ECDSA, "0x0001" for RSA, "0x0009" to decrypt RSA-OAEP',
  },
  curve: { type: 'string', max: 16, about: 'P256, P384, P521 or Ed25519' },
  keyBits: { type: 'uint32', about: 'Bits of an RSA key: 2048, 3072 or 4096' },
} as const;

const rights = {
  allowGenerateKey: { type: 'bool', about: 'Create the key if the HSM has none with this label' },
  allowReplaceKey: { type: 'bool', about: 'Accept a different key than before with this label' },
  anyMount: { type: 'bool', about: 'Every mount may use it, not only those that name it' },
} as const;

const settingFields = {
  ...nameFields,
  ...rights,
  pin: { type: 'string', max: 255, sensitive: true, about: 'Not used: each node has its own PIN' },
  slot: { type: 'string', max: 32, about: 'Not used: tokens are found by their labels' },
} as const;

const keyResponse = {
  revision,
  id: {
    type: 'string',
    httpName: 'UUID',
    toHttp: dashed,
    about: 'The id, which is derived from the key and never changes',
  },
  name: request.name,
  ...nameFields,
  mechanism: { ...nameFields.mechanism, toHttp: (text: string) => Number(text) },
  ...rights,
  publicKey: { type: 'string', about: 'In PEM' },
} as const;

const http: HttpForm = {
  fixed: {
    type: { is: 'pkcs11', why: 'managed keys are only supported in PKCS#11 HSMs' },
    allow_store_key: { is: false, why: 'keys are generated in the HSM and never imported' },
    force_rw_session: {
      is: false,
      or: [true],
      why: 'sessions are writable wherever the HSM has no others',
    },
  },
};

const keys = new NamedRecords<ManagedKeyRecord, 'namespace'>({
  type: 'hsm',
  what: 'Key',
  noun: 'managed key',
  path: 'sys/managed-keys/pkcs11/{name}',
  request,
  store: eachAlone(({ namespace }) => systemArea(namespace.uuid, systemKind.managedKey)),
  readableFields: keyResponse,
  setting: {
    transient: ['pin', 'slot'],
    // The HSM supplies these.
    defaults: (_, { tokenLabel, keyLabel, keyId, curve, keyBits }) => ({
      tokenLabel,
      keyLabel,
      keyId,
      curve,
      keyBits,
    }),
  },
  http,
  notFound: 'hsm.key-not-found',
  rootNamespaceOnly: true,
});

/** The plug-in `hsm.*`, which names keys that are created and used only in an HSM. */
export function managedKeyPlugin(hsms: HsmKeys): Plugin {
  return {
    kind: 'system',
    type: 'hsm',
    about: 'Private keys that are created and used only in an HSM.',
    forms: {
      putKey: {
        title: 'Managed key',
        common: [
          { name: 'library', label: 'HSM' },
          'keyLabel',
          'mechanism',
          'curve',
          'allowGenerateKey',
        ],
      },
    },
    keys: declaredKeys,
    operations: [
      defineOperation({
        ...keys.putFace({
          summary: 'Registers a key in an HSM, and creates it if necessary and allowed',
        }),
        request: { ...request, ...settingFields },
        response: { revision, warnings },
        run: { kind: 'procedure', handle: (c, requested) => putKey(c, hsms, requested) },
      }),
      ...keys.others({
        delete: 'Removes a managed key from the vault, if it exists; the key stays in the HSM',
        describe: describeKey,
        dropped: forgetKey,
      }),
      defineOperation({
        name: 'hsm.testKey',
        summary: 'Tests a managed key with a signature',
        pathTemplate: `${keys.path}/test/sign`,
        capability: 'update',
        rootNamespaceOnly: true,
        request,
        response: { revision },
        run: {
          kind: 'read',
          async handle(c, { name }) {
            const record = keys.require(c, name);
            if (isToDecrypt(record.mechanism))
              throw refused('its mechanism is for decryption, not for signing');
            await testKey(hsms, record, c.random.bytes(TEST_BYTES));
            return {};
          },
        },
      }),
    ],
  };
}

type KeyRequest = MessageOf<typeof request & typeof settingFields>;

async function putKey(c: ProcedureContext, hsms: HsmKeys, requested: KeyRequest) {
  const name = keys.spelled(requested.name);
  if (managedKeyIdIn(name) !== undefined) throw refused('its name looks like an id');
  const type = wantedType(requested);
  const { result: before } = await c.transact((storage) => keys.read({ ...c, storage }, name));
  const hsm = requested.library || (before?.hsm ?? '');
  const label = hsms.tokenOf(hsm);
  if (label === undefined)
    throw refused('library must be the name of an HSM in the configuration of the nodes');
  if (requested.tokenLabel !== '' && requested.tokenLabel !== label)
    throw refused(`HSM "${hsm}" is token "${label}" in the configuration`);
  const pair = await pairFor(hsms, { ...requested, hsm, type, before });
  if (type !== undefined && type !== pair.type)
    throw refused(`the key in the HSM is of type ${pair.type}`);
  const publicKey = Buffer.from(pair.publicKey).toString('base64');
  if (before !== undefined && before.publicKey !== publicKey && !requested.allowReplaceKey) {
    throw new StrongroomError(
      'hsm.key-mismatch',
      `Cannot register the managed key: HSM "${hsm}" now has a different key than the one registered as "${name}"; set allow_replace_key to accept it`,
      { details: { hsm } },
    );
  }
  const isKnown =
    before?.publicKey === publicKey && before.hsm === hsm && !requested.allowReplaceKey;
  const uses = isKnown
    ? before.uses
    : await triedUses(hsms.use(hsm, pair), c.random.bytes(TEST_BYTES));
  const record: ManagedKeyRecord = {
    id: managedKeyIdOf(pair.publicKey),
    hsm,
    token: label,
    label: pair.label,
    keyId: hex(pair.id),
    type: pair.type,
    publicKey,
    uses,
    mechanism: requested.mechanism,
    allowsGenerating: requested.allowGenerateKey,
    allowsReplacing: requested.allowReplaceKey,
    isForAnyMount: requested.anyMount,
    createdAtMs: before?.createdAtMs ?? c.nowMs,
  };
  const warnings = warningsOf(requested, record);
  await c.transact(
    (storage) => {
      writeKeyById(storage, c.namespace.uuid, name, record);
      keys.write({ ...c, storage }, name, record);
    },
    { answer: () => ({ warnings }) },
  );
  return { warnings };
}

/** Finds the requested key, or creates it if that is allowed. */
async function pairFor(
  hsms: HsmKeys,
  requested: KeyRequest & {
    readonly hsm: string;
    readonly type: HsmKeyPair['type'] | undefined;
    readonly before: ManagedKeyRecord | undefined;
  },
): Promise<HsmKeyPair> {
  const { hsm, type, before } = requested;
  const isNamed = requested.keyLabel !== '' || requested.keyId !== '';
  const label = isNamed ? requested.keyLabel : (before?.label ?? '');
  const id = isNamed ? requested.keyId.replace(/^0x/i, '') : (before?.keyId ?? '');
  if (label === '' && id === '') throw refused('key_label or key_id must name a key of the HSM');
  if (!/^(?:[0-9a-f]{2})*$/i.test(id)) throw refused('key_id is not hex');
  // Changing only who may use the key doesn't need the HSM.
  const isSame =
    before?.hsm === hsm && before.label === label && (id === '' || before.keyId === id);
  if (before !== undefined && isSame && !requested.allowReplaceKey) return pairOf(before);
  const found = await hsms.find(hsm, {
    ...(label === '' ? {} : { label }),
    ...(id === '' ? {} : { id: new Uint8Array(Buffer.from(id, 'hex')) }),
  });
  if (found !== undefined) return found;
  if (!requested.allowGenerateKey)
    throw refused(`HSM "${hsm}" has no such key; set allow_generate_key to create it`);
  if (id !== '')
    throw refused(`HSM "${hsm}" has no such key, and chooses the ids of new keys itself`);
  if (type === undefined) throw refused('curve or key_bits is required to generate a key');
  const use = isToDecrypt(requested.mechanism) ? 'decrypt' : 'sign';
  return await hsms.generate(hsm, label, type, use);
}

function warningsOf(
  { pin, slot }: KeyRequest,
  { uses, type }: Pick<ManagedKeyRecord, 'uses' | 'type'>,
): readonly string[] {
  const decrypts = type.startsWith('rsa-') ? ', nor decrypts RSA-OAEP with SHA-256' : '';
  return [
    ...(uses.length === 0
      ? [`No engine can use the key: its HSM does not sign with it${decrypts}`]
      : []),
    ...(pin === '' ? [] : ['The PIN was not stored: each node has it from its own configuration']),
    ...(slot === '' ? [] : ['The slot was not stored: the token is known by its label']),
  ];
}

async function testKey(hsms: HsmKeys, record: ManagedKeyRecord, data: Uint8Array): Promise<void> {
  const key = hsms.use(record.hsm, pairOf(record));
  const hash = key.type === 'ed25519' ? undefined : 'sha256';
  const signature = await key.sign(data, hash === undefined ? {} : { hash });
  const publicKey = createPublicKey({
    key: Buffer.from(key.publicKey),
    format: 'der',
    type: 'spki',
  });
  if (verify(hash, data, publicKey, signature)) return;
  throw new StrongroomError(
    'hsm.key-mismatch',
    `HSM "${record.hsm}" has signed, but not with key "${record.label}" as it was registered`,
    { details: { hsm: record.hsm, key: record.label } },
  );
}

function describeKey(stored: ManagedKeyRecord, _: unknown, name: string) {
  const { id, hsm, token, label, keyId, type, mechanism } = stored;
  const publicKey = createPublicKey({
    key: Buffer.from(stored.publicKey, 'base64'),
    format: 'der',
    type: 'spki',
  });
  const [kind = '', size = ''] = type.split('-');
  return {
    id,
    name,
    library: hsm,
    tokenLabel: token,
    keyLabel: label,
    keyId,
    mechanism,
    curve: kind === 'rsa' ? '' : kind === 'ecdsa' ? size.toUpperCase() : 'Ed25519',
    keyBits: kind === 'rsa' ? Number(size) : 0,
    allowGenerateKey: stored.allowsGenerating,
    allowReplaceKey: stored.allowsReplacing,
    anyMount: stored.isForAnyMount,
    publicKey: publicKey.export({ type: 'spki', format: 'pem' }),
  };
}

/** Deletes a managed key's name. @throws StrongroomError `request.invalid` while a mount names the key. */
async function forgetKey(c: WriteContext, name: string): Promise<void> {
  for await (const [{ tuning = {} }, path] of storedMounts.walk(c.storage, c.namespace.uuid)) {
    if (!allowsKey({ tuning }, name)) continue;
    throw invalidRequest(
      `Cannot delete managed key "${name}": mount "${path.join('/')}/" names it in allowed_managed_keys`,
    );
  }
  await forgetName(c.storage, c.namespace.uuid, name);
}

function dashed(id: string): string {
  return id.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

function refused(why: string): StrongroomError {
  return invalidRequest(`Cannot do this with the managed key: ${why}`);
}
