import { NOT_CONFIGURED } from '../../../seal/index.ts';

interface Slot {
  readonly name: string;
  readonly health: string;
  readonly reason: string;
}

interface Node {
  readonly region: string;
  readonly slots: readonly Slot[];
}

/**
 * Marks the slots that a node rightly lacks: no node of its region is configured for them, and they work in another
 * region. A node that lacks a slot which its neighbours have is a mistake.
 */
export function markRegional<Own extends Slot>(
  slots: readonly Own[],
  region: string | undefined,
  nodes: readonly Node[],
): (Own & { readonly isOfOtherRegion?: true })[] {
  const local = nodes.filter((node) => node.region === region).flatMap((node) => node.slots);
  const all = nodes.flatMap((node) => node.slots);
  return slots.map((slot) => {
    const isSame = ({ name }: Slot) => name === slot.name;
    // The text decides, because nodes refuse a report of a slot with another field.
    const isAbsent = [slot, ...local.filter(isSame)].every(
      ({ reason }) => reason === NOT_CONFIGURED,
    );
    return isAbsent && all.filter(isSame).some(({ health }) => health === 'ok')
      ? { ...slot, isOfOtherRegion: true, reason: 'only other regions use it' }
      : slot;
  });
}
