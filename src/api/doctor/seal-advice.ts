/** Advice that changes slots. Once a cluster has held a ceremony, a single command would break the chain of transcripts. */
import { ANY_CODE, rethrowUnless, shellWord } from '../../lib/index.ts';
import type { messages } from '../../lib/wire/index.ts';
import type { Facts } from './facts.ts';

export const BY_ITSELF =
  'fix the cause above; the nodes recover automatically. Check with: strongroom status';

export const AFTER_MANUAL_SEAL = 'After a seal by hand: strongroom operator unseal --auto';

/** The advice for a node that would not unseal itself. */
export async function toUnsealItself(facts: Facts): Promise<string> {
  const { slots, manuallySealed } = await facts.query('seal.status', {});
  if (slots.every(({ kind }) => kind === 'shamir')) return await addHsm(facts);
  return manuallySealed
    ? "with the token that has sealed it: strongroom operator unseal --auto. Without it, add -c CONFIG on a node's machine"
    : `if it needs shares, add an HSM slot of the cluster to its configuration (SIGHUP reloads it). Otherwise ${BY_ITSELF}`;
}

export async function addHsm(facts: Facts): Promise<string> {
  const add = (await hasCeremonies(facts))
    ? ceremony('add-hsm', 'NAME')
    : 'strongroom operator slot add NAME --kind pkcs11';
  return `add a pkcs11 slot to the configuration of each node (SIGHUP reloads it), then: ${add}`;
}

async function removeSlot(facts: Facts, slot: string): Promise<string> {
  return (await hasCeremonies(facts))
    ? ceremony('retire-hsm', slot)
    : `strongroom operator slot remove ${shellWord(slot)}`;
}

export async function newShares(facts: Facts, slot: string): Promise<string> {
  return (await hasCeremonies(facts))
    ? ceremony('replace-custodian', slot)
    : await rotateShares(facts, slot);
}

export async function repairShares(facts: Facts, slot: string): Promise<string> {
  const create = 'find out who changed it, then create new shares';
  if (!(await hasCeremonies(facts)) || (await canHoldCeremony(facts)))
    return `${create}: ${await newShares(facts, slot)}`;
  return `${create}: ${await rotateShares(facts, slot)}. No ceremony runs before that, so start a new chain afterwards (docs/guides/operations/ceremonies.md#start-a-new-chain)`;
}

/** A ceremony records the key of every slot, so it needs each envelope to be readable. */
async function canHoldCeremony(facts: Facts): Promise<boolean> {
  const { sealFactsOf } = await import('../../seal/index.ts');
  const { records } = await facts.query('recovery.begin', {});
  try {
    sealFactsOf({ read: (wanted) => records.find(({ name }) => name === wanted)?.value });
    return true;
  } catch (error) {
    rethrowUnless(error, ['seal.envelope-corrupt']);
    return false;
  }
}

async function rotateShares(facts: Facts, slot: string): Promise<string> {
  const { enabled } = await facts.query('seal.getDualControl', {}).catch(unknown);
  const holders =
    enabled === true ? '--holder ROSTER --key-threshold COUNT' : '--key-shares 5 --key-threshold 3';
  return `strongroom operator rotate kek ${shellWord(slot)} ${holders}`;
}

/** The advice for an unhealthy slot of an HSM or key service. */
export async function repairSlot(
  facts: Facts,
  { name, health }: Pick<messages.SealSlotStatus, 'name' | 'health'>,
): Promise<string> {
  switch (health) {
    case 'pin-rejected':
      return 'write the right PIN into its PIN file; the nodes recover automatically (docs/guides/operations/hsm-failures.md#a-wrong-pin-was-rolled-out)';
    case 'unreachable':
      return `repair the connection; the nodes recover automatically. If the device is lost for good: ${await removeSlot(facts, name)}`;
    case 'tampered':
      return `find out who changed it, then: ${await replaceKey(facts, name)}`;
    default:
      return BY_ITSELF;
  }
}

/** No ceremony rotates a key that is missing, because its HSM may have been exchanged. So the whole slot is replaced. */
async function replaceKey(facts: Facts, slot: string): Promise<string> {
  if (!(await hasCeremonies(facts))) return `strongroom operator rotate kek ${shellWord(slot)}`;
  const { slots } = await facts.query('seal.status', {});
  const retire = ceremony('retire-hsm', slot);
  return slots.some(({ kind, health }) => kind !== 'shamir' && health === 'ok')
    ? `${retire}. Add it again: ${ceremony('add-hsm', slot)}`
    : `${await addHsm(facts)}. Remove the old one: ${retire}`;
}

function ceremony(kind: string, slot: string): string {
  const file = `${kind}.yaml`;
  return `strongroom ceremony script ${kind} --slot ${shellWord(slot)} > ${file}, adapt it, and hold the ceremony: strongroom ceremony rehearse ${file} && strongroom ceremony run ${file} -c CONFIG`;
}

async function hasCeremonies(facts: Facts): Promise<boolean> {
  const { CEREMONIES_RECORD } = await import('../../seal/index.ts');
  const { records } = await facts.query('recovery.begin', {}).catch(unknown);
  return records?.some(({ name }) => name === CEREMONIES_RECORD) === true;
}

/** A finding stands even if a fact that only its advice needs is unknown. */
function unknown(error: unknown): { readonly enabled?: undefined; readonly records?: undefined } {
  rethrowUnless(error, ANY_CODE);
  return {};
}
