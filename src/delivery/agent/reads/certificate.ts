import { createPrivateKey, X509Certificate } from 'node:crypto';

const PEM = /-----BEGIN ([A-Z0-9 ]+)-----[^-]+-----END \1-----/g;
/** A certificate is replaced when this part of its lifetime is left. */
const LEFT_PART = 1 / 9;

export interface FoundCertificate {
  /** The certificate with its key and all CAs that came with it. */
  readonly pem: string;
  /** Time until the certificate has to be replaced; 0 if that is due. */
  readonly goodForMs: number;
  readonly expiresAtMs: number;
}

/** Finds a certificate and its key in texts, such as files that were rendered before, or responses. */
export function certificateIn(
  texts: readonly string[],
  nowMs: number,
): FoundCertificate | undefined {
  const own: X509Certificate[] = [];
  const authorities = new Set<string>();
  const keys: string[] = [];
  for (const [pem, type = ''] of texts.join('\n').matchAll(PEM)) {
    const certificate = type === 'CERTIFICATE' ? parsed(pem) : undefined;
    if (type.endsWith('PRIVATE KEY')) keys.push(pem);
    else if (certificate?.ca === true) authorities.add(pem);
    else if (certificate !== undefined) own.push(certificate);
  }
  for (const certificate of own)
    for (const key of keys)
      if (fits(certificate, key))
        return {
          pem: [certificate.toString().trim(), key, ...authorities].join('\n'),
          goodForMs: goodForMs(certificate, nowMs),
          expiresAtMs: Date.parse(certificate.validTo),
        };
  return undefined;
}

function goodForMs({ validFrom, validTo }: X509Certificate, nowMs: number): number {
  const [fromMs, toMs] = [Date.parse(validFrom), Date.parse(validTo)];
  return Math.max(0, toMs - (toMs - fromMs) * LEFT_PART - nowMs);
}

function parsed(pem: string): X509Certificate | undefined {
  try {
    return new X509Certificate(pem);
  } catch {
    return undefined;
  }
}

function fits(certificate: X509Certificate, key: string): boolean {
  try {
    return certificate.checkPrivateKey(createPrivateKey(key));
  } catch {
    return false;
  }
}
