import {
  constants,
  createCipheriv,
  createDecipheriv,
  type KeyObject,
  publicEncrypt,
  randomBytes,
} from 'node:crypto';
import { type DerValue, derValueAt, derValues } from '../../lib/index.ts';
import { decryptSecretKey } from '../key-pairs/index.ts';
import {
  implicit,
  integer,
  NULL,
  objectId,
  octetString,
  required,
  sequence,
  set,
  tags,
} from '../x509/index.ts';
import { type CipherName, cipherNames, ciphers, contentTypes, RSA } from './algorithms.ts';
import { derOfBer } from './ber.ts';
import { algorithmIn, certificateId, contentInfo, isNamed, partsOfContent } from './structures.ts';

const RECIPIENTS_MAX = 8;
const CONSTRUCTED_0 = 0xa0;

interface Recipient {
  /** The RecipientIdentifier, which names the recipient's certificate. */
  readonly id: DerValue;
  readonly encryptedKey: Uint8Array;
}

/** A message that only the holders of some RSA keys can read. */
export interface EncryptedMessage {
  readonly recipients: readonly Recipient[];
  /** The cipher of the content; undefined if it is not supported. */
  readonly cipher: CipherName | undefined;
  readonly iv: Uint8Array;
  readonly content: Uint8Array;
}

/** Parses an encrypted CMS message in BER (RFC 5652 6.1). @throws RangeError */
export function readEncryptedMessage(bytes: Uint8Array): EncryptedMessage {
  const parts = partsOfContent(derOfBer(bytes), contentTypes.enveloped);
  const recipients = derValues(required(parts.find(({ tag }) => tag === tags.set)).content);
  if (recipients.length > RECIPIENTS_MAX) throw new RangeError('It has too many recipients');
  const encrypted = required(parts.findLast(({ tag }) => tag === tags.sequence));
  const [, algorithm, content] = derValues(encrypted.content);
  const { id, parameters } = algorithmIn(required(algorithm));
  const { tag, content: sent } = required(content);
  return {
    recipients: recipients.flatMap(recipientIn),
    cipher: cipherNames.find((name) => ciphers[name].id === id),
    iv: parameters?.content ?? new Uint8Array(),
    // The encrypted content may be split into pieces, which are joined here.
    content:
      tag === CONSTRUCTED_0 ? Buffer.concat(derValues(sent).map((piece) => piece.content)) : sent,
  };
}

/** Parses one recipient. Returns nothing for keys other than RSA, and for other kinds of padding. */
function recipientIn({ tag, content }: DerValue): readonly Recipient[] {
  if (tag !== tags.sequence) return [];
  const [, id, algorithm, encryptedKey] = derValues(content);
  if (algorithmIn(required(algorithm)).id !== RSA) return [];
  return [{ id: required(id), encryptedKey: required(encryptedKey).content }];
}

/** The certificate and private key with which a recipient decrypts a message. */
export interface RecipientKey {
  /** The recipient's certificate, in DER. */
  readonly certificate: Uint8Array;
  /** An RSA key as PKCS#8, in DER. */
  readonly secret: Uint8Array;
}

export const recipientOf = (
  { recipients }: EncryptedMessage,
  { certificate }: Pick<RecipientKey, 'certificate'>,
): Recipient | undefined => recipients.find(({ id }) => isNamed(certificate, id));

/**
 * Decrypts a message whose content is one DER value. If the message was changed, the result is random or damaged. The
 * caller must respond in the same way to every result that is invalid. Otherwise, an attacker could decrypt a message by
 * sending changed copies of it (Bleichenbacher, Vaudenay). For the same reason, the padding is not checked. It is not
 * needed, because a DER value contains its length.
 *
 * @throws RangeError for an unsupported cipher or an impossible length, which are visible without the key.
 */
export function decryptMessage(message: EncryptedMessage, key: RecipientKey): Uint8Array {
  const recipient = recipientOf(message, key);
  const { cipher, iv, content } = message;
  if (cipher === undefined || recipient === undefined)
    throw new RangeError('It uses an unsupported cipher, or is encrypted for another recipient');
  const { name, keyBytes, blockBytes } = ciphers[cipher];
  if (iv.length !== blockBytes || content.length % blockBytes !== 0)
    throw new RangeError('The length of the content does not fit its cipher');
  const secretKey = decryptSecretKey(key.secret, recipient.encryptedKey, keyBytes);
  const decipher = createDecipheriv(name, secretKey, iv).setAutoPadding(false);
  return Buffer.concat([decipher.update(content), decipher.final()]);
}

/** Returns the DER value at the beginning of decrypted bytes, without the padding after it. @throws RangeError */
export const firstValue = (decrypted: Uint8Array): Uint8Array => derValueAt(decrypted, 0).whole;

/**
 * Encrypts a message for the holder of an RSA key.
 * @param recipient their certificate, in DER, and its key. @returns DER.
 */
export function encryptMessage(
  content: Uint8Array,
  recipient: { readonly certificate: Uint8Array; readonly key: KeyObject },
  cipher: CipherName,
): Uint8Array {
  const { id, name, keyBytes, blockBytes } = ciphers[cipher];
  const [secretKey, iv] = [randomBytes(keyBytes), randomBytes(blockBytes)];
  const encipher = createCipheriv(name, secretKey, iv);
  const encrypted = Buffer.concat([encipher.update(content), encipher.final()]);
  const padding = constants.RSA_PKCS1_PADDING;
  const info = sequence(
    integer(0),
    certificateId(recipient.certificate),
    sequence(objectId(RSA), NULL),
    octetString(publicEncrypt({ key: recipient.key, padding }, secretKey)),
  );
  secretKey.fill(0);
  return contentInfo(
    contentTypes.enveloped,
    sequence(
      integer(0),
      set(info),
      sequence(
        objectId(contentTypes.data),
        sequence(objectId(id), octetString(iv)),
        implicit(0, encrypted),
      ),
    ),
  );
}
