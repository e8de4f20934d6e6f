import { type Clock, DAY_MS, hex, type Random } from '../../lib/index.ts';
import { newKeyPair, softwareKey } from '../key-pairs/index.ts';
import { noAltNames } from './alt-names.ts';
import { signCertificate } from './certificate.ts';
import { orderedName } from './distinguished-name.ts';
import * as extensions from './extensions.ts';
import { extendedKeyUsages } from './object-ids.ts';
import { certificatePem, toPem } from './pem.ts';

const SERIAL_BYTES = 16;

/** A self-signed certificate, for a service whose clients know which certificate to expect. */
export async function createServiceCertificate({
  names,
  days,
  isClientToo = false,
  clock,
  random,
}: {
  readonly names: readonly string[];
  readonly days: number;
  /** Whether the service also shows the certificate when it connects to others. */
  readonly isClientToo?: boolean;
  readonly clock: Clock;
  readonly random: Random;
}): Promise<{ readonly certificatePem: string; readonly privateKeyPem: string }> {
  const pkcs8 = await newKeyPair('ecdsa-p256');
  const key = softwareKey(pkcs8);
  const nowMs = clock.wallMs();
  const name = orderedName(['commonName', names[0] ?? '']);
  const certificate = await signCertificate(
    {
      serial: `01${hex(random.bytes(SERIAL_BYTES))}`,
      subject: name,
      publicKey: key.publicKey,
      // The clocks of clients may be slow.
      notBeforeMs: nowMs - DAY_MS / 24,
      notAfterMs: nowMs + days * DAY_MS,
      extensions: extensions.present([
        extensions.ofAuthority(0),
        extensions.altNames({ ...noAltNames, dns: names }, true),
        extensions.extendedKeyUsage([
          extendedKeyUsages.ServerAuth,
          ...(isClientToo ? [extendedKeyUsages.ClientAuth] : []),
        ]),
      ]),
    },
    { name, key, signature: { bits: 0, isPss: false } },
  );
  return {
    certificatePem: `${certificatePem(certificate)}\n`,
    privateKeyPem: `${toPem(pkcs8, 'PRIVATE KEY')}\n`,
  };
}
