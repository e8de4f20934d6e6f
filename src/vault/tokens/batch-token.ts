import { createCipheriv, createDecipheriv, createHmac } from 'node:crypto';
import type { Barrier, Uuid } from '../../barrier/index.ts';
import { fromHex, hex, type Random, StrongroomError, utf8Text } from '../../lib/index.ts';
import { ROOT_POLICY_NAME } from '../policy/default-policies.ts';
import { type TokenRecord, unstored } from '../records/token-record.ts';

const PREFIX = 'hvb.';
const SEED_BYTES = 24;
const TAG_BYTES = 16;
const CIPHER = 'aes-256-gcm';
/** Limit on the length of a token in a request. */
const TEXT_BYTES_MAX = 4096;
const NO_NONCE = new Uint8Array(12);

export function isBatchToken(token: string): boolean {
  return token.startsWith(PREFIX);
}

/** Each format has its own key, because earlier releases would ignore the fields that restrict a token. */
const KEY_LABELS = { 1: 'batch tokens', 2: 'batch tokens 2' } as const;
type Format = keyof typeof KEY_LABELS;

/** The content of a batch token. Its fields never move, because these tokens must survive upgrades. */
type Content = readonly [
  format: Format,
  namespace: string,
  policies: TokenRecord['policies'],
  meta: TokenRecord['meta'],
  displayName: string,
  path: string,
  createdAtMs: number,
  expiresAtMs: number,
  parent: NonNullable<TokenRecord['parent']> | null,
  issuer: NonNullable<TokenRecord['issuer']> | null,
  entityId: string | null,
  boundCidrs: NonNullable<TokenRecord['boundCidrs']> | null,
  role: string | null,
  local?: Pick<TokenRecord, 'carried' | 'outage' | 'aliasMetadata' | 'holder' | 'incarnation'>,
];

/**
 * Creates a token that isn't stored. It contains all of its data, encrypted with a key that every node with the keyring
 * has. So it needs no write, but can't be revoked, renewed or limited to a number of uses.
 * @throws StrongroomError `request.too-large`
 */
export function sealBatchToken(
  barrier: Barrier,
  random: Random,
  namespace: Uuid,
  record: TokenRecord,
): string {
  const { parent, issuer, entityId, boundCidrs, role, carried, outage, aliasMetadata, holder } =
    record;
  const { incarnation } = record;
  const format = (carried ?? outage ?? incarnation) === undefined ? 1 : 2;
  const common: Content = [
    format,
    hex(namespace),
    record.policies,
    record.meta,
    record.displayName,
    record.path,
    record.createdAtMs,
    record.expiresAtMs,
    parent ?? null,
    issuer ?? null,
    entityId ?? null,
    boundCidrs ?? null,
    role ?? null,
  ];
  const content =
    format === 1 ? common : [...common, { carried, outage, aliasMetadata, holder, incarnation }];
  // This throws if the key has leaked, because no other node would accept the token.
  barrier.secretsVersion();
  const seed = random.bytes(SEED_BYTES);
  // Safe without a nonce, because each token has its own key, which is derived from its seed.
  const cipher = createCipheriv(CIPHER, keyOf(barrier, seed, format), NO_NONCE);
  const sealed = Buffer.concat([cipher.update(JSON.stringify(content), 'utf8'), cipher.final()]);
  const text = PREFIX + Buffer.concat([seed, cipher.getAuthTag(), sealed]).toString('base64url');
  if (text.length <= TEXT_BYTES_MAX) return text;
  throw new StrongroomError(
    'request.too-large',
    'Cannot create the batch token: it contains its metadata and policies, and they are too long',
    { details: { max: TEXT_BYTES_MAX } },
  );
}

/** Decrypts a batch token; undefined if this cluster didn't create it. */
export function openBatchToken(
  barrier: Barrier,
  token: string,
): { readonly namespace: Uuid; readonly record: TokenRecord } | undefined {
  const bytes = Buffer.from(token.slice(PREFIX.length), 'base64url');
  if (bytes.length <= SEED_BYTES + TAG_BYTES) return undefined;
  const secretsVersion = barrier.secretsVersion();
  const opened = openAs(1, barrier, bytes) ?? openAs(2, barrier, bytes);
  // No release has issued a batch token with this policy, so it was made with a leaked key.
  if (opened === undefined || opened.record.policies.includes(ROOT_POLICY_NAME)) return undefined;
  return secretsVersion === 0
    ? opened
    : { ...opened, record: { ...opened.record, secretsVersion } };
}

function openAs(format: Format, barrier: Barrier, bytes: Buffer) {
  const decipher = createDecipheriv(
    CIPHER,
    keyOf(barrier, bytes.subarray(0, SEED_BYTES), format),
    NO_NONCE,
    { authTagLength: TAG_BYTES },
  );
  decipher.setAuthTag(bytes.subarray(SEED_BYTES, SEED_BYTES + TAG_BYTES));
  try {
    const opened = decipher.update(bytes.subarray(SEED_BYTES + TAG_BYTES));
    decipher.final();
    return readContent(JSON.parse(utf8Text(opened)) as Content);
  } catch {
    // Invalid tokens and those of other clusters can't be distinguished.
    return undefined;
  }
}

function readContent(content: Content) {
  const [, namespace, policies, meta, displayName, path, createdAtMs, expiresAtMs] = content;
  const [parent, issuer, entityId, boundCidrs, role] = content.slice(8) as unknown as [
    Content[8],
    Content[9],
    Content[10],
    Content[11],
    Content[12],
  ];
  const record: TokenRecord = {
    ...unstored,
    policies,
    path,
    meta,
    displayName,
    createdAtMs,
    expiresAtMs,
    creationTtlMs: expiresAtMs - createdAtMs,
    ...(parent === null ? {} : { parent }),
    ...(issuer === null ? {} : { issuer }),
    ...(entityId === null ? {} : { entityId }),
    ...(boundCidrs === null ? {} : { boundCidrs }),
    ...(role === null ? {} : { role }),
    ...content[13],
  };
  return { namespace: fromHex(namespace), record };
}

function keyOf(barrier: Barrier, seed: Uint8Array, format: Format): Buffer {
  using secret = barrier.deriveSecret(KEY_LABELS[format]);
  return createHmac('sha256', secret.reveal()).update(seed).digest();
}
