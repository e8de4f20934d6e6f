import {
  createCipheriv,
  createDecipheriv,
  createPrivateKey,
  createPublicKey,
  hkdfSync,
  scrypt,
  sign,
} from 'node:crypto';
import sodium from 'libsodium-wrappers';
import {
  concatBytes,
  fromHex,
  hex,
  jsonObjectIn,
  lengthPrefixed,
  type Payload,
  type Random,
  SecretBytes,
  StrongroomError,
  utf8Bytes,
} from '../../lib/index.ts';
import {
  hasDuplicateName,
  type Person,
  type Signature,
  type Signed,
  signedBytes,
} from './transcript/index.ts';

/** The public part of an identity, as printed on a card or listed in a roster. */
export type Card = Omit<Person, 'role'>;

/** An identity as stored in its file, which is useless without the passphrase. */
export interface LockedIdentity extends Card {
  readonly made: string;
  /** The cost of each guess at the passphrase: scrypt's N is 2 to this power. */
  readonly cost: number;
  readonly salt: string;
  readonly sealed: string;
}

/** An unlocked identity, for the duration of one action. */
export interface Identity extends Disposable {
  readonly card: Card;
  /** Signs a statement. @param where the machine on which the person signs. The signature includes it. */
  sign(what: Signed, where: 'here' | 'elsewhere'): Signature;
  /** Opens a box that is sealed to this identity. @throws StrongroomError `ceremony.identity-unusable` */
  open(box: Uint8Array): SecretBytes;
}

export const PASSPHRASE_CHARS_MIN = 10;
const NAME_CHARS_MAX = 64;
const SEED_BYTES = 32;
const IV_BYTES = 12;
const TAG_BYTES = 16;
/** The default cost of a passphrase: each guess takes a fifth of a second and 64 MiB. */
const COST = 16;
/** The highest accepted cost, because a file with more would use up this machine's memory. */
const COST_MAX = 20;
/** The DER prefix of an Ed25519 private key, before its 32 bytes (RFC 8410). */
const ED25519_PRIVATE = fromHex('302e020100300506032b657004220420');

/** Creates an identity. @throws StrongroomError `cli.usage` for an invalid name or passphrase. */
export async function makeIdentity(
  name: string,
  passphrase: string,
  random: Random,
  nowMs: number,
  cost = COST,
): Promise<LockedIdentity> {
  await sodium.ready;
  requireName(name);
  if (passphrase.length < PASSPHRASE_CHARS_MIN) {
    throw new StrongroomError(
      'cli.usage',
      `Cannot protect an identity with this passphrase: it needs ${PASSPHRASE_CHARS_MIN} characters or more`,
    );
  }
  using seed = SecretBytes.take(random.bytes(SEED_BYTES));
  const card = cardOf(name, seed);
  const salt = random.bytes(16);
  using key = await keyOf(passphrase, salt, cost);
  const iv = random.bytes(IV_BYTES);
  const cipher = createCipheriv('aes-256-gcm', key.reveal(), iv).setAAD(aadOf(card));
  const ciphertext = concatBytes(cipher.update(seed.reveal()), cipher.final());
  const sealed = concatBytes(iv, ciphertext, cipher.getAuthTag());
  const createdAt = new Date(nowMs).toISOString();
  return { ...card, made: createdAt, cost, salt: hex(salt), sealed: hex(sealed) };
}

/** Decrypts an identity. @throws StrongroomError `ceremony.identity-unusable` for a wrong passphrase. */
export async function unlockIdentity(
  locked: LockedIdentity,
  passphrase: string,
): Promise<Identity> {
  await sodium.ready;
  using key = await keyOf(passphrase, fromHex(locked.salt), locked.cost);
  const bytes = fromHex(locked.sealed);
  const seed = openSeed(key, bytes, locked);
  const card = cardOf(locked.name, seed);
  const privateKey = createPrivateKey({
    key: Buffer.from(concatBytes(ED25519_PRIVATE, signingSeed(seed).reveal())),
    format: 'der',
    type: 'pkcs8',
  });
  const box = sodium.crypto_box_seed_keypair(boxSeed(seed).reveal());
  return {
    card,
    sign: (what, where) => ({
      key: card.key,
      signature: sign(null, signedBytes(what, where), privateKey).toString('hex'),
      ...(where === 'elsewhere' ? { elsewhere: true } : {}),
    }),
    open(sealed) {
      try {
        return SecretBytes.take(sodium.crypto_box_seal_open(sealed, box.publicKey, box.privateKey));
      } catch (cause) {
        throw unusable(card.name, 'this box is sealed to somebody else, or damaged', cause);
      }
    },
    [Symbol.dispose]() {
      seed[Symbol.dispose]();
      box.privateKey.fill(0);
    },
  };
}

/** Seals a secret, so that only the owner of the card's identity can open it. */
export async function sealFor(card: Pick<Card, 'box'>, secret: Uint8Array): Promise<Uint8Array> {
  await sodium.ready;
  return sodium.crypto_box_seal(secret, fromHex(card.box));
}

export function parseIdentity(text: string, source: string): LockedIdentity {
  const fields = fieldsOf(text);
  const isWhole =
    fields?.['strongroomIdentity'] === 1 &&
    typeof fields['name'] === 'string' &&
    typeof fields['made'] === 'string' &&
    Number.isInteger(fields['cost']) &&
    Number(fields['cost']) > 0 &&
    Number(fields['cost']) <= COST_MAX &&
    isHex(fields['key'], SEED_BYTES) &&
    isHex(fields['box'], SEED_BYTES) &&
    isHex(fields['salt'], 16) &&
    isHex(fields['sealed'], IV_BYTES + SEED_BYTES + TAG_BYTES);
  if (!isWhole)
    throw unusable(source, 'it is not a file that "strongroom ceremony identity" created');
  return fields as unknown as LockedIdentity;
}

export function identityText(identity: LockedIdentity): string {
  return `${JSON.stringify({ strongroomIdentity: 1, ...identity }, undefined, 2)}\n`;
}

/** Reads a participant's identity or card. @throws StrongroomError `ceremony.identity-unusable` */
export function parseIdentityOrCard(text: string, source: string): LockedIdentity | Card {
  if (fieldsOf(text)?.['strongroomIdentity'] !== undefined) return parseIdentity(text, source);
  const [card, ...others] = parseRoster(text, source);
  if (card !== undefined && others.length === 0) return card;
  throw unusable(source, 'it holds the cards of several people, or none: give one');
}

/** Reads a roster, which has one card in each line. @throws StrongroomError `ceremony.identity-unusable` */
export function parseRoster(text: string, source: string): readonly Card[] {
  const lines = text.split(/\r\n|\r|\n/).filter((line) => line.trim() !== '');
  return lines.map((line, at) => {
    const fields = fieldsOf(line);
    const { name, key, box } = (fields ?? {}) as Partial<Card>;
    if (typeof name === 'string' && isHex(key, SEED_BYTES) && isHex(box, SEED_BYTES)) {
      return { name, key: key as string, box: box as string };
    }
    throw unusable(
      `${source}, line ${at + 1}`,
      'this is not a card from "strongroom ceremony card"',
    );
  });
}

export const cardText = ({ name, key, box }: Card): string =>
  `${JSON.stringify({ name, key, box })}\n`;

function fieldsOf(text: string): Payload | undefined {
  const fields = jsonObjectIn(text.replace(/^\ufeff/, ''));
  return fields === undefined || hasDuplicateName(text, fields) ? undefined : fields;
}

const isHex = (value: unknown, bytes: number): boolean =>
  typeof value === 'string' && value.length === 2 * bytes && /^[0-9a-f]*$/.test(value);

function requireName(name: string): void {
  const isValid =
    name.trim() === name && name !== '' && name.length <= NAME_CHARS_MAX && !/\p{C}/u.test(name);
  if (isValid) return;
  throw new StrongroomError(
    'cli.usage',
    `Cannot create an identity for this name: write 1 to ${NAME_CHARS_MAX} characters, as the person signs`,
  );
}

function openSeed(key: SecretBytes, sealed: Uint8Array, card: Card): SecretBytes {
  const tagAt = sealed.length - TAG_BYTES;
  const decipher = createDecipheriv('aes-256-gcm', key.reveal(), sealed.subarray(0, IV_BYTES))
    .setAAD(aadOf(card))
    .setAuthTag(sealed.subarray(tagAt));
  try {
    const seed = decipher.update(sealed.subarray(IV_BYTES, tagAt));
    decipher.final();
    return SecretBytes.take(new Uint8Array(seed));
  } catch (cause) {
    throw unusable(card.name, 'the passphrase is wrong, or the file was changed', cause);
  }
}

const part = (seed: SecretBytes, use: string): SecretBytes =>
  SecretBytes.take(
    new Uint8Array(
      hkdfSync('sha512', seed.reveal(), new Uint8Array(0), `strongroom/identity/v1/${use}`, 32),
    ),
  );
const signingSeed = (seed: SecretBytes) => part(seed, 'sign');
const boxSeed = (seed: SecretBytes) => part(seed, 'box');

function cardOf(name: string, seed: SecretBytes): Card {
  const der = concatBytes(ED25519_PRIVATE, signingSeed(seed).reveal());
  const key = createPublicKey(
    createPrivateKey({ key: Buffer.from(der), format: 'der', type: 'pkcs8' }),
  );
  const spki = key.export({ format: 'der', type: 'spki' });
  const box = sodium.crypto_box_seed_keypair(boxSeed(seed).reveal());
  return { name, key: hex(spki.subarray(-32)), box: hex(box.publicKey) };
}

const aadOf = ({ name, key, box }: Card) => lengthPrefixed(...[name, key, box].map(utf8Bytes));

function keyOf(passphrase: string, salt: Uint8Array, cost: number): Promise<SecretBytes> {
  const N = 2 ** cost;
  const options = { N, r: 8, p: 1, maxmem: 2 * 128 * 8 * N };
  return new Promise((resolve, reject) => {
    // The passphrase is normalised, because machines encode the same typed letters in different ways.
    scrypt(passphrase.normalize('NFKC'), salt, 32, options, (error, out) => {
      if (error === null) resolve(SecretBytes.take(new Uint8Array(out)));
      else reject(error);
    });
  });
}

function unusable(whose: string, why: string, cause?: unknown): StrongroomError {
  return new StrongroomError(
    'ceremony.identity-unusable',
    `Cannot use the identity ${whose}: ${why}`,
    { cause },
  );
}
