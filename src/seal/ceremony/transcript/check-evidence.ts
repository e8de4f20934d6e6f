import { checkAttestation } from './attestation.ts';
import { authorityKeysIn, faultsOfAuthorityKey, remarksOnAuthorityKey } from './authority-key.ts';
import { sha256Hex } from './canonical.ts';
import type { Findings } from './check-signatures.ts';
import { describeDraft, isSignedDraft, pendingDraft } from './drafts.ts';
import type {
  Draft,
  Evidence,
  Gone,
  KeyEvidence,
  NewAuthorityKey,
  ShareProof,
  SharesEvidence,
  TokenEvidence,
} from './evidence.ts';
import { faultsOfKey, signsOfExport, usesToKnow } from './key-policy.ts';
import { type ActionName, ENGINE_HSM, isOffline, retires } from './kinds.ts';
import { matterOf } from './matter.ts';
import {
  type CeremonyRecord,
  headOf,
  isAbandoned,
  type Person,
  peopleOf,
  type RecordOf,
  recordsOf,
} from './record.ts';
import type { Script } from './script.ts';
import { isSignatureOf } from './signing.ts';

/** Facts from earlier steps. */
interface CheckedSoFar {
  readonly rehearsal: boolean;
  readonly script: Script;
  readonly records: readonly CeremonyRecord[];
  readonly people: readonly Person[];
  /** Serial of each slot's token, as it was first seen. */
  readonly serials: Map<string, string>;
  readonly shares: SharesEvidence[];
  /** All inspected tokens and created authority keys so far. */
  readonly tokens: TokenEvidence[];
  readonly made: NewAuthorityKey[];
  /** Fingerprints of keys that left their token in this ceremony, with everybody's approval. */
  readonly exported: string[];
}

/** A fault that a signed exception can excuse, unlike an exportable key or an exchanged token. */
interface Excusable {
  readonly excusable: string;
}

type Check<Name extends ActionName> = (
  evidence: Evidence[Name],
  known: CheckedSoFar,
  record: RecordOf<'done'>,
) => readonly (string | Excusable)[];

/** The checks for the evidence of each action. */
const checks: { readonly [Name in ActionName]: Check<Name> } = {
  'read-aloud': () => [],
  'check-clock': () => [],
  'check-software': () => [],
  'inspect-token': ({ tokens }, known) => {
    known.tokens.push(...tokens);
    return tokens.flatMap(({ slot, serial, foreign }) => [
      ...faultsOfSerial(known, slot, serial),
      ...(foreign.length === 0
        ? []
        : [
            {
              excusable: `the token of slot "${slot}" contains objects that do not belong to this cluster: ${foreign.join(', ')}`,
            },
          ]),
    ]);
  },
  'inspect-key': ({ keys }, known) =>
    keys.flatMap((key) => [
      ...faultsOfSerial(known, key.slot, key.serial),
      ...faultsOfKey(key).map((fault) => `key of slot "${key.slot}": ${fault}`),
      ...usesToKnow(key).map((use) => ({ excusable: `key of slot "${key.slot}": ${use}` })),
      ...signsOfExport(key)
        .filter(() => !known.exported.includes(key.fingerprint))
        .map((trace) => ({ excusable: `key of slot "${key.slot}": ${trace}` })),
    ]),
  'attest-key': (key, { records, rehearsal }) => {
    const seen = [...keysIn(records), ...authorityKeysIn(records)].findLast(
      ({ slot, label }) => slot === key.slot && (label === key.label || !isOfEngine(slot)),
    );
    if (seen !== undefined && seen.fingerprint !== key.fingerprint) {
      return [`the attested key of slot "${key.slot}" is not the one that was inspected`];
    }
    if (key.attestation === null) {
      // Rehearsals use SoftHSM, which has no attestation.
      const what = `the HSM of slot "${key.slot}" gives no attestation of its key`;
      return rehearsal ? [] : [{ excusable: what }];
    }
    const { sha256, base64 } = key.attestation;
    if (sha256Hex(Buffer.from(base64, 'base64')) !== sha256) {
      return ['the attestation was changed: it has another digest'];
    }
    return checkAttestation(key, []).faults.map((fault) => `attestation: ${fault}`);
  },
  'make-authority-key': (key, known) => {
    known.made.push(key);
    const before = known.tokens.findLast(({ slot }) => slot === key.slot);
    const isNew = before !== undefined && !before.objects.includes(privateKeyCalled(key.label));
    return [
      ...faultsOfSerial(known, key.slot, key.serial),
      ...(isNew
        ? []
        : [`it was not checked that key "${key.label}" was absent from the HSM before`]),
    ];
  },
  'inspect-authority-key': (key, known, record) => {
    const created = known.made.findLast((newAuthorityKey) => newAuthorityKey.key === key.key);
    const name = `key "${key.key}"`;
    return [
      ...faultsOfSerial(known, key.slot, key.serial),
      ...(created?.fingerprint === key.fingerprint && created.slot === key.slot
        ? []
        : [`${name}: it is not the one that was created in this ceremony`]),
      ...(key.registered === null && !isOffline(known.script)
        ? [`${name}: the vault has not registered it`]
        : []),
      ...faultsOfAuthorityKey(key, record).map((fault) => `${name}: ${fault}`),
      ...remarksOnAuthorityKey(key).map((remark) => ({ excusable: `${name}: ${remark}` })),
    ];
  },
  'draft-root': (draft, { made }) => {
    const fingerprint = sha256Hex(Buffer.from(draft.publicKey, 'base64'));
    const isNew = made.some((key) => key.fingerprint === fingerprint);
    return isNew
      ? faultsOfDraft(draft, 'root')
      : ["the root's key was not created in this ceremony"];
  },
  'draft-intermediate': (draft) => faultsOfDraft(draft, 'intermediate'),
  'draft-crl': (draft) => faultsOfDraft(draft, 'crl'),
  'sign-draft': ({ signed }, { records }, record) => {
    const approval = records.findIndex(
      (other) => other.kind === 'begun' && other.step === record.step,
    );
    const draft = pendingDraft(records.slice(0, Math.max(0, approval)));
    const isApproved = draft !== undefined && isSignedDraft(Buffer.from(signed, 'base64'), draft);
    return isApproved ? [] : ["the result is not the approved draft with the root's signature"];
  },
  'check-nodes': ({ nodes }) =>
    nodes.flatMap(({ node, restartReady, closed, reason }) => [
      ...(restartReady ? [] : [{ excusable: `node ${node} could not be restarted: ${reason}` }]),
      ...closed.map((slot) => ({ excusable: `node ${node} cannot unseal with slot "${slot}"` })),
    ]),
  'prove-shares': ({ set, proofs }, known, record) => faultsOfShares(set, proofs, known, record),
  drill: ({ sealed, unsealed }) =>
    sealed && unsealed ? [] : ['the cluster did not seal and unseal again'],
  found: ({ shares }, known, { seal }) => {
    known.shares.push(...shares);
    return known.script.dualControl && seal?.dualControl !== true
      ? ['the script turns dual control on, and it is off']
      : [];
  },
  'apply-cluster-file': (
    { sha256, hasSettings, failures, administrator, members },
    known,
    record,
  ) => [
    ...(known.script.steps.some((step) => step.id === record.step && step.sha256 === sha256)
      ? []
      : ['the cluster file is not the one that the script names']),
    ...failures.map((failure) => ({ excusable: `a setting was not applied: ${failure}` })),
    ...(hasSettings && administrator === ''
      ? [
          {
            excusable:
              'no user of the file could log in and write policies, so the first token stays valid',
          },
        ]
      : []),
    ...members
      .filter(({ state }) => state !== 'joined' && state !== 'invited')
      .map(({ name }) => ({ excusable: `member "${name}" has not joined` })),
  ],
  'new-shares': ({ shares }, known) => {
    known.shares.push(...shares);
    return shares.length > 0 ? [] : ['no shares were created'];
  },
  'add-slot': ({ slot, serial }, known) => faultsOfSerial(known, slot, serial),
  'remove-slot': () => [],
  'rotate-kek': ({ slot, serial, before, after }, known) => [
    ...faultsOfSerial(known, slot, serial),
    ...(before === after ? [`slot "${slot}" has the same key as before`] : []),
  ],
  'rotate-root': ({ before, after }) =>
    before === after ? ['the root key is the same as before'] : [],
  'end-compromise': ({ before, after, shares }, known) => {
    known.shares.push(...shares);
    return before === after ? ['the root key is the same as before'] : [];
  },
  'export-kek': ({ slot, serial, to, toSerial, after }, known) => {
    known.exported.push(after);
    return [
      ...faultsOfSerial(known, slot, serial),
      ...faultsOfSerial(known, to, toSerial),
      ...(serial === toSerial ? ['the key went to the token that it came from'] : []),
    ];
  },
  'change-pin': ({ slot, serial }, known) => faultsOfSerial(known, slot, serial),
  'restore-backup': ({ restored }) => (restored ? [] : ['the backup was not restored']),
  'destroy-keys': ({ slot, serial, left, inUse, gone }, known) => [
    ...faultsOfSerial(known, slot, gone?.includes(slot) ? undefined : serial),
    ...left
      .filter((label) => label !== inUse)
      .map((label) => `key "${label}" is still in the token of slot "${slot}"`),
  ],
};

/**
 * Applies an auditor's checks to the last of `records` before it is written.
 * @returns faults that stop the ceremony, and those that an exception can excuse.
 */
export function faultsOfLast(
  script: Script,
  records: readonly CeremonyRecord[],
): {
  readonly grave: readonly string[];
  readonly excusable: readonly string[];
} {
  const known = knownBefore(script, records);
  const all = recordsOf(records, 'done').map((record) => faultsOf(record, known));
  const last = all.at(-1) ?? [];
  return {
    grave: last.filter((fault) => typeof fault === 'string'),
    excusable: last.flatMap((fault) => (typeof fault === 'string' ? [] : fault.excusable)),
  };
}

/** Returns the serial numbers of all inspected tokens, by slot. */
export function serialsSeen(
  script: Script,
  records: readonly CeremonyRecord[],
): ReadonlyMap<string, string> {
  const known = knownBefore(script, records);
  for (const record of recordsOf(records, 'done')) faultsOf(record, known);
  return known.serials;
}

export function findingsOfEvidence(script: Script, records: readonly CeremonyRecord[]): Findings {
  const known = knownBefore(script, records);
  const faults: string[] = [];
  const deviations: string[] = [];
  for (const record of recordsOf(records, 'done')) {
    const excused = recordsOf(records, 'exception').some(({ step }) => step === record.step);
    for (const fault of faultsOf(record, known)) {
      const isGrave = typeof fault === 'string';
      const text = `Step "${record.step}": ${isGrave ? fault : fault.excusable}`;
      (excused && !isGrave ? deviations : faults).push(text);
    }
  }
  const proved = recordsOf(records, 'done').some((record) => record.action === 'prove-shares');
  if (
    known.shares.length > 0 &&
    !proved &&
    headOf(records) !== undefined &&
    !isAbandoned(records)
  ) {
    faults.push('Shares were handed out, and nobody proved that they can be decrypted');
  }
  return { faults, deviations };
}

const knownBefore = (script: Script, records: readonly CeremonyRecord[]): CheckedSoFar => ({
  rehearsal: records[0]?.rehearsal === true,
  script,
  records,
  people: peopleOf(records),
  serials: new Map(),
  shares: [],
  tokens: [],
  made: [],
  exported: [],
});

const isOfEngine = (slot: string): boolean => slot.startsWith(ENGINE_HSM);

/** The name of a private key in the list of `inspect-token`. */
export const privateKeyCalled = (label: string): string => `private key "${label}"`;

function faultsOf(record: RecordOf<'done'>, known: CheckedSoFar): readonly (string | Excusable)[] {
  const check = (checks as Readonly<Record<string, Check<ActionName> | undefined>>)[record.action];
  if (check === undefined) return [`there is no action "${record.action}"`];
  try {
    return [
      ...check(record.evidence as Evidence[ActionName], known, record),
      ...faultsOfGone(record, known),
    ];
  } catch {
    // The evidence is from a file that anybody may have written.
    return ['its evidence cannot be read'];
  }
}

/** A missing HSM can be excused only if the ceremony retires it. */
function faultsOfGone(
  { action, evidence }: RecordOf<'done'>,
  { script }: CheckedSoFar,
): readonly (string | Excusable)[] {
  const missed =
    action === 'destroy-keys'
      ? 'its keys were not destroyed, and may still open earlier backups'
      : 'it was not inspected';
  return ((evidence as Gone | null)?.gone ?? []).map((slot) => {
    const fault = `the HSM of slot "${slot}" is gone, so ${missed}`;
    return retires(script, slot) ? { excusable: fault } : fault;
  });
}

const keysIn = (records: readonly CeremonyRecord[]): readonly KeyEvidence[] =>
  recordsOf(records, 'done').flatMap(({ evidence }) => {
    const { keys } = evidence as Partial<Evidence['inspect-key']>;
    return Array.isArray(keys) ? (keys as readonly KeyEvidence[]) : [];
  });

function faultsOfDraft(draft: Draft, what: Draft['what']): readonly (string | Excusable)[] {
  if (draft.what !== what) return ['it drafted something else than the script says'];
  // This throws for a draft that people could not have read.
  describeDraft(draft);
  return draft.remarks.map((excusable) => ({ excusable }));
}

function faultsOfSerial(
  known: CheckedSoFar,
  slot: string,
  serial: string | undefined,
): readonly string[] {
  if (serial === undefined) return [];
  const first = known.serials.get(slot) ?? serial;
  known.serials.set(slot, first);
  return first === serial
    ? []
    : [`the token of slot "${slot}" was swapped: it had serial ${first}, and has ${serial}`];
}

function faultsOfShares(
  set: string,
  proofs: readonly ShareProof[],
  known: CheckedSoFar,
  record: RecordOf<'done'>,
): readonly string[] {
  const { ceremony, rehearsal } = record;
  const before = known.records.slice(0, known.records.indexOf(record));
  const created = known.shares.find((shares) => shares.set === set);
  if (created === undefined) return [`set ${set} of shares was not created in this ceremony`];
  return created.boxes.flatMap(({ name, index, box }) => {
    const proof = proofs.find((candidate) => candidate.index === index && candidate.box === box);
    const key = known.people.find((person) => person.name === name)?.key ?? '';
    const matter = matterOf(known.script, before, 'holds', box);
    const signature = { ...proof, key, signature: proof?.signature ?? '' };
    const isProved = isSignatureOf(signature, { ...matter, ceremony, rehearsal });
    return isProved ? [] : [`${name} did not prove that they can decrypt share ${index}`];
  });
}
