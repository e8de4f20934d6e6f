import {
  type CipherName,
  type DigestName,
  decryptMessage,
  type EncryptedMessage,
  encryptMessage,
  firstValue,
  readEncryptedMessage,
  recipientOf,
  signMessage,
} from '../../../../formats/cms/index.ts';
import {
  certificateBag,
  readCertificate,
  readPublicKey,
  readRequest,
  required,
} from '../../../../formats/x509/index.ts';
import {
  ANY_CODE,
  type DerValue,
  derInside,
  equalBytes,
  rethrowUnless,
} from '../../../../lib/index.ts';
import { asDuty, type ProcedureContext } from '../../../../vault/index.ts';
import type { CrlFiles } from '../crl/crl-files.ts';
import { refused } from '../errors.ts';
import { allIssuers } from '../issuers.ts';
import { readRecord } from '../mount-records.ts';
import { pathOfSerial, serialIn } from '../serial-number.ts';
import { type RegistrationKey, registrationKeys, signerOf } from './authority.ts';
import { challengeIn, enrollDevice, Refusal } from './enroll-device.ts';
import { earlierResponse, transactionOf } from './responses.ts';
import type { ScepConfig } from './scep-config.ts';
import {
  answerAttributes,
  messageTypes,
  readScepRequest,
  type ScepRequest,
} from './scep-message.ts';

export interface ScepCall {
  readonly role: string;
  readonly issuerId: string;
  readonly config: ScepConfig;
  readonly message: Uint8Array;
  readonly crlFiles: CrlFiles;
}

export interface ScepResponse {
  /** The SCEP response, in DER. */
  readonly message: Uint8Array;
  /** Why the request failed; "" if it didn't. */
  readonly failure: string;
}

/**
 * Answers a message of a SCEP client (RFC 8894 3.3).
 * @throws StrongroomError `request.invalid` for other data, and errors after which the client should retry.
 */
export async function handleMessage(c: ProcedureContext, input: ScepCall): Promise<ScepResponse> {
  const request = requestIn(input.message);
  const keys = await registrationKeys(asDuty(c, c.mount), input.issuerId);
  const { allowedDigestAlgorithms } = input.config;
  const digest = request.message.digest ?? 'sha-256';
  const answerDigest: DigestName = allowedDigestAlgorithms.includes(digest) ? digest : 'sha-256';
  const opened = openedBy(keys, request);
  try {
    const content = await contentFor(c, input, request, opened);
    const [certificate] = request.message.certificates;
    const key = readPublicKey(readCertificate(certificate).publicKey);
    const encrypted = encryptMessage(content, { certificate, key }, opened.cipher);
    const attributes = answerAttributes(request, c.random);
    const message = await signMessage(encrypted, attributes, signerOf(opened.key), answerDigest);
    return { message, failure: '' };
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    const { failure, message: text } = error;
    const attributes = answerAttributes(request, c.random, { failure, text });
    const signer = signerOf(opened.key);
    return {
      message: await signMessage(new Uint8Array(), attributes, signer, answerDigest),
      failure: `${failure}: ${text}`,
    };
  }
}

/** @throws StrongroomError `request.invalid` */
function requestIn(message: Uint8Array): ScepRequest {
  try {
    return readScepRequest(message);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw refused(`Cannot read the SCEP message: ${error.message}`);
  }
}

interface Opened {
  /** The registration key that the client knows, which signs the response. */
  readonly key: RegistrationKey;
  readonly encrypted: EncryptedMessage | undefined;
  readonly cipher: CipherName;
}

function openedBy(
  keys: readonly [RegistrationKey, ...RegistrationKey[]],
  { message }: ScepRequest,
): Opened {
  let encrypted: EncryptedMessage | undefined;
  try {
    encrypted = readEncryptedMessage(message.content);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
  }
  const known = encrypted && keys.find((key) => recipientOf(encrypted, key) !== undefined);
  return {
    key: known ?? keys[0],
    encrypted: known && encrypted,
    cipher: encrypted?.cipher ?? 'aes128-cbc',
  };
}

/** The content of the response, before it is encrypted. @throws Refusal */
async function contentFor(
  c: ProcedureContext,
  input: ScepCall,
  request: ScepRequest,
  { key, encrypted }: Opened,
): Promise<Uint8Array> {
  const { message, type } = request;
  const { config } = input;
  requireAllowed('digest', message.digest, config.allowedDigestAlgorithms);
  requireRsa(message.certificates[0]);
  if (!message.isSigned()) throw new Refusal('badMessageCheck', 'The signature is wrong');
  if (encrypted === undefined)
    throw new Refusal(
      'badMessageCheck',
      'The message is not encrypted for the certificate that GetCACert returns',
    );
  requireAllowed('cipher', encrypted.cipher, config.allowedEncryptionAlgorithms);
  const data = readData(encrypted, key, type);
  if (data.kind === 'lookup') return await lookUp(c, input, request, data.named);
  const { csr, challenge } = data;
  const { role } = input;
  return certificateBag([await enrollDevice(c, { role, config, request, csr, challenge })]);
}

function requireAllowed(what: string, name: string | undefined, allowed: readonly string[]): void {
  if (name !== undefined && allowed.includes(name)) return;
  throw new Refusal(
    'badAlg',
    `The ${what} ${name ?? 'of the message'} is not accepted here: use ${allowed.join(' or ')}`,
  );
}

const RSA_BITS_MIN = 2048;

/** Requires the client's certificate to have an RSA key, because the response is encrypted for it. */
function requireRsa(certificate: Uint8Array): void {
  try {
    const key = readPublicKey(readCertificate(certificate).publicKey);
    const { modulusLength = 0 } = key.asymmetricKeyDetails ?? {};
    if (key.asymmetricKeyType === 'rsa' && modulusLength >= RSA_BITS_MIN) return;
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
  }
  throw new Refusal(
    'badAlg',
    `SCEP needs an RSA key of ${RSA_BITS_MIN} bits: devices with other keys can use EST or ACME`,
  );
}

type Data =
  | { readonly kind: 'enrollment'; readonly csr: Uint8Array; readonly challenge: string }
  | { readonly kind: 'lookup'; readonly named: readonly [issuer: DerValue, other: DerValue] };

const enrolling: ReadonlySet<number> = new Set([
  messageTypes.enrollment,
  messageTypes.renewal,
  messageTypes.update,
]);

/**
 * Decrypts the content of a SCEP request. Every problem causes the same error, so that an attacker learns nothing about
 * the padding (see `decryptMessage`).
 * @throws Refusal
 */
function readData(encrypted: EncryptedMessage, key: RegistrationKey, type: number): Data {
  try {
    const value = firstValue(decryptMessage(encrypted, key));
    if (enrolling.has(type)) {
      readRequest(value);
      return { kind: 'enrollment', csr: value, challenge: challengeIn(value) };
    }
    const [issuer, other] = derInside(value);
    return { kind: 'lookup', named: [required(issuer), required(other)] };
  } catch (error) {
    if (!(error instanceof RangeError)) rethrowUnless(error, ANY_CODE);
    throw new Refusal('badMessageCheck', 'The encrypted part cannot be read');
  }
}

/** Finds the certificate or revocation list that a SCEP client requests. @throws Refusal */
async function lookUp(
  c: ProcedureContext,
  { role, crlFiles }: ScepCall,
  request: ScepRequest,
  [issuer, other]: readonly [DerValue, DerValue],
): Promise<Uint8Array> {
  const { type } = request;
  let found: Uint8Array | undefined;
  if (type === messageTypes.poll) {
    const certificate = (await earlierResponse(c, transactionOf(role, request), request))
      ?.certificate;
    found = certificate && certificateBag([certificate]);
  } else if (type === messageTypes.certificate || type === messageTypes.revocations) {
    const { result } = await c.transact(async (storage) => {
      const at = { storage, mount: c.mount };
      if (type === messageTypes.revocations) {
        const named = (await allIssuers(at)).find(({ certificate }) =>
          equalBytes(certificate.subject, issuer.whole),
        );
        const list = named && (await crlFiles.read(at, named.record.crlId, 'complete'));
        return list && certificateBag([], [list]);
      }
      const serial = serialIn(Buffer.from(other.content).toString('hex')) ?? '';
      const record = readRecord(at, 'certificate', pathOfSerial(serial));
      const certificate = record && Buffer.from(record.certificate, 'base64');
      const isMeant =
        certificate !== undefined && equalBytes(readCertificate(certificate).issuer, issuer.whole);
      return isMeant ? certificateBag([certificate]) : undefined;
    });
    found = result;
  } else throw new Refusal('badRequest', 'Messages of this type are not answered here');
  if (found !== undefined) return found;
  throw new Refusal('badCertId', 'There is none here');
}

/** The certificates for GetCACert, in PKCS #7. */
export async function authoritiesFor(
  c: ProcedureContext,
  issuerId: string,
  chain: readonly Uint8Array[],
): Promise<Uint8Array> {
  const [{ certificate }] = await registrationKeys(asDuty(c, c.mount), issuerId);
  return certificateBag([certificate, ...chain]);
}
