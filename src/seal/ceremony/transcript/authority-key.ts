import { createPublicKey, verify } from 'node:crypto';
import { fromHex, lengthPrefixed, utf8Bytes } from '../../../lib/index.ts';
import { sha256Hex } from './canonical.ts';
import type { AuthorityKeyEvidence } from './evidence.ts';
import { faultsOfAttributes, faultsOfProbe, remarksOnProbe } from './key-policy.ts';
import { type CeremonyRecord, recordsOf } from './record.ts';

/** The bytes that the private key signs to prove its possession. No certificate or request begins like this. */
export function possessionBytes({
  ceremony,
  rehearsal,
  key,
}: {
  readonly ceremony: string;
  readonly rehearsal: boolean;
  readonly key: string;
}): Uint8Array {
  const domain = `strongroom/ceremony${rehearsal ? '-rehearsal' : ''}-authority-key/v1`;
  return lengthPrefixed(...[domain, ceremony, key].map(utf8Bytes));
}

/** The hash algorithm for that signature, by type of key. */
export const possessionHash = (type: string): 'sha256' | undefined =>
  type === 'ed25519' ? undefined : 'sha256';

/** Returns the last inspection of each key. It checks the fields, because a transcript may contain anything. */
export function authorityKeysIn(
  records: readonly CeremonyRecord[],
): readonly AuthorityKeyEvidence[] {
  const byName = new Map<string, AuthorityKeyEvidence>();
  for (const { action, evidence } of recordsOf(records, 'done')) {
    if (action !== 'inspect-authority-key') continue;
    const key = evidence as Partial<AuthorityKeyEvidence> | null;
    const isWhole = (['key', 'slot', 'type', 'label', 'fingerprint'] as const).every(
      (name) => typeof key?.[name] === 'string',
    );
    if (isWhole) byName.set(String(key?.key), key as AuthorityKeyEvidence);
  }
  return [...byName.values()];
}

/**
 * Required attributes of a key that signs certificates. The key was created in this ceremony, so no earlier use can
 * explain another value.
 */
const wanted: Readonly<Record<string, boolean>> = {
  sensitive: true,
  extractable: false,
  private: true,
  alwaysSensitive: true,
  neverExtractable: true,
  sign: true,
  wrap: false,
  unwrap: false,
  derive: false,
};

/** Attributes that some tokens cannot set. A deviation is noted, but does not let the key out. */
const remarkable: Readonly<Record<string, boolean>> = {
  decrypt: false,
  modifiable: false,
  copyable: false,
};

/** Checks the evidence about an authority's key. @returns the reasons not to trust the key. Empty if there are none. */
export function faultsOfAuthorityKey(
  evidence: AuthorityKeyEvidence,
  of: Pick<CeremonyRecord, 'ceremony' | 'rehearsal'>,
): readonly string[] {
  const { publicKey, fingerprint, registered, attributes, probe } = evidence;
  const faults = [...faultsOfAttributes(attributes, wanted), ...faultsOfProbe(probe)];
  if (sha256Hex(Buffer.from(publicKey, 'base64')) !== fingerprint) {
    faults.push('its fingerprint is not that of its public key');
  }
  if (registered !== null && registered !== fingerprint) {
    faults.push(
      `the key in the HSM has fingerprint ${fingerprint}, and the vault would sign with ${registered}`,
    );
  }
  if (!isPossessed(evidence, of)) faults.push('the HSM did not sign with its private key');
  return faults;
}

export function remarksOnAuthorityKey({
  attributes,
  probe,
}: AuthorityKeyEvidence): readonly string[] {
  const remarks = Object.entries(remarkable).flatMap(([name, value]) =>
    attributes[name] === !value ? [`its attribute "${name}" is ${!value}`] : [],
  );
  // NetHSM reports this for every key, so people decide whether their device explains it.
  if (attributes['local'] === false)
    remarks.push(
      'its token does not confirm that it generated the key: its attribute "local" is false',
    );
  return [...remarks, ...remarksOnProbe(probe)];
}

function isPossessed(
  { publicKey, type, key, signature }: AuthorityKeyEvidence,
  { ceremony, rehearsal }: Pick<CeremonyRecord, 'ceremony' | 'rehearsal'>,
): boolean {
  const spki = { key: Buffer.from(publicKey, 'base64'), format: 'der', type: 'spki' } as const;
  const bytes = possessionBytes({ ceremony, rehearsal, key });
  try {
    return verify(possessionHash(type), bytes, createPublicKey(spki), fromHex(signature));
  } catch {
    return false;
  }
}
