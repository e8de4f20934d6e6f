import type { Uuid } from '../../../barrier/index.ts';
import { DAY_MS, invalidRequest, type Random, StrongroomError } from '../../../lib/index.ts';
import type { Algorithm } from '../../../vault/identity/index.ts';
import {
  SIGNING_ALGORITHMS as ALGORITHMS,
  changedFields,
  defineOperation,
  eachAlone,
  type MessageOf,
  NamedRecords,
  type Operation,
  type RecordKind,
  requesterOf,
  type WriteContext,
} from '../../../vault/index.ts';
import type { DutyContext } from '../../../vault/plugin/index.ts';
import { checkName, type StorageTransaction } from '../../../vault/storage/index.ts';
import * as messages from './issuer-messages.ts';
import { KEYS_MAX, putKey, signingKeys } from './issuer-records.ts';
import { usersOfKey } from './key-users.ts';
import { newPair, retired, rotated, type SigningKey } from './signing-key.ts';

const PERIOD_MS_MIN = 60_000;
const PERIOD_MS_MAX = 3650 * DAY_MS;
/** Maximum number of former keys of one name whose signatures are still valid. */
const PREVIOUS_KEYS_MAX = 64;
/** The key that every namespace has. Its key pairs are generated when it is first needed. */
export const DEFAULT_KEY = 'default';
const DEFAULTS = {
  algorithm: 'RS256',
  rotationPeriodMs: DAY_MS,
  verificationTtlMs: DAY_MS,
} as const;
const USUAL = { ...DEFAULTS, allowedClientIds: ['*'] } as const;

type KeySettings = Omit<SigningKey, 'current' | 'next' | 'former' | 'rotatesAtMs'>;

const keys = new NamedRecords<KeySettings, 'namespace'>({
  type: 'issuer',
  what: 'Key',
  path: 'identity/oidc/key/{name}',
  request: messages.named,
  store: eachAlone(({ namespace }) => signingKeys.area(namespace.uuid)),
  readableFields: messages.key,
  builtIn: { [DEFAULT_KEY]: USUAL },
  isCreatedByEither: true,
  setting: {
    refersTo: { allowedClientIds: 'provider.putClient' },
    defaults: ({ name }) => (name === DEFAULT_KEY ? USUAL : DEFAULTS),
  },
});

export function keyOperations(): readonly Operation[] {
  return [
    defineOperation({
      ...keys.putFace({
        summary: 'Creates a signing key for identity tokens, or changes the given settings',
      }),
      request: messages.putKeyRequest,
      response: messages.change,
      run: { kind: 'write', handle: (c, request) => changeKey(c, request) },
    }),
    ...keys.others({
      describe: ({ algorithm, rotationPeriodMs, verificationTtlMs, allowedClientIds }) => {
        return { algorithm, rotationPeriodMs, verificationTtlMs, allowedClientIds };
      },
      dropped: ({ storage, namespace }, name) => requireUnused(storage, namespace.uuid, name),
    }),
    rotateOperation(),
  ];
}

/** @throws StrongroomError `request.invalid` */
async function requireUnused(
  storage: StorageTransaction,
  namespace: Uuid,
  name: string,
): Promise<void> {
  const [first, ...others] = await usersOfKey(storage, namespace, name);
  if (first === undefined) return;
  const names = [first, ...others].filter((user) => user.kind === first.kind);
  throw invalidRequest(
    `unable to delete key "${name}" because it is currently referenced by these ${first.kind}: ${names.map((user) => user.name).join(', ')}`,
  );
}

function rotateOperation(): Operation {
  return defineOperation({
    name: 'issuer.rotateKey',
    summary: 'Rotates a signing key now; keys also rotate automatically',
    pathTemplate: `${keys.path}/rotate`,
    capability: 'update',
    request: messages.rotateRequest,
    response: messages.change,
    run: {
      kind: 'write',
      async handle(c, { name, verificationTtlMs }) {
        const { storage, namespace, nowMs, random } = c;
        const key =
          name === DEFAULT_KEY
            ? await requireKey(c, name)
            : signingKeys.read(storage, namespace.uuid, [name]);
        if (key === undefined) throw keys.notFound();
        const next = await newPair(key.algorithm, random, requesterOf(c));
        const changed = rotated(key, next, nowMs, verificationTtlMs);
        if (changed.former.length > PREVIOUS_KEYS_MAX)
          throw invalidRequest(
            `signatures of ${PREVIOUS_KEYS_MAX} previous keys of this name are still valid`,
          );
        putKey(storage, namespace.uuid, name, changed);
        return {};
      },
    },
  });
}

/** Rotates each key when this is due. */
export function keyKind(random: Random): Pick<RecordKind, 'ended'> {
  return {
    async ended({ namespace, nowMs, signal, transact }: DutyContext, [name = '']) {
      await transact(async (storage) => {
        const key = signingKeys.read(storage, namespace, [name]);
        if (key === undefined || key.rotatesAtMs > nowMs) return;
        const next = await newPair(key.algorithm, random, { signal });
        putKey(storage, namespace, name, rotated(key, next, nowMs));
      });
    },
  };
}

async function changeKey(c: WriteContext, request: MessageOf<typeof messages.putKeyRequest>) {
  const { storage, namespace, nowMs } = c;
  const name = checkName(request.name, 'name');
  const before =
    name === DEFAULT_KEY
      ? await requireKey(c, name)
      : signingKeys.read(storage, namespace.uuid, [name]);
  const algorithm = algorithmOf(request.algorithm || (before?.algorithm ?? DEFAULTS.algorithm));
  const settings = { ...changedFields(messages.key, request, before, DEFAULTS), algorithm };
  await checkTimes(storage, namespace.uuid, name, settings);
  const rotatesAtMs = Math.min(
    before?.rotatesAtMs ?? Number.POSITIVE_INFINITY,
    nowMs + settings.rotationPeriodMs,
  );
  if (before?.algorithm === algorithm) {
    putKey(storage, namespace.uuid, name, { ...before, ...settings, rotatesAtMs });
    return {};
  }
  if (before === undefined) await requireCapacity(storage, namespace.uuid);
  const previous = before === undefined ? [] : retired(before, nowMs).former;
  const made = await newKey({ ...settings, former: previous, rotatesAtMs, sinceMs: nowMs }, c);
  putKey(storage, namespace.uuid, name, made);
  return {};
}

async function newKey(
  settings: Omit<SigningKey, 'current' | 'next'>,
  c: Pick<WriteContext, 'namespace' | 'random' | 'signal'>,
): Promise<SigningKey> {
  const pair = () => newPair(settings.algorithm, c.random, requesterOf(c));
  const [current, next] = await Promise.all([pair(), pair()]);
  return { ...settings, current, next };
}

/** Returns the key that something will be signed with. Creates the default key if it doesn't exist yet. */
export async function requireKey(
  {
    storage,
    namespace,
    nowMs,
    random,
    signal,
  }: Pick<WriteContext, 'storage' | 'namespace' | 'nowMs' | 'random' | 'signal'>,
  name: string,
): Promise<SigningKey> {
  const found = signingKeys.read(storage, namespace.uuid, [checkName(name, 'key')]);
  if (found !== undefined) return found;
  if (name !== DEFAULT_KEY) throw invalidRequest(`cannot find key "${name}"`);
  await requireCapacity(storage, namespace.uuid);
  const settings = { ...USUAL, former: [], rotatesAtMs: nowMs + DAY_MS, sinceMs: nowMs };
  const made = await newKey(settings, { namespace, random, signal });
  putKey(storage, namespace.uuid, name, made);
  return made;
}

export function algorithmOf(input: string): Algorithm {
  const found = ALGORITHMS.find((algorithm) => algorithm === input);
  if (found !== undefined) return found;
  throw invalidRequest(
    `unknown signing algorithm ${JSON.stringify(input)}; use one of ${ALGORITHMS.join(', ')}`,
  );
}

/** @throws StrongroomError `request.invalid`, also if tokens would outlive the keys that verify them. */
async function checkTimes(
  storage: StorageTransaction,
  namespace: Uuid,
  name: string,
  {
    rotationPeriodMs,
    verificationTtlMs,
  }: Pick<SigningKey, 'rotationPeriodMs' | 'verificationTtlMs'>,
): Promise<void> {
  if (rotationPeriodMs < PERIOD_MS_MIN)
    throw invalidRequest('rotation_period must be at least one minute');
  if (rotationPeriodMs > PERIOD_MS_MAX)
    throw invalidRequest('rotation_period can be ten years at most');
  if (verificationTtlMs > 10 * rotationPeriodMs)
    throw invalidRequest('verification_ttl cannot be longer than 10x rotation_period');
  for (const { kind, ttlMs } of await usersOfKey(storage, namespace, name))
    if (ttlMs > verificationTtlMs)
      throw invalidRequest(
        `unable to update key "${name}" because it is currently referenced by one or more ${kind} with a token ttl greater than ${verificationTtlMs / 1000} seconds`,
      );
}

export async function requireCapacity(storage: StorageTransaction, namespace: Uuid): Promise<void> {
  const { names } = await storage.list(signingKeys.area(namespace), [], { limit: KEYS_MAX });
  if (names.length < KEYS_MAX) return;
  throw new StrongroomError(
    'request.too-large',
    `Cannot create the key: there are ${KEYS_MAX} in this namespace already`,
    { details: { max: KEYS_MAX } },
  );
}
