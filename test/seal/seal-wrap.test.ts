import { mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it, test } from 'vitest';
import { hex, StrongroomError, utf8Bytes } from '../../src/lib/index.ts';
import type { Envelope } from '../../src/seal/envelope.ts';
import type { DevSlotConfig, Seal, SlotConfig } from '../../src/seal/index.ts';
import { SEAL_WRAP_CACHE_MS } from '../../src/seal/seal-wrap.ts';
import {
  decodeSealWrap,
  encodeSealWrap,
  restoredSealWrap,
  SEAL_WRAP_RECORD,
} from '../../src/seal/seal-wrap-record.ts';
import { nodeSeal } from '../harness/seal.ts';
import { MemorySealRecords } from '../harness/seal-records.ts';
import { SteppedClock } from '../harness/vault.ts';

const NONE = { shares: 0, threshold: 0 };
const KEYRING = 'keyring';
const reseal = () => new Map<string, Uint8Array>();

let directory: string;
let records: MemorySealRecords;
let clock: SteppedClock;
let open: Seal[] = [];

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'strongroom-seal-wrap-'));
  records = new MemorySealRecords();
  clock = new SteppedClock();
});
afterEach(async () => {
  await Promise.all(open.map((seal) => seal[Symbol.asyncDispose]()));
  open = [];
  rmSync(directory, { recursive: true, force: true });
});

const slot = (name: string): DevSlotConfig => ({ kind: 'dev', name, path: join(directory, name) });
const away = (name: string) => renameSync(join(directory, name), join(directory, `${name}-away`));
const back = (name: string) => renameSync(join(directory, `${name}-away`), join(directory, name));

function node(slots: readonly SlotConfig[]): Seal {
  const seal = nodeSeal(records, slots, { clock });
  open.push(seal);
  return seal;
}

/** The keyring in its current stored form. */
const keyringOf = (...epochs: number[]) => ({
  epochs,
  records: new Map([[KEYRING, records.read(KEYRING)]]),
});

/** The key as hex, or the reason why there is none. */
function keyOf(seal: Seal, epoch = 1): string {
  try {
    return hex(seal.sealWrapKey(epoch));
  } catch (error) {
    if (error instanceof StrongroomError) return error.code;
    throw error;
  }
}

async function prepared(slots: readonly SlotConfig[]): Promise<Seal> {
  const seal = node(slots);
  const { root } = await seal.initialize(NONE);
  root[Symbol.dispose]();
  await seal.prepareSealWrap(1);
  return seal;
}

async function unsealed(slots: readonly SlotConfig[]): Promise<Seal> {
  const seal = node(slots);
  await seal.unseal();
  await seal.prove();
  return seal;
}

describe('the key of seal-wrapped mounts', () => {
  it('is the same for every node and slot, and is not derived from a root key', async () => {
    const seal = await prepared([slot('a'), slot('b')]);
    expect(keyOf(seal)).toMatch(/^[0-9a-f]{64}$/);
    await seal.prepareSealWrap(1);
    for (const name of ['a', 'b']) expect(keyOf(await unsealed([slot(name)]))).toBe(keyOf(seal));
    await seal.rotateRoot({ reseal });
    expect(keyOf(await unsealed([slot('a')]))).toBe(keyOf(seal));
  });

  it('is cached for an hour without an HSM, then forgotten, and opened again with it', async () => {
    const seal = await prepared([slot('a')]);
    const key = keyOf(seal);
    away('a');
    clock.advance(SEAL_WRAP_CACHE_MS - 1);
    await seal.prove();
    expect(keyOf(seal)).toBe(key);
    clock.advance(1);
    expect(keyOf(seal)).toBe('seal.wrap-unavailable');
    expect(seal.state()).toBe('unsealed');
    back('a');
    await seal.prove();
    expect(keyOf(seal)).toBe(key);
  });

  it('is opened again in each round, so it never expires while an HSM is available', async () => {
    const seal = await prepared([slot('a')]);
    const key = keyOf(seal);
    for (let round = 0; round < 3; round++) {
      clock.advance(SEAL_WRAP_CACHE_MS - 1);
      await seal.prove();
    }
    expect(keyOf(seal)).toBe(key);
  });

  it('counts as lost only if it was tried, is not cached, and has no working slot', async () => {
    const seal = await prepared([slot('a')]);
    expect(node([slot('a')]).isSealWrapLost(1)).toBe(false);
    await seal.prove();
    clock.advance(SEAL_WRAP_CACHE_MS);
    expect([seal.sealWrapState(), seal.isSealWrapLost(1)]).toEqual(['closed', false]);
    await seal.prove();
    away('a');
    await seal.prove();
    expect(seal.isSealWrapLost(1)).toBe(false);
    clock.advance(SEAL_WRAP_CACHE_MS);
    expect(seal.isSealWrapLost(1)).toBe(true);
  });

  it('is gone from a node that is sealed', async () => {
    const seal = await prepared([slot('a')]);
    await seal.sealByHand();
    expect(keyOf(seal)).toBe('seal.wrap-unavailable');
  });

  it('is not kept by a node that was sealed while an HSM was opening it', async () => {
    const seal = await prepared([slot('a')]);
    const proving = seal.prove();
    await seal.sealByHand();
    await proving.catch(() => undefined);
    expect(keyOf(seal)).toBe('seal.wrap-unavailable');
  });

  it('is not created if only shares open the seal', async () => {
    const seal = node([{ kind: 'shamir', name: 'people' }]);
    await seal.initialize({ shares: 3, threshold: 2 });
    await expect(seal.prepareSealWrap(1)).rejects.toMatchObject({ code: 'seal.slot-unfit' });
    expect(records.read(SEAL_WRAP_RECORD)).toBeUndefined();
  });

  it('does not open with shares, which open the root key', async () => {
    const seal = await prepared([slot('a')]);
    const people: SlotConfig = { kind: 'shamir', name: 'people' };
    const { shares } = await seal.addSlot(people, { shares: 3, threshold: 2 });
    const other = node([]);
    for (const share of shares.slice(0, 2)) await other.submitShare(share);
    expect(other.state()).toBe('unsealed');
    await other.prove();
    expect(keyOf(other)).toBe('seal.wrap-unavailable');
  });
});

describe('when the keyring is rotated', () => {
  it('the key changes to one that every node already had, and the previous one opens older values', async () => {
    const seal = await prepared([slot('a')]);
    const other = await unsealed([slot('a')]);
    const seen = new Set([keyOf(seal, 1)]);
    for (let epoch = 2; epoch <= 5; epoch++) {
      const next = keyOf(other, epoch);
      await seal.rotateSealWrap(keyringOf(epoch - 1, epoch));
      await seal.prove();
      expect([keyOf(seal, epoch), seen.has(next)]).toEqual([next, false]);
      expect(seen).toContain(keyOf(seal, epoch - 1));
      seen.add(next);
      await other.prove();
    }
    // One for each epoch, and the next one.
    expect(decodeSealWrap(records.read(SEAL_WRAP_RECORD) ?? new Uint8Array())).toHaveLength(3);
  });

  it('without an HSM the key stays, until a later rotation finds one', async () => {
    const seal = await prepared([slot('a')]);
    const second = keyOf(seal, 2);
    away('a');
    await seal.prove();
    await seal.rotateSealWrap(keyringOf(1, 2));
    await seal.rotateSealWrap(keyringOf(1, 2, 3));
    expect([keyOf(seal, 2), keyOf(seal, 3)]).toEqual([second, second]);
    back('a');
    await seal.prove();
    await seal.rotateSealWrap(keyringOf(1, 2, 3, 4));
    await seal.prove();
    expect([keyOf(seal, 4), keyOf(seal, 5) === second]).toEqual([second, false]);
  });
});

describe("a value is only sealed under the cluster's key for its epoch, even", () => {
  it('on a node that has only the previous key open', async () => {
    const seal = await prepared([slot('a'), slot('b')]);
    const other = await unsealed([slot('b')]);
    away('b');
    await seal.rotateSealWrap(keyringOf(1, 2));
    await seal.rotateSealWrap(keyringOf(1, 2, 3));
    await other.prove();
    expect(keyOf(other, 2)).toBe(keyOf(seal, 2));
    expect(keyOf(other, 3)).toBe('seal.wrap-unavailable');
    back('b');
    await seal.prove();
    await seal.spreadSealWrap();
    await other.prove();
    expect(keyOf(other, 3)).toBe(keyOf(seal, 3));
  });

  it('on the leader, which has the next key open as soon as the keyring was rotated', async () => {
    const seal = await prepared([slot('a')]);
    const keys = new Set([keyOf(seal, 1)]);
    for (let epoch = 2; epoch <= 5; epoch++) {
      keys.add(keyOf(seal, epoch));
      await seal.rotateSealWrap(keyringOf(1, epoch));
    }
    expect(keys.size).toBe(5);
    expect(keys).not.toContain('seal.wrap-unavailable');
  });

  it('if the keyring was rotated again while the next key was created', async () => {
    const seal = await prepared([slot('a')]);
    const second = keyOf(seal, 2);
    const before = keyringOf(1, 2);
    await records.write(new Map([[KEYRING, utf8Bytes('epoch 3')]]));
    expect(keyOf(seal, 3)).toBe(second);
    await seal.rotateSealWrap(before);
    expect(keyOf(seal, 3)).toBe(second);
    await seal.rotateSealWrap(keyringOf(1, 2, 3));
    expect([keyOf(seal, 3), keyOf(seal, 4) === second]).toEqual([second, false]);
  });

  it('after another record has replaced the one that a node has open', async () => {
    const seal = await prepared([slot('a')]);
    const then = records.read(SEAL_WRAP_RECORD) ?? new Uint8Array();
    const second = keyOf(seal, 2);
    await seal.rotateSealWrap(keyringOf(2));
    await seal.rotateSealWrap(keyringOf(3));
    expect(keyOf(seal, 2)).not.toBe(second);
    await records.write(new Map([[SEAL_WRAP_RECORD, then]]));
    expect(keyOf(seal, 2)).toBe('seal.wrap-unavailable');
    await seal.prove();
    expect(keyOf(seal, 2)).toBe(second);
  });
});

describe('when slots change', () => {
  it("a new slot, and a slot's new key, open it at once, and previous keys do not", async () => {
    const seal = await prepared([slot('a')]);
    const key = keyOf(seal);
    await seal.addSlot(slot('b'));
    expect(keyOf(await unsealed([slot('b')]))).toBe(key);
    await seal.rotateKek('a');
    expect(keyOf(await unsealed([slot('a')]))).toBe(key);
    for (const { envelopes } of decodeSealWrap(
      records.read(SEAL_WRAP_RECORD) ?? new Uint8Array(),
    )) {
      const shown = envelopes.map(({ context }) => `${context.slot}/${context.kekGeneration}`);
      expect(shown.sort()).toEqual(['a/2', 'b/1']);
    }
  });

  it('an unreachable slot gets it later, its status says so until then, and the other slot stays', async () => {
    const seal = await prepared([slot('a'), slot('b')]);
    const key = keyOf(seal);
    away('b');
    await seal.prove();
    await seal.rotateKek('a');
    const reasonOf = (name: string) => seal.status().slots.find((one) => one.name === name)?.reason;
    expect(reasonOf('a')).toBe('');
    back('b');
    records.tamper(SEAL_WRAP_RECORD, (bytes) => {
      const entries = decodeSealWrap(bytes).map(({ fromEpoch, envelopes }) => ({
        fromEpoch,
        envelopes: envelopes.filter(({ context }) => context.slot === 'a'),
      }));
      return encodeSealWrap(entries);
    });
    await seal.prove();
    expect(reasonOf('b')).toContain('cannot decrypt the seal-wrapped mounts yet');
    await seal.spreadSealWrap();
    expect(reasonOf('b')).toBe('');
    expect(keyOf(await unsealed([slot('b')]))).toBe(key);
  });

  it('nothing is written again once every slot protects every key', async () => {
    const seal = await prepared([slot('a'), slot('b')]);
    records.writeFailure = new Error('Nothing may be written');
    await expect(seal.spreadSealWrap()).resolves.toBeUndefined();
  });

  it('the last HSM stays, though shares open the root key', async () => {
    const seal = await prepared([slot('a')]);
    await seal.addSlot({ kind: 'shamir', name: 'people' }, { shares: 3, threshold: 2 });
    await expect(seal.removeSlot('a')).rejects.toMatchObject({ code: 'seal.last-slot' });
    await seal.addSlot(slot('b'));
    await seal.removeSlot('a');
    expect(keyOf(await unsealed([slot('b')]))).toBe(keyOf(seal));
  });
});

describe('its record', () => {
  it('of a restored snapshot opens with the keys that protect it here now', async () => {
    const seal = await prepared([slot('a')]);
    const then = records.read(SEAL_WRAP_RECORD) ?? new Uint8Array();
    await seal.rotateKek('a');
    const now = records.read(SEAL_WRAP_RECORD) ?? new Uint8Array();
    expect(restoredSealWrap(now, then)).toEqual(now);
    expect(restoredSealWrap(undefined, then)).toEqual(then);
  });

  it('of another cluster opens with the HSM of that time, and from then on with the present one', async () => {
    const former = await prepared([slot('a')]);
    const restored = records.read(SEAL_WRAP_RECORD) ?? new Uint8Array();
    records = new MemorySealRecords();
    const seal = nodeSeal(records, [slot('new')], { clock, clusterId: 'ab'.repeat(16) });
    open.push(seal);
    (await seal.initialize(NONE)).root[Symbol.dispose]();
    await records.write(new Map([[SEAL_WRAP_RECORD, restoredSealWrap(undefined, restored)]]));
    await seal.prove();
    expect(keyOf(seal)).toBe('seal.wrap-unavailable');
    expect(seal.status().slots[0]?.reason).toContain('cannot decrypt the seal-wrapped mounts yet');
    seal.learn(slot('a'));
    await seal.prove();
    await seal.spreadSealWrap();
    expect(seal.status().slots[0]?.reason).toBe('');
    const other = nodeSeal(records, [slot('new')], { clock, clusterId: 'ab'.repeat(16) });
    open.push(other);
    await other.unseal();
    await other.prove();
    expect(keyOf(other)).toBe(keyOf(former));
  });

  it('of a snapshot opens its own keys, whatever keys this cluster has for the same epochs', async () => {
    const former = await prepared([slot('a')]);
    const snapshot = records.read(SEAL_WRAP_RECORD);
    records = new MemorySealRecords();
    const seal = nodeSeal(records, [slot('new')], { clock, clusterId: 'ab'.repeat(16) });
    open.push(seal);
    (await seal.initialize(NONE)).root[Symbol.dispose]();
    await seal.prepareSealWrap(1);
    {
      using closed = await seal.openSnapshotSealWrap(snapshot);
      expect(closed.isWhole).toBe(false);
      expect(() => closed.keyFor(1)).toThrow('no HSM that this node reaches');
    }
    seal.learn(slot('a'));
    using opened = await seal.openSnapshotSealWrap(snapshot);
    expect(opened.isWhole).toBe(true);
    expect(hex(opened.keyFor(1))).toBe(keyOf(former));
    expect(keyOf(seal)).not.toBe(keyOf(former));
  });

  it('keeps the protection of the keys if only shares open the seal', async () => {
    const former = await prepared([slot('a')]);
    const restored = records.read(SEAL_WRAP_RECORD) ?? new Uint8Array();
    records = new MemorySealRecords();
    const people: SlotConfig = { kind: 'shamir', name: 'people' };
    const seal = nodeSeal(records, [people], { clock, clusterId: 'ab'.repeat(16) });
    open.push(seal);
    (await seal.initialize({ shares: 3, threshold: 2 })).root[Symbol.dispose]();
    await records.write(new Map([[SEAL_WRAP_RECORD, restored]]));
    await seal.spreadSealWrap();
    expect(records.read(SEAL_WRAP_RECORD)).toEqual(restored);
    seal.learn(slot('a'));
    await seal.prove();
    expect(keyOf(seal)).toBe(keyOf(former));
  });

  it('keeps the protection of the keys while the envelope of a slot is damaged', async () => {
    const seal = await prepared([slot('a')]);
    const key = keyOf(seal);
    records.tamper('seal/slots/a', () => new Uint8Array(3));
    await seal.spreadSealWrap();
    clock.advance(SEAL_WRAP_CACHE_MS);
    await seal.prove();
    expect(keyOf(seal)).toBe(key);
  });

  it('is never written with a key that nothing protects', () => {
    expect(() => encodeSealWrap([{ fromEpoch: 0, envelopes: [] }])).toThrow('would be lost');
  });

  const anyText = fc.string({ maxLength: 20 });
  const anyBytes = fc.uint8Array({ maxLength: 80 });
  const anyEnvelope = (rootId: string): fc.Arbitrary<Envelope> =>
    fc.record({
      context: fc.record({
        clusterId: fc.constant('00112233445566778899aabbccddeeff'),
        slot: anyText,
        kind: fc.constant('seal-wrap' as const),
        mechanism: anyText,
        kekLabel: anyText,
        kekFingerprint: anyBytes,
        kekGeneration: fc.nat(),
        rootGeneration: fc.constant(0),
        rootId: fc.constant(rootId),
        parameters: anyBytes,
      }),
      wrapped: anyBytes,
      salt: fc.uint8Array({ minLength: 32, maxLength: 32 }),
      commitment: fc.uint8Array({ minLength: 32, maxLength: 32 }),
      ciphertext: fc.uint8Array({ minLength: 48, maxLength: 48 }),
    });
  const anyEntry = fc.uint8Array({ minLength: 16, maxLength: 16 }).chain((id) =>
    fc.record({
      fromEpoch: fc.nat(),
      id: fc.constant(hex(id)),
      envelopes: fc.array(anyEnvelope(hex(id)), { minLength: 1, maxLength: 3 }),
    }),
  );

  test('is read as it was written', () => {
    fc.assert(
      fc.property(fc.array(anyEntry, { maxLength: 4 }), (entries) => {
        expect(decodeSealWrap(encodeSealWrap(entries))).toEqual(entries);
      }),
      { numRuns: 50 },
    );
  });

  test('is refused with a clear error if it has any other bytes', () => {
    const refused = (bytes: Uint8Array) => {
      const corrupt = expect.objectContaining({ code: 'seal.envelope-corrupt' });
      expect(() => decodeSealWrap(bytes)).toThrow(corrupt);
    };
    fc.assert(fc.property(fc.uint8Array(), refused));
    fc.assert(fc.property(fc.json(), (text) => refused(utf8Bytes(text))));
  });

  test('cannot contain an envelope of the root key', async () => {
    await prepared([slot('a')]);
    const bytes = Buffer.from(records.read('seal/slots/a') ?? []).toString('base64');
    const moved = JSON.stringify({ format: 1, keys: [{ fromEpoch: 0, envelopes: [bytes] }] });
    expect(() => decodeSealWrap(utf8Bytes(moved))).toThrow('moved here');
  });
});
