import { newKeyPair, softwareKey } from '../../formats/key-pairs/index.ts';
import {
  certificatePem,
  orderedName,
  pemBlocks,
  signRootCertificate,
  toPem,
} from '../../formats/x509/index.ts';
import { DAY_MS, hex, invalidRequest, type Random } from '../../lib/index.ts';

const CA_DAYS = 3650;
/** Certificates are backdated by this much, because the clocks of programs may be slow. */
export const CLOCK_SKEW_MS = 3_600_000;
const SERIAL_BYTES = 16;

export const KEY_TYPE = 'ecdsa-p256';
/** Signature options. The digest is left open, because it depends on the key type. */
export const signature = { bits: 0, isPss: false } as const;

/** The certificate authority of a broker, as PEM. Brokers that share one look the same to programs. */
export interface BrokerAuthority {
  readonly caCert: string;
  readonly caKey: string;
}

export async function newAuthority(random: Random): Promise<BrokerAuthority> {
  const pkcs8 = await newKeyPair(KEY_TYPE);
  const key = softwareKey(pkcs8);
  // Each CA gets a unique name, because programs may trust several brokers at a time.
  const name = orderedName(['commonName', `Strongroom broker ${hex(random.bytes(4))}`]);
  const nowMs = Date.now();
  const certificate = await signRootCertificate(
    {
      serial: serialNumber(random),
      notBeforeMs: nowMs - CLOCK_SKEW_MS,
      notAfterMs: nowMs + CA_DAYS * DAY_MS,
    },
    { name, key, signature },
  );
  return { caCert: `${certificatePem(certificate)}\n`, caKey: `${toPem(pkcs8, 'PRIVATE KEY')}\n` };
}

/** The first PEM block of a text, as DER. @throws StrongroomError `request.invalid` */
export function derOf(pem: string): Uint8Array {
  const [block] = pemBlocks(pem);
  if (block === undefined) throw invalidRequest("The broker's CA is not valid PEM");
  return block.der;
}

export function serialNumber(random: Random): string {
  return `01${hex(random.bytes(SERIAL_BYTES))}`;
}
