import { beforeEach, expect, it } from 'vitest';
import { followChain } from '../../../src/seal/ceremony/follow-chain.ts';
import type { SlotChange } from '../../../src/seal/ceremony/slot-history.ts';
import type { SealState } from '../../../src/seal/ceremony/transcript/index.ts';

const kinds = { hsm: 'pkcs11', cloud: 'gcpckms' } as const;
const names = ['hsm', 'cloud'] as const;
type Slot = (typeof names)[number];

let keys: Record<Slot | 'root', number>;
let slotChanges: number;
let changes: SlotChange[];

const state = (): SealState => ({
  clusterId: 'c',
  slotChanges,
  rootId: `${keys.root}`,
  dualControl: false,
  activationId: '',
  slots: names.map((name) => ({ name, kind: kinds[name], fingerprint: `${keys[name]}` })),
});

function hold(action: string, slots: readonly Slot[] = [], meanwhile = () => {}): void {
  const before = action === 'found' ? undefined : state();
  const count = action === 'rotate-kek' ? 1 : 0;
  const created = new Map(slots.map((slot) => [slot, `${++keys[slot]}`]));
  if (action === 'rotate-root') keys.root++;
  slotChanges += count;
  meanwhile();
  changes.push({
    ceremony: `${changes.length}`,
    action,
    created,
    removed: undefined,
    count,
    before,
    after: state(),
  });
}

function renewSlots(): void {
  for (const name of names) hold('rotate-kek', [name]);
}

function addAndRemoveSlot(): void {
  slotChanges += 2;
}

function follow() {
  const slots = names.map((name) => ({
    name,
    kind: kinds[name],
    kekFingerprint: `${keys[name]}`,
    kekGeneration: 1,
    kek: undefined,
    shares: undefined,
  }));
  return followChain(changes, { slots }, state());
}

beforeEach(() => {
  keys = { hsm: 0, cloud: 0, root: 0 };
  slotChanges = 0;
  changes = [];
  hold('found', names);
});

it("accepts a new version of a cloud's key, but not another key", () => {
  keys.cloud++;
  expect(follow()).toMatchObject({ faults: [], slots: [{ ceremony: '0' }, { ceremony: '0' }] });
  slotChanges++;
  expect(follow().faults.join()).toContain('Slot "cloud" uses key');
});

it('finds an uncounted change of a key that a later ceremony has replaced', () => {
  keys.hsm++;
  renewSlots();
  expect(follow().faults).toEqual([expect.stringContaining('Slot "hsm" got another key')]);
});

it.each([
  ['a change outside ceremonies', addAndRemoveSlot],
  ['a founding without a ceremony', () => changes.shift()],
])('starts a new chain after %s only if the root key is renewed last', (_, breakChain) => {
  breakChain();
  hold('rotate-kek', ['hsm']);
  hold('rotate-root');
  expect(follow().notes.join()).toContain(': slot "cloud", then the root key');
  hold('rotate-kek', ['cloud']);
  const { faults } = follow();
  expect(faults).toHaveLength(1);
  hold('rotate-root');
  expect(follow()).toMatchObject({
    faults: [],
    pastGaps: [expect.stringContaining(faults.join())],
  });
  addAndRemoveSlot();
  expect(follow().faults).toHaveLength(1);
});

it('does not count a renewal during which slots were changed', () => {
  addAndRemoveSlot();
  renewSlots();
  hold('rotate-root', [], addAndRemoveSlot);
  expect(follow().faults).toHaveLength(2);
});
