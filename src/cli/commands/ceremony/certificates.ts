import { createHash, createPublicKey, type KeyObject, X509Certificate } from 'node:crypto';
import { homePath, StrongroomError } from '../../../lib/index.ts';
import {
  authorityKeysIn,
  type CeremonyRecord,
  certificatesIn,
  evidenceFrom,
} from '../../../seal/ceremony/index.ts';
import { readFileBytes } from '../../input/secret-text.ts';

export interface CheckedCertificate {
  /** The subject of the certificate, or "public key" for a key alone. */
  readonly subject: string;
  /** The matching key of the ceremony, or null. */
  readonly key: string | null;
  /** An offline root signed exactly this certificate in the ceremony. */
  readonly signedHere?: true;
  /** Its key has signed a certificate of the ceremony that the file contains. */
  readonly isSigner?: true;
}

/**
 * Checks whether an authority uses a key that was created in the ceremony, or was signed in it. The file holds its
 * certificate, alone or in a chain, or its public key.
 *
 * @throws StrongroomError `cli.file-unreadable` if the file holds neither.
 */
export function certificatesOf(
  records: readonly CeremonyRecord[],
  file: string,
): { readonly checked: readonly CheckedCertificate[]; readonly faults: readonly string[] } {
  const keys = authorityKeysIn(records);
  const signed = evidenceFrom(records, 'sign-draft').map((result) => result?.signed);
  const found = publicKeysIn(file);
  const signedRaws = found.flatMap(({ raw }) =>
    raw !== undefined && signed.includes(raw.toString('base64')) ? [raw] : [],
  );
  const checked = found.map(({ subject, publicKey, raw }): CheckedCertificate => {
    const spki = publicKey.export({ type: 'spki', format: 'der' });
    const fingerprint = createHash('sha256').update(spki).digest('hex');
    const key = keys.find((candidate) => candidate.fingerprint === fingerprint)?.key ?? null;
    if (signedRaws.some((one) => one === raw)) return { subject, key, signedHere: true };
    const isSigner = signedRaws.some((one) => new X509Certificate(one).verify(publicKey));
    return isSigner ? { subject, key, isSigner } : { subject, key };
  });
  if (signed.length > 0 && keys.length === 0) {
    const isSigned = checked.some(({ signedHere }) => signedHere);
    return { checked, faults: isSigned ? [] : [`Nothing in ${file} was signed in this ceremony`] };
  }
  if (keys.length === 0) {
    return { checked, faults: ['This ceremony created no CA key'] };
  }
  const isOfHere = checked.some(({ key }) => key !== null);
  return { checked, faults: isOfHere ? [] : [`Nothing in ${file} has a key of this ceremony`] };
}

interface NamedKey {
  readonly subject: string;
  readonly publicKey: KeyObject;
  readonly raw?: Buffer;
}

function publicKeysIn(file: string): readonly NamedKey[] {
  const path = homePath(file);
  const bytes = readFileBytes(path);
  const certificates = certificatesIn(bytes);
  if (certificates.length > 0) {
    return certificates.map(({ subject, publicKey, raw }) => ({
      raw,
      subject: subject.replaceAll('\n', ', '),
      publicKey,
    }));
  }
  try {
    return [{ subject: 'public key', publicKey: createPublicKey(bytes) }];
  } catch {
    throw new StrongroomError(
      'cli.file-unreadable',
      `There is no X.509 certificate and no public key in PEM in ${path}`,
    );
  }
}
