import { hex, StrongroomError, utf8Bytes } from '../../../lib/index.ts';
import { hasDualControl } from '../dual-control.ts';
import { FIRST_TOKEN, type SealedBox } from '../folder.ts';
import { sealFor } from '../identity.ts';
import { custodiansOf, holdersOf, sealShares, sharesIn } from '../shares.ts';
import { serialsNow } from '../tokens.ts';
import type { Person } from '../transcript/index.ts';
import type { Action, Work } from '../work.ts';

/**
 * Creates the cluster's keys in the HSM, and the root key from random bytes of the HSM and the node. Everything is
 * written in one atomic step. Secrets that are returned only once are sealed to their holders and stored on disk before
 * anything else happens.
 */
export const found: Action<'found'> = async (work) => {
  const { environment, folder, people } = work;
  const slot = environment.slots.find(({ kind }) => kind === 'shamir');
  const custodians = custodiansOf(people);
  requireFit(slot?.name, custodians);
  const holder = people.find(({ role }) => role === 'administrator');
  if (holder === undefined) throw new StrongroomError('ceremony.stopped', 'No administrator');
  const { initialized } = await environment.call('seal.status', {});
  const stored = folder.boxes();
  // The ceremony was interrupted after the change, so the sealed secrets are in the folder.
  if (initialized && stored.length === 0) throw alreadyFounded();
  const boxes = initialized ? stored : await foundNow(work, holder, slot?.name);
  const facts = await environment.sealFacts();
  work.table.report([
    ['Cluster', facts?.clusterId ?? ''],
    ['Dual control', (await hasDualControl(environment.call)) ? 'on' : 'off'],
    ['The first token', `is sealed to ${holder.name}`],
  ]);
  return {
    clusterId: facts?.clusterId ?? '',
    rootId: facts?.rootId ?? '',
    shares: sharesIn(boxes, facts),
    firstToken: holder.name,
  };
};

async function foundNow(
  work: Work,
  holder: Person,
  slot: string | undefined,
): Promise<readonly SealedBox[]> {
  const custodians = custodiansOf(work.people);
  const threshold = work.script.roles.find(({ name }) => name === 'custodian')?.quorum ?? 0;
  const counts = slot === undefined ? {} : { shares: custodians.length, threshold };
  const tokenSerials = await serialsNow(
    work,
    work.environment.slots.map(({ name }) => name),
  );
  const { dualControl } = work.script;
  const control = dualControl ? { dualControl, holders: holdersOf(work.people) } : {};
  const response = await work.environment.call('seal.init', {
    ...counts,
    ...control,
    tokenSerials,
  });
  const { rootToken: token, shares } = response;
  const sealed =
    dualControl || slot === undefined ? response.boxes : await sealShares(slot, shares, custodians);
  const boxes = [await tokenBox(holder, token), ...sealed];
  work.folder.releaseReserve();
  work.folder.saveBoxes(boxes);
  work.saveFirstToken(token);
  return boxes;
}

function requireFit(slot: string | undefined, custodians: readonly Person[]): void {
  if ((slot === undefined) === (custodians.length === 0)) return;
  throw new StrongroomError(
    'ceremony.stopped',
    slot === undefined
      ? 'The script has custodians, and no slot of kind shamir in the configuration of the nodes would take their shares: add one to seal.slots, or remove the custodians from the script'
      : `Slot "${slot}" is unsealed with shares, and the script has no custodians: add them, or remove the slot from the configuration of the nodes`,
  );
}

function alreadyFounded(): StrongroomError {
  return new StrongroomError(
    'seal.already-initialized',
    'This cluster is already initialised, and this ceremony did not create its keys: start over with empty data folders, or hold a ceremony to add an HSM or rotate the keys',
  );
}

async function tokenBox(holder: Person, token: string): Promise<SealedBox> {
  const sealed = await sealFor(holder, utf8Bytes(token));
  return {
    name: holder.name,
    what: FIRST_TOKEN,
    slot: '',
    set: '',
    index: 0,
    sealed: hex(sealed),
  };
}
