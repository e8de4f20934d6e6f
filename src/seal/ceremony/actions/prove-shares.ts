import { StrongroomError } from '../../../lib/index.ts';
import { type ShareSet, sealFactsOf } from '../../index.ts';
import type { SealedBox } from '../folder.ts';
import { shareToProve } from '../own-share.ts';
import { custodiansOf, digestOfBox } from '../shares.ts';
import { isNeeded } from '../signing-round.ts';
import { matterOf, type Person, type ShareProof } from '../transcript/index.ts';
import type { Action, Work } from '../work.ts';

/**
 * Each custodian opens their own share, and signs that it is intact. The cluster has a digest of every share, so a
 * wrong one is found now and not in an emergency. The digests are stored in clear, so they count only if the root key in
 * the leader's memory authenticates them (`seal/share-check.ts`). No share leaves its custodian for this.
 */
export const proveShares: Action<'prove-shares'> = async (work) => {
  // One response has both, so the leader has judged exactly these records.
  const { records, unauthenticatedShares } = await work.environment.call('recovery.begin', {});
  const facts = sealFactsOf({
    read: (wanted) => records.find(({ name }) => name === wanted)?.value,
  });
  const slot = facts?.slots.find(
    ({ name, shares }) =>
      shares !== undefined && (work.step.slot === '' || work.step.slot === name),
  );
  if (slot?.shares === undefined) {
    throw new StrongroomError('ceremony.stopped', 'The cluster has no shamir slot');
  }
  if (unauthenticatedShares.includes(slot.name)) {
    throw new StrongroomError(
      'ceremony.stopped',
      `Cannot prove the shares of slot "${slot.name}": the leader's root key does not authenticate their digests. Unless the leader is sealed, or a release before 0.3.0 created them, the records of the seal were replaced: find out who can write to the nodes' disks, and create new shares`,
    );
  }
  const { id } = slot.shares;
  const boxes = work.folder.boxes().filter((box) => box.set === id);
  const proofs: ShareProof[] = [];
  for (const custodian of custodiansOf(work.people)) {
    const box = boxes.find((candidate) => candidate.name === custodian.name);
    if (box === undefined) {
      throw new StrongroomError(
        'ceremony.stopped',
        `There is no share for ${custodian.name} in ${work.folder.boxesFile}`,
      );
    }
    proofs.push(await prove(work, custodian, box, slot.shares));
  }
  return { set: slot.shares.id, proofs };
};

async function prove(
  work: Work,
  custodian: Person,
  { sealed, index }: SealedBox,
  set: ShareSet,
): Promise<ShareProof> {
  const why = `open share ${index}, which is yours`;
  using attendee = await work.call(custodian, why);
  const box = digestOfBox(sealed);
  const { script, records } = work;
  const matter = { ...matterOf(script, records, 'holds', box), records };
  const proof = await attendee.prove(matter, shareToProve(set, index, sealed));
  if (proof === undefined) throw isNeeded(custodian, why);
  work.table.report([[custodian.name, `has opened share ${index} of set ${set.id}`]]);
  const { key: _key, ...signature } = proof;
  return { name: custodian.name, index, box, ...signature };
}
