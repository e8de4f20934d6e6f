import type { Fact, KeyEvidence } from './evidence.ts';

/**
 * Required attributes of a key that wraps a root key. A token may not know all of them, but without the first two the
 * key could be extracted.
 */
const wanted: Readonly<Record<string, boolean>> = {
  sensitive: true,
  extractable: false,
  private: true,
  alwaysSensitive: true,
  decrypt: true,
  wrap: false,
  unwrap: false,
  sign: false,
  derive: false,
};
const indispensable = ['sensitive', 'extractable'];

/** Attributes of a key that was created in its token and could never leave. An exported key differs. */
const neverExported: Readonly<Record<string, boolean>> = {
  local: true,
  neverExtractable: true,
  modifiable: false,
  copyable: false,
};

/** The forbidden uses that must have been tried, because a token only claims its attributes. */
const tried = ['read the key value', 'make it extractable', 'wrap it under another key'];

/** Returns the faults of a key according to its attributes and the tried uses. Empty if there are none. */
export function faultsOfKey(key: KeyEvidence): readonly string[] {
  const unreported = Object.entries(wanted).filter(([name]) => !isReportedUse(key, name));
  const faults = [
    ...faultsOfAttributes(key.attributes, Object.fromEntries(unreported)),
    ...faultsOfProbe(key.probe),
  ];
  if (key.fingerprint !== key.clusterFingerprint) {
    faults.push(
      `the key in the token has fingerprint ${key.fingerprint}, and the cluster uses ${key.clusterFingerprint}`,
    );
  }
  return faults;
}

export function faultsOfAttributes(
  attributes: KeyEvidence['attributes'],
  needed: Readonly<Record<string, boolean>>,
): readonly string[] {
  return Object.entries(needed).flatMap(([name, value]) => {
    const found = attributes[name];
    if (found === undefined && indispensable.includes(name)) {
      return [`its token does not report whether it is ${name}`];
    }
    return found === undefined || found === value
      ? []
      : [`its attribute "${name}" is ${found}, and must be ${value}`];
  });
}

export function faultsOfProbe(probe: KeyEvidence['probe']): readonly string[] {
  return [
    ...tried
      .filter((check) => !probe.some((finding) => finding.check === check))
      .map((check) => `nobody tried to ${check}`),
    ...probe
      .filter((finding) => outcomeOf(finding) === 'allowed')
      .map(({ check }) => `its token allowed to ${check}`),
  ];
}

/** An attempt that could not be made proves nothing, so people have to accept that it is missing. */
export function remarksOnProbe(probe: KeyEvidence['probe']): readonly string[] {
  return probe
    .filter((finding) => outcomeOf(finding) === 'untried')
    .map(({ check, answer }) => `"${check}" could not be tried on its token (${answer})`);
}

export function describeProbe(probe: KeyEvidence['probe']): readonly Fact[] {
  const checks = (outcome: Outcome): string =>
    probe
      .filter((finding) => outcomeOf(finding) === outcome)
      .map(({ check, answer }) => `${check} (${answer})`)
      .join(', ') || 'nothing';
  return [
    ['Tried, and refused by the HSM', checks('refused')],
    ['Tried, and allowed', checks('allowed')],
    ['Could not be tried', checks('untried')],
  ];
}

type Outcome = 'refused' | 'allowed' | 'untried';

function outcomeOf({ refused, untried }: KeyEvidence['probe'][number]): Outcome {
  if (untried === true) return 'untried';
  return refused ? 'refused' : 'allowed';
}

/**
 * Whether the attribute is a known limitation to report, and not a fault. An RSA key that decrypts can also be used to
 * sign, whatever its attributes are, and TPMs say so. That does not reveal the key.
 */
const isReportedUse = ({ mechanism, attributes }: KeyEvidence, name: string): boolean =>
  name === 'sign' && mechanism.startsWith('rsa') && attributes['sign'] === true;

export function usesToKnow(key: KeyEvidence): readonly string[] {
  const signing = isReportedUse(key, 'sign') ? ['its token does not prevent it from signing'] : [];
  return [...signing, ...remarksOnProbe(key.probe)];
}

/** Returns the attributes that show that a key was imported or was exportable for a time. */
export function signsOfExport({ attributes }: KeyEvidence): readonly string[] {
  return Object.entries(neverExported).flatMap(([name, value]) => {
    const found = attributes[name];
    return found === undefined || found === value
      ? []
      : [`it may have been in another token: its attribute "${name}" is ${found}`];
  });
}
