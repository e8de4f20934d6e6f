import {
  type ActionName,
  describeDraft,
  describeProbe,
  type Evidence,
  type Fact,
  type Gone,
  grouped,
  type KeyEvidence,
  sha256Hex,
} from '../transcript/index.ts';
import { utc, wordsOf } from './sheet.ts';

/** Describes the evidence of a step. It throws if a transcript's evidence is malformed. */
export function stepFacts(action: string, evidence: unknown): readonly Fact[] {
  const gone = ((evidence as Gone).gone ?? []).map((slot): Fact => [`HSM of slot ${slot}`, 'gone']);
  return [...gone, ...descriptions[action as ActionName](evidence as never)];
}

const descriptions: {
  readonly [Name in ActionName]: (evidence: Evidence[Name]) => readonly Fact[];
} = {
  'read-aloud': () => [],
  'check-clock': ({ shown }) => [['Clock', utc(shown)]],
  'check-software': ({ program, runtime, modules }) => [
    ['Versions', `Strongroom ${program}, Node.js ${runtime}`],
    ...modules.map(({ slot, sha256 }): Fact => [`Library of ${slot}, SHA-256`, grouped(sha256)]),
  ],
  'inspect-token': ({ tokens }) =>
    tokens.flatMap((token): Fact[] => [
      [`Token of slot ${token.slot}`, `${token.label}, serial ${token.serial}`],
      ['Device', `${token.manufacturer}, ${token.model}, firmware ${token.firmware}`],
      ['Objects in it', joined(token.objects)],
    ]),
  'inspect-key': ({ rootId, keys }) => [
    ['Id of the root key', rootId],
    ...keys.flatMap((key): Fact[] => [
      [`Key of slot ${key.slot}`, `${key.label}, ${key.mechanism}`],
      ...keyFacts(key),
    ]),
  ],
  'attest-key': ({ label, attestation }) => [
    ['Key', label],
    ["Attestation's SHA-256", grouped(attestation?.sha256 ?? 'none')],
  ],
  'make-authority-key': ({ key, type, serial }) => [
    ['Created', `${key}, ${type}, in token ${serial}`],
  ],
  'inspect-authority-key': (key) => [['CA key', `${key.key}, ${key.type}`], ...keyFacts(key)],
  'check-nodes': ({ nodes }) =>
    nodes.map(({ node, restartReady, reason, closed, isPinUnchecked }) => [
      `Node ${node}`,
      `${restartReady ? 'Would unseal after a restart' : reason}${isPinUnchecked ? ' (the new PIN was NOT CHECKED)' : ''}; failing slots: ${joined(closed)}`,
    ]),
  'prove-shares': ({ set, proofs }) =>
    proofs.map(({ name, index }) => [name, `Opened share ${index} of set ${set}`]),
  drill: ({ sealed, unsealed }) => [
    ['Sealed, and unsealed again', sealed && unsealed ? 'yes' : 'no'],
  ],
  found: ({ clusterId, rootId, firstToken }) => [
    ['Cluster', clusterId],
    ['Id of the root key', rootId],
    ['Holder of the first token', firstToken],
  ],
  'apply-cluster-file': ({ sha256, administrator, members }) => [
    ["Cluster file's SHA-256", grouped(sha256)],
    ['Administrator who has logged in', administrator || 'none'],
    ...members.map(
      ({ name, kind, region, state }): Fact => [`${name}, ${kind} in ${region}`, state],
    ),
  ],
  'add-slot': ({ slot, kind }) => [['Slot added', `${slot} (${kind})`]],
  'remove-slot': ({ slot }) => [['Slot removed', slot]],
  'rotate-kek': (rotation) => [['Slot', rotation.slot], ...rotationFacts(rotation)],
  'rotate-root': rotationFacts,
  'end-compromise': ({ shares, dropped, pending, ...rotation }) => [
    ...rotationFacts(rotation),
    ...shares.map(({ slot, set }): Fact => [`New set of slot ${slot}`, set]),
    ['Dropped slots', dropped.join(', ') || 'none'],
    ['Still pending', pending.join(', ') || 'nothing'],
  ],
  'new-shares': ({ shares }) => shares.map(({ slot, set }) => [`New set of slot ${slot}`, set]),
  'export-kek': (copy) => [
    ['Tokens', `${copy.slot} (${copy.serial}) and ${copy.to} (${copy.toSerial})`],
    ...rotationFacts(copy),
  ],
  'change-pin': ({ slot, serial, keeper }) => [
    ['Token', `${slot} (${serial})`],
    ['Holder of the PIN', keeper],
  ],
  'restore-backup': ({ sha256, bytes, restored }) => [
    ['Backup', `${bytes} bytes, SHA-256 ${grouped(sha256)}`],
    ['Restored', restored ? 'yes' : 'no'],
  ],
  'destroy-keys': ({ serial, destroyed, left, gone }) =>
    gone === undefined
      ? [
          [`Destroyed in token ${serial}`, joined(destroyed)],
          ['Left there', joined(left)],
        ]
      : [],
  'draft-root': describeDraft,
  'draft-intermediate': describeDraft,
  'draft-crl': describeDraft,
  'sign-draft': ({ file, signed }) => [
    ['Signed', file],
    ['SHA-256 fingerprint', grouped(sha256Hex(Buffer.from(signed, 'base64')))],
  ],
};

const joined = (items: readonly string[]): string => items.join(', ') || 'none';

function rotationFacts({ before, after }: Evidence['rotate-root']): readonly Fact[] {
  return [
    ['Previous key', grouped(before)],
    ['New key', grouped(after)],
  ];
}

function keyFacts({
  fingerprint,
  attributes,
  probe,
}: Pick<KeyEvidence, 'fingerprint' | 'attributes' | 'probe'>): readonly Fact[] {
  const named = (value: boolean): string =>
    joined(Object.keys(attributes).filter((name) => attributes[name] === value));
  return [
    ['Fingerprint', grouped(fingerprint)],
    ['Aloud', wordsOf(fingerprint)],
    ['Attributes reported true', named(true)],
    ['Attributes reported false', named(false)],
    ...describeProbe(probe),
  ];
}
