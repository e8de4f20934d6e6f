import { StrongroomError } from '../../../lib/index.ts';
import { forEachToken, withToken } from '../tokens.ts';
import type { Evidence } from '../transcript/index.ts';
import type { Action } from '../work.ts';

/**
 * Destroys the keys of a slot that the cluster no longer uses, or all of them if the slot was removed. Earlier
 * backups that only such a key can open are lost permanently.
 */
export const destroyKeys: Action<'destroy-keys'> = async (work) => {
  const { slot } = work.step;
  const facts = await work.environment.sealFacts();
  if (facts === undefined) {
    throw new StrongroomError('ceremony.stopped', 'The cluster has no keys yet');
  }
  const inUse = facts.slots.find(({ name }) => name === slot)?.kek?.label ?? '';
  const own = `strongroom/${facts.clusterId}/${slot}/`;
  let evidence: Evidence['destroy-keys'] = { slot, inUse, serial: '', destroyed: [], left: [] };
  const gone = await forEachToken(work, (config) =>
    withToken(work, config, async (token) => {
      const labels = async () => {
        const { objects } = await token.inventory();
        const all = objects.map(({ label }) => label).filter((label) => label.startsWith(own));
        return [...new Set(all)];
      };
      const destroyed = (await labels()).filter((label) => label !== inUse);
      for (const label of destroyed) await token.destroyKek(label);
      evidence = { slot, inUse, serial: token.info.serial, destroyed, left: await labels() };
      work.table.report([
        [`Destroyed in the token of slot ${slot}`, destroyed.join(', ') || 'nothing'],
        ['Left there', evidence.left.join(', ') || 'nothing'],
      ]);
    }),
  );
  return { ...evidence, ...gone };
};
