import { StrongroomError, utf8Text } from '../../../lib/index.ts';
import { boxesRecord, type SealFacts, type SlotFacts } from '../../index.ts';
import { publicRecords } from '../cluster-environment.ts';
import { hasDualControl } from '../dual-control.ts';
import type { SealedBox } from '../folder.ts';
import { fingerprintAtApproval, sealAtApproval } from '../seal-state.ts';
import { custodiansOf, holdersOf, sealShares, sharesIn } from '../shares.ts';
import { serialsNow } from '../tokens.ts';
import { type Evidence, evidenceFrom, lineOf, serialsSeen } from '../transcript/index.ts';
import type { Action, CeremonyEnvironment, Work } from '../work.ts';
import { slotIn } from './inspect-key.ts';

// Each action is one atomic operation of the cluster. After an interruption, the action first checks whether the change
// was made, so that nothing is done twice.

export const addSlot: Action<'add-slot'> = async (work) => {
  const { environment, step, table } = work;
  const { slot } = step;
  const before = await factsNow(environment);
  const exists = before.slots.some(({ name }) => name === slot);
  const kind = environment.slots.find(({ name }) => name === slot)?.kind ?? 'pkcs11';
  if (exists && slotIn(before, slot).kind !== kind) {
    throw new StrongroomError(
      'ceremony.stopped',
      `Slot "${slot}" was added outside this ceremony, and is not of kind ${kind}: find out who did`,
    );
  }
  const { [slot]: serial } = await serialsNow(work, [slot]);
  if (!exists)
    await environment.call('seal.addSlot', { name: slot, kind, tokenSerial: serial ?? '' });
  table.report([[`Slot ${slot}`, 'unseals the cluster from now on']]);
  return { slot, kind, ...(serial === undefined ? {} : { serial }) };
};

export const removeSlot: Action<'remove-slot'> = async ({ environment, step, table }) => {
  const { slot } = step;
  const before = await factsNow(environment);
  const exists = before.slots.some(({ name }) => name === slot);
  if (exists) await environment.call('seal.removeSlot', { name: slot });
  table.report([[`Slot ${slot}`, 'no longer unseals the cluster']]);
  return { slot };
};

export const rotateKek: Action<'rotate-kek'> = async (work) => {
  const { environment, step, table } = work;
  const now = slotIn(await factsNow(environment), step.slot);
  const before =
    fingerprintAtApproval(work) ??
    lastSeen(work)?.keys.find(({ slot }) => slot === step.slot)?.clusterFingerprint ??
    now.kekFingerprint;
  const { [step.slot]: serial } = await serialsNow(work, [step.slot]);
  if (now.kekFingerprint === before) {
    await environment.call('seal.rotateKek', { slot: step.slot, tokenSerial: serial ?? '' });
  }
  const after = slotIn(await factsNow(environment), step.slot).kekFingerprint;
  table.report([
    [`Slot ${step.slot}`, 'has a new key in its HSM; the previous one is still there'],
  ]);
  return { slot: step.slot, before, after, ...(serial === undefined ? {} : { serial }) };
};

export const rotateRoot: Action<'rotate-root'> = async (work) => {
  const { environment, table, script, records } = work;
  // An HSM that nobody inspected may be offline. It gets the new root key when it is back.
  await serialsNow(work, [...serialsSeen(script, records).keys()]);
  const { rootId } = await factsNow(environment);
  const before = sealAtApproval(work)?.rootId ?? lastSeen(work)?.rootId ?? rootId;
  if (rootId === before) await environment.call('seal.rotateRoot', {});
  const after = (await factsNow(environment)).rootId;
  table.report([['The root key', 'is a new one']]);
  return { before, after };
};

/** Creates new shares for the custodians who are present. The previous shares become invalid. */
export const newShares: Action<'new-shares'> = async (work) => {
  const { environment, step, folder, table } = work;
  const { slot } = step;
  const now = slotIn(await factsNow(environment), slot);
  const { shares: previous } = now;
  if (previous === undefined) {
    throw new StrongroomError('ceremony.stopped', `Slot "${slot}" is not a shamir slot`);
  }
  if (!folder.boxes().some((box) => box.set === previous.id)) {
    const boxes = await issueShares(work, now);
    folder.releaseReserve();
    folder.saveBoxes(boxes);
  }
  table.report([[`Slot ${slot}`, 'has new shares; those of the previous set are no longer valid']]);
  return { shares: sharesIn(folder.boxes(), await factsNow(environment)) };
};

async function issueShares(work: Work, now: SlotFacts): Promise<readonly SealedBox[]> {
  const { environment, people, script, records } = work;
  const holders = holdersOf(people);
  const threshold = script.roles.find(({ name }) => name === 'custodian')?.quorum ?? 0;
  // With a token alone, nobody gets new shares, because the cluster checks the signatures in the transcript.
  const ceremony = records.map(lineOf).join('\n');
  const request = { slot: now.name, shares: holders.length, threshold, ceremony };
  if (!(await hasDualControl(environment.call))) {
    const { shares } = await environment.call('seal.rotateKek', request);
    return sealShares(now.name, shares, custodiansOf(people));
  }
  // If the response was lost, the cluster still has the boxes. The custodians then prove that they are theirs.
  const stored = (await publicRecords(environment.call)).read(boxesRecord(now.name));
  const boxes = stored === undefined ? [] : (JSON.parse(utf8Text(stored)) as readonly SealedBox[]);
  const isIssued =
    now.kekFingerprint !== (fingerprintAtApproval(work) ?? now.kekFingerprint) &&
    now.shares?.threshold === threshold &&
    now.shares.digests.length === holders.length &&
    holders.every(({ name }, at) => boxes[at]?.name === name && boxes[at].set === now.shares?.id);
  return isIssued
    ? boxes
    : (await environment.call('seal.rotateKek', { ...request, holders })).boxes;
}

export async function factsNow(environment: CeremonyEnvironment): Promise<SealFacts> {
  const facts = await environment.sealFacts();
  if (facts !== undefined) return facts;
  throw new StrongroomError('ceremony.stopped', 'The cluster has no keys yet: initialise it first');
}

/** The result of this ceremony's last inspection of the keys. */
function lastSeen({ records }: Work): Evidence['inspect-key'] | undefined {
  return evidenceFrom(records, 'inspect-key').at(-1);
}
