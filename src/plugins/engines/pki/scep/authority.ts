import { newKeyPair, publicHalfOf, softwareKey } from '../../../../formats/key-pairs/index.ts';
import {
  commonNameIn,
  distinguishedName,
  extensions,
  readCertificate,
  signCertificate,
} from '../../../../formats/x509/index.ts';
import { KeyedMutex, SystemRandom } from '../../../../lib/index.ts';
import { type asDuty, requesterOf } from '../../../../vault/index.ts';
import { namesIdOf, storeCertificate } from '../issue-certificate.ts';
import { readIssuer, requireSigning, signatureNamed } from '../issuers.ts';
import { type ReadIn, readRecord, writeRecord } from '../mount-records.ts';
import { ofIssuer } from '../plan-certificate.ts';
import { type AuthorityRecord } from '../records.ts';
import { revocationOf } from '../revocations.ts';
import { newSerial } from '../serial-number.ts';

/**
 * The registration authority's key. Devices encrypt their requests for its certificate, and it signs the responses. The
 * issuer's own key is never used for that: it may be in an HSM or not be RSA, and a key that decrypts unauthenticated
 * input must not be able to sign certificates.
 */
export interface RegistrationKey {
  /** The registration authority's certificate, in DER. */
  readonly certificate: Uint8Array;
  /** The registration authority's private key as PKCS#8, in DER. */
  readonly secret: Uint8Array;
}

type Context = ReturnType<typeof asDuty<ReadIn['mount']>>;

const KEYS_MAX = 4;
const LIFE_MS = 2 * 365 * 86_400_000;
const BACKDATED_MS = 30_000;
/** The longest common name (RFC 5280 appendix A). */
const NAME_MAX = 64;

type Keys = readonly [RegistrationKey, ...RegistrationKey[]];

/** Creating a key takes long, so simultaneous requests wait for the same one. */
const creations = new KeyedMutex();

/** Returns an issuer's usable registration keys, newest first. Creates one if all are missing or revoked. */
export async function registrationKeys(c: Context, issuerId: string): Promise<Keys> {
  const stored = async () => {
    const [latest, ...others] = await c.transact((storage) =>
      usableKeys(c, { ...c, storage }, issuerId),
    );
    return latest && ([latest, ...others] as const);
  };
  return (
    (await stored()) ??
    (await creations.run(
      issuerId,
      async () => (await stored()) ?? (await renewAuthority(c, issuerId)),
    ))
  );
}

function usableKeys({ nowMs }: Context, at: ReadIn, issuerId: string): readonly RegistrationKey[] {
  const { keys } = readRecord(at, 'scepAuthority', [issuerId]) ?? { keys: [] };
  return keys
    .map(({ certificate, secret }) => ({
      certificate: Buffer.from(certificate, 'base64'),
      secret: Buffer.from(secret, 'base64'),
    }))
    .filter(({ certificate }) => {
      const { notAfterMs, serial } = readCertificate(certificate);
      return notAfterMs > nowMs && revocationOf(at, serial) === undefined;
    });
}

/** Creates a new registration key for an issuer, and retains the older ones. */
export async function renewAuthority(c: Context, issuerId: string): Promise<Keys> {
  const { nowMs, mount } = c;
  const secret = await newKeyPair('rsa-2048', requesterOf(c));
  const publicKey = publicHalfOf(secret);
  const { issuer, issuerExtensions } = await c.transact((storage) => {
    const at = { storage, mount };
    const found = requireSigning(at, issuerId, 'issuing-certificates');
    return { issuer: found, issuerExtensions: ofIssuer(at, found, publicKey) };
  });
  const title = commonNameIn(issuer.certificate.subject);
  const notAfterMs = Math.min(nowMs + LIFE_MS, issuer.certificate.notAfterMs);
  const content = {
    serial: newSerial(new SystemRandom(), notAfterMs),
    subject: distinguishedName({ commonName: [`${title.slice(0, NAME_MAX - 5)} SCEP`] }),
    publicKey,
    notBeforeMs: Math.max(nowMs - BACKDATED_MS, issuer.certificate.notBeforeMs),
    notAfterMs,
    extensions: extensions.present([
      extensions.ofNoAuthority(),
      // Devices that get several certificates recognize the registration authority's by these key usages.
      extensions.keyUsage(['DigitalSignature', 'KeyEncipherment']),
      ...issuerExtensions,
    ]),
  };
  const certificate = await signCertificate(content, {
    name: issuer.certificate.subject,
    key: issuer.key,
    signature: signatureNamed(issuer.record.crlSignature),
  });
  const made = { certificate, secret };
  return await c.transact((storage) => {
    const at = { storage, mount };
    const record = readRecord(at, 'scepAuthority', [issuerId]);
    const [first, ...others] = usableKeys(c, at, issuerId);
    // If a concurrent request has already stored a new key, that one is used.
    if (first !== undefined && record !== undefined && record.renewAtMs > nowMs)
      return [first, ...others];
    if (readIssuer(at, issuerId) === undefined) return [made];
    const keys = [made, ...(first === undefined ? [] : [first]), ...others].slice(0, KEYS_MAX);
    const renewAtMs = nowMs + Math.floor((notAfterMs - nowMs) / 2);
    const stored: AuthorityRecord = {
      keys: keys.map((key) => ({
        certificate: Buffer.from(key.certificate).toString('base64'),
        secret: Buffer.from(key.secret).toString('base64'),
      })),
      renewAtMs,
    };
    writeRecord(at, 'scepAuthority', [issuerId], stored, { expiresAtMs: renewAtMs });
    // The registration certificate is stored like every certificate of the authority, so that it is listed and can be
    // revoked.
    storeCertificate(at, content.serial, {
      certificate: certificate.toString('base64'),
      crlId: issuer.record.crlId,
      issuedAtMs: nowMs,
      namesId: namesIdOf(content),
      holder: 'SCEP',
    });
    return [made, ...keys.slice(1)];
  });
}

/** Signs with the key of a certificate. */
export const signerOf = ({ certificate, secret }: RegistrationKey) => ({
  certificate,
  key: softwareKey(secret),
});
