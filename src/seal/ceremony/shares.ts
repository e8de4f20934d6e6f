import { hex, StrongroomError, utf8Bytes } from '../../lib/index.ts';
import { decodeShare, type SealFacts } from '../index.ts';
import type { SealedBox } from './folder.ts';
import { sealFor } from './identity.ts';
import {
  type CeremonyRecord,
  type Evidence,
  type Fact,
  type Person,
  recordsOf,
  type Script,
  type SharesEvidence,
  sha256Hex,
} from './transcript/index.ts';

export const custodiansOf = (people: readonly Person[]): readonly Person[] =>
  people.filter((person) => person.role === 'custodian');

/** The custodians' cards, to which the leader seals new shares under dual control. */
export const holdersOf = (people: readonly Person[]): readonly Omit<Person, 'role'>[] =>
  custodiansOf(people).map(({ name, key, box }) => ({ name, key, box }));

/** Returns one share for each custodian in their order, sealed to that person. */
export async function sealShares(
  slot: string,
  shares: readonly string[],
  custodians: readonly Person[],
): Promise<readonly SealedBox[]> {
  if (shares.length !== custodians.length) {
    throw new StrongroomError(
      'ceremony.stopped',
      `There are ${shares.length} shares for ${custodians.length} custodians`,
    );
  }
  const { setId: set, value } = decodeShare(shares[0] ?? '');
  value[Symbol.dispose]();
  const boxes: SealedBox[] = [];
  for (const [at, custodian] of custodians.entries()) {
    const sealed = await sealFor(custodian, utf8Bytes(shares[at] ?? ''));
    const what = `share ${at + 1} of slot ${slot}`;
    boxes.push({ name: custodian.name, what, slot, set, index: at + 1, sealed: hex(sealed) });
  }
  return boxes;
}

/** Describes the boxes for the transcript, with the recipient and digest of each. */
export function sharesIn(
  boxes: readonly SealedBox[],
  facts: SealFacts | undefined,
): readonly SharesEvidence[] {
  return (facts?.slots ?? []).flatMap(({ name: slot, shares }) => {
    const own = boxes.filter((box) => box.slot === slot && box.set === shares?.id);
    if (shares === undefined || own.length === 0) return [];
    const { id: set, threshold } = shares;
    const summaries = own.map(({ name, index, sealed }) => ({
      name,
      index,
      box: digestOfBox(sealed),
    }));
    return [{ slot, set, threshold, boxes: summaries }];
  });
}

export const digestOfBox = (sealed: string): string => sha256Hex(Buffer.from(sealed, 'hex'));

/** The sets of shares that a ceremony issued. */
export function sharesIssuedIn(
  records: readonly CeremonyRecord[],
): readonly (SharesEvidence & { readonly at: string; readonly clusterId: string | undefined })[] {
  return recordsOf(records, 'done')
    .filter(({ action }) => ['found', 'new-shares', 'end-compromise'].includes(action))
    .flatMap(({ evidence, seal, at }) => {
      const { shares = [], clusterId = seal?.clusterId } = evidence as Partial<Evidence['found']>;
      return shares.map((set) => ({ ...set, at, clusterId }));
    });
}

/** The duties of a script's custodians. Empty if it has none. */
export function custodianDuties({ roles }: Script): readonly string[] {
  const role = roles.find(({ name }) => name === 'custodian');
  if (role === undefined) return [];
  return [
    'I keep my share, my identity and its passphrase under my sole control, and store the passphrase separately.',
    "I never disclose my share to another person, and never hold another custodian's.",
    'I use my share only for an unsealing or a consent whose purpose I have checked myself.',
    'I report at once if any of them is lost or may have been disclosed.',
    'I stay reachable, give notice before I leave this role, and destroy my share when it is retired and no backup needs it.',
    `My task in the script: ${role.task}`,
  ];
}

export function describeDuties(records: readonly CeremonyRecord[]): readonly Fact[] {
  const duties = recordsOf(records, 'opened')[0]?.duties;
  return Array.isArray(duties) ? [['By signing in, each custodian accepts', duties.join(' ')]] : [];
}
