import { setTimeout as pause } from 'node:timers/promises';
import { StrongroomError, utf8Text } from '../../../lib/index.ts';
import { boxesRecord } from '../../index.ts';
import { publicRecords } from '../cluster-environment.ts';
import type { SealedBox } from '../folder.ts';
import { sealAtApproval } from '../seal-state.ts';
import { holdersOf, sharesIn } from '../shares.ts';
import type { Action, Work } from '../work.ts';
import { factsNow } from './seal-changes.ts';

const POLLS_MAX = 240;
const POLL_MS = 500;

/** Replaces the cluster's own keys. The custodians who are present get new shares in the same write. */
export const endCompromise: Action<'end-compromise'> = async (work) => {
  const { environment, step, script, people, folder, table } = work;
  const before = sealAtApproval(work)?.rootId ?? (await factsNow(environment)).rootId;
  let status = await environment.call('seal.getCompromise', {});
  // After an interruption, the cluster may have replaced the root key that people saw already.
  if (status.leakedRootId !== before) {
    const threshold = script.roles.find(({ name }) => name === 'custodian')?.quorum ?? 0;
    const request = {
      previous: status.epoch,
      slot: step.slot,
      holders: holdersOf(people),
      threshold,
    };
    status = await environment.call('seal.endCompromise', request);
  }
  await environment.trust?.(status.caCertificates);
  await saveBoxes(work);
  for (let poll = 0; !status.finished && poll < POLLS_MAX; poll++) {
    await pause(POLL_MS);
    status = await environment.call('seal.getCompromise', {});
  }
  const pending = [
    ...status.keys.filter(({ state }) => state === 'pending').map(({ name }) => name),
    ...status.awaited.map(({ name, region }) => `node ${name} in ${region}`),
  ];
  const { dropped } = status;
  table.report([
    ['The root key', 'is a new one, and all batch tokens have ended'],
    ['Dropped slots', dropped.join(', ') || 'none'],
    ['Still pending', pending.join(', ') || 'nothing'],
    ['Left to you', 'strongroom operator compromise status'],
  ]);
  const facts = await factsNow(environment);
  return { before, after: facts.rootId, shares: sharesIn(folder.boxes(), facts), dropped, pending };
};

/** Takes the boxes from the cluster, which has them even if its response was lost. */
async function saveBoxes({ environment, people, folder }: Work): Promise<void> {
  const holders = holdersOf(people);
  if (holders.length === 0) return;
  const slot = (await factsNow(environment)).slots.find(({ shares }) => shares !== undefined);
  const stored = slot && (await publicRecords(environment.call)).read(boxesRecord(slot.name));
  const boxes = stored === undefined ? [] : (JSON.parse(utf8Text(stored)) as readonly SealedBox[]);
  const areTheirs =
    boxes.length === holders.length &&
    holders.every(({ name }, at) => boxes[at]?.name === name && boxes[at].set === slot?.shares?.id);
  if (!areTheirs)
    throw new StrongroomError(
      'ceremony.stopped',
      'The shares were changed outside this ceremony: find out who did, and hold it again',
    );
  if (folder.boxes().some(({ set }) => set === slot?.shares?.id)) return;
  folder.releaseReserve();
  folder.saveBoxes(boxes);
}
