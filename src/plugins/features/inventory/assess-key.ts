import { X509Certificate } from 'node:crypto';
import type { DeclaredKey } from '../../../vault/index.ts';

/** The time that a background job gets to rotate a key that is due. */
const GRACE_MS = 3_600_000;
/** The least strength that NIST SP 800-131A and PCI DSS accept. */
const STRENGTH_BITS_MIN = 112;
/** Modulus and strength (NIST SP 800-57 part 1, table 2). Sizes in between count as the smaller one. */
const RSA = [
  [15_360, 256],
  [7_680, 192],
  [3_072, 128],
  [2_048, 112],
  [1_024, 80],
] as const;
const STRENGTHS: readonly (readonly [RegExp, (size: number) => number])[] = [
  [/^(?:rsa|rsa-pss|dsa)-(\d+)/, (size) => RSA.find(([bits]) => size >= bits)?.[1] ?? 0],
  [/^ecdsa-p(\d+)/, (size) => Math.min(256, size / 2)],
  [/^hmac-sha1-(\d+)/, (size) => Math.min(128, size)],
  [/^(?:aes|shamir-|blake2b-|hmac-(?:sha\d+-)?)(\d+)/, (size) => Math.min(256, size)],
  [/^(?:ed25519|ml-dsa-44)/, () => 128],
  [/^ml-dsa-65/, () => 192],
  [/^(?:x?chacha20|ml-dsa-87)/, () => 256],
];

/** Decides a key's strength and flags. @param periodMs the longest that a key may be active; 0: unlimited. */
export function assessKey(key: DeclaredKey, nowMs: number, periodMs: number) {
  const {
    algorithm,
    purpose,
    version = '',
    state = 'active',
    rotatesAtMs = 0,
    wrapsBits = 0,
  } = key;
  const certificate =
    key.certificate === undefined ? undefined : new X509Certificate(key.certificate);
  const createdAtMs = key.createdAtMs ?? timeOf(certificate?.validFrom);
  const endsAtMs = key.endsAtMs ?? timeOf(certificate?.validTo);
  const strengthBits = strengthOf(algorithm);
  const isLate = rotatesAtMs > 0 && nowMs > rotatesAtMs + GRACE_MS;
  const isOld = periodMs > 0 && createdAtMs > 0 && nowMs > createdAtMs + periodMs;
  const flags = {
    overdue: state === 'active' && (isLate || isOld),
    expired: endsAtMs > 0 && endsAtMs <= nowMs,
    retired: state === 'retired',
    revoked: state === 'revoked',
    weak: strengthBits < STRENGTH_BITS_MIN,
    'weaker-wrapping': strengthBits < wrapsBits,
    'age-unknown': state === 'active' && periodMs > 0 && createdAtMs === 0,
  };
  return {
    version,
    algorithm,
    strengthBits,
    purpose,
    state,
    createdAtMs,
    rotatesAtMs,
    endsAtMs,
    subject: (certificate?.subject ?? '').replaceAll('\n', ', '),
    issuer: (certificate?.issuer ?? '').replaceAll('\n', ', '),
    flags: Object.entries(flags).flatMap(([flag, isSet]) => (isSet ? [flag] : [])),
  };
}

function timeOf(text = ''): number {
  return Math.max(0, Date.parse(text) || 0);
}

function strengthOf(algorithm: string): number {
  for (const [pattern, strength] of STRENGTHS) {
    const found = pattern.exec(algorithm);
    if (found !== null) return strength(Number(found[1]));
  }
  return 0;
}
