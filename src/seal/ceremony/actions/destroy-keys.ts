import { StrongroomError } from '../../../lib/index.ts';
import { tokenSlots, withToken } from '../tokens.ts';
import type { Action } from '../work.ts';

/**
 * Destroys the keys of a slot that the cluster no longer uses, or all of them if the slot was removed. Earlier
 * backups that only such a key can open are lost permanently.
 */
export const destroyKeys: Action<'destroy-keys'> = async (work) => {
  const [slot] = tokenSlots(work);
  const facts = await work.environment.sealFacts();
  if (slot === undefined || facts === undefined) {
    throw new StrongroomError('ceremony.stopped', 'The cluster has no keys yet');
  }
  const inUse = facts.slots.find(({ name }) => name === slot.name)?.kek?.label ?? '';
  const own = `strongroom/${facts.clusterId}/${slot.name}/`;
  const found = await withToken(work, slot, async (token) => {
    const labels = async () => {
      const { objects } = await token.inventory();
      const all = objects.map(({ label }) => label).filter((label) => label.startsWith(own));
      return [...new Set(all)];
    };
    const destroyed = (await labels()).filter((label) => label !== inUse);
    for (const label of destroyed) await token.destroyKek(label);
    return { serial: token.info.serial, destroyed, left: await labels() };
  });
  work.table.report([
    [`Destroyed in the token of slot ${slot.name}`, found.destroyed.join(', ') || 'nothing'],
    ['Left there', found.left.join(', ') || 'nothing'],
  ]);
  return { slot: slot.name, inUse, ...found };
};
