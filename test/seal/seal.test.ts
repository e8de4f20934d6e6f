import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { hex, type SecretBytes, utf8Bytes } from '../../src/lib/index.ts';
import type { DevSlotConfig, Seal, SealOptions, SlotConfig } from '../../src/seal/index.ts';
import { nodeSeal, recordingLogger } from '../harness/seal.ts';
import { MemorySealRecords } from '../harness/seal-records.ts';

const SHARES = { shares: 5, threshold: 3 };
const NONE = { shares: 0, threshold: 0 };
const people: SlotConfig = { kind: 'shamir', name: 'people' };

let directory: string;
let records: MemorySealRecords;
let open: Seal[] = [];

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'strongroom-seal-'));
  records = new MemorySealRecords();
});
afterEach(async () => {
  await Promise.all(open.map((seal) => seal[Symbol.asyncDispose]()));
  open = [];
  rmSync(directory, { recursive: true, force: true });
});

const dev = (name: string): DevSlotConfig => ({ kind: 'dev', name, path: join(directory, name) });

function node(slots: readonly SlotConfig[], overrides: Partial<SealOptions> = {}): Seal {
  const seal = nodeSeal(records, slots, overrides);
  open.push(seal);
  return seal;
}

/** A copy of the root that a node has, as hex for comparisons. */
function heldRoot(seal: Seal): string {
  let held = '';
  seal.onUnsealed((root: SecretBytes) => {
    held = hex(root.reveal());
  })();
  return held;
}

async function initialized(slots: readonly SlotConfig[], counts = NONE) {
  const seal = node(slots);
  const { root, shares } = await seal.initialize(counts);
  const rootText = hex(root.reveal());
  root[Symbol.dispose]();
  return { seal, shares, rootText };
}

describe('a seal', () => {
  it('starts uninitialized, is unsealed on the node that creates the root, and opens on other nodes', async () => {
    const first = node([dev('a')]);
    expect(first.state()).toBe('uninitialized');
    expect(await first.unseal()).toEqual({ kind: 'uninitialized' });
    const { root } = await first.initialize(NONE);
    expect(first.state()).toBe('unsealed');
    const second = node([dev('a')]);
    expect(second.state()).toBe('waiting');
    expect(await second.unseal()).toMatchObject({ kind: 'unsealed' });
    expect(heldRoot(second)).toBe(hex(root.reveal()));
    expect(heldRoot(second)).toHaveLength(64);
  });

  it('is initialized once, also when two nodes try at the same time', async () => {
    const results = await Promise.allSettled([
      node([dev('a')]).initialize(NONE),
      node([dev('a')]).initialize(NONE),
    ]);
    expect(results.map((result) => result.status).toSorted()).toEqual(['fulfilled', 'rejected']);
    await expect(node([dev('a')]).initialize(NONE)).rejects.toMatchObject({
      code: 'seal.already-initialized',
    });
  });

  it('creates no root if there is a keyring, whatever else is gone', async () => {
    records.contents.set('keyring', utf8Bytes('all that there is'));
    const along = () => new Map([['keyring', utf8Bytes('another')]]);
    await expect(node([dev('a')]).initialize(NONE, along)).rejects.toMatchObject({
      code: 'seal.already-initialized',
    });
    expect(records.read('keyring')).toEqual(utf8Bytes('all that there is'));
  });

  it('writes the accompanying records in the same write as the root', async () => {
    await node([dev('a')]).initialize(
      NONE,
      (_root, rootId) => new Map([['barrier/keyring', new TextEncoder().encode(rootId)]]),
    );
    const keyring = new TextDecoder().decode(records.read('barrier/keyring'));
    expect(keyring).toMatch(/^[0-9a-f]{32}$/);
  });

  it('warns that a dev slot protects nothing, and keeps its key out of the log', async () => {
    const { log, lines } = recordingLogger();
    await node([dev('a')], { log }).initialize(NONE);
    expect(lines.join('\n')).toContain('DEV SEAL');
    const [, key = ''] = readFileSync(join(directory, 'a'), 'utf8').trim().split(' ');
    expect(key).toHaveLength(64);
    expect(lines.join('\n')).not.toContain(key);
  });

  it('keeps nothing in its records from which the root can be read', async () => {
    const { rootText, shares } = await initialized([dev('a'), people], SHARES);
    const stored = [...records.contents.values()].map(hex).join('');
    expect(stored).not.toContain(rootText);
    for (const share of shares) expect(stored).not.toContain(share);
  });

  it('notifies subscribers at once, and again before the root is overwritten', async () => {
    const { seal } = await initialized([dev('a')]);
    const seen: string[] = [];
    let kept: SecretBytes | undefined;
    seal.onUnsealed((root, rootId) => {
      kept = root;
      seen.push(rootId);
    });
    seal.onSealed(() => seen.push(`sealed, root still there: ${kept?.reveal().length}`));
    await seal.sealByHand();
    expect(seen).toEqual([expect.stringMatching(/^[0-9a-f]{32}$/), 'sealed, root still there: 32']);
    expect(() => kept?.reveal()).toThrow('overwritten');
  });

  it('stays sealed over a restart when it was sealed by hand, until that is lifted', async () => {
    const { seal } = await initialized([dev('a')]);
    const other = node([dev('a')]);
    await other.unseal();
    await seal.sealByHand();
    expect([seal.state(), other.state()]).toEqual(['sealed', 'sealed']);
    const restarted = node([dev('a')]);
    restarted.start();
    expect(await restarted.unseal()).toEqual({ kind: 'sealed-by-hand' });
    expect(restarted.status()).toMatchObject({ state: 'sealed', manuallySealed: true });
    const unsealed = new Promise<void>((resolve) => restarted.onUnsealed(() => resolve()));
    await restarted.lift();
    await unsealed;
    expect(restarted.state()).toBe('unsealed');
  });

  it.each([
    ['made', (seal: Seal) => seal.initialize(NONE)],
    ['rotated', (seal: Seal) => seal.rotateRoot({ reseal: () => new Map() })],
  ])('stays sealed when it is sealed by hand while its root is being %s', async (what, change) => {
    const seal = what === 'made' ? node([dev('a')]) : (await initialized([dev('a')])).seal;
    const other = node([dev('a')]);
    const write = records.write.bind(records);
    records.write = async (changes, expected) => {
      await write(changes, expected);
      records.write = write;
      await other.sealByHand();
    };
    await change(seal);
    expect(seal.state()).toBe('sealed');
  });

  it('stays sealed when it is sealed by hand again just as shares lift the first seal', async () => {
    const { seal, shares } = await initialized([dev('a'), people], SHARES);
    await seal.sealByHand();
    const write = records.write.bind(records);
    records.write = async (changes, expected) => {
      await write(changes, expected);
      records.write = write;
      await node([dev('a')]).sealByHand();
    };
    await seal.submitShare(shares[0] ?? '');
    await seal.submitShare(shares[1] ?? '');
    expect(await seal.submitShare(shares[2] ?? '')).toEqual({ kind: 'sealed-by-hand' });
    expect(seal.state()).toBe('sealed');
  });

  it('unseals by itself as soon as another node has initialized the cluster', async () => {
    const waiting = node([dev('a')]);
    waiting.start();
    const unsealed = new Promise<void>((resolve) => waiting.onUnsealed(() => resolve()));
    await initialized([dev('a')]);
    await unsealed;
    expect(waiting.state()).toBe('unsealed');
  });

  it('opens with a slot that it learns of while it waits for another', async () => {
    const { seal: first } = await initialized([dev('a')]);
    await first.addSlot(dev('b'));
    rmSync(join(directory, 'a'));
    const seal = node([dev('a')]);
    seal.start();
    const unsealed = new Promise<void>((resolve) => seal.onUnsealed(() => resolve()));
    expect(await seal.unseal()).toMatchObject({ kind: 'waiting' });
    seal.learn(dev('b'));
    await unsealed;
    expect(seal.state()).toBe('unsealed');
  });

  it('waits, reports what for, and opens when that is available', async () => {
    const { rename } = await import('node:fs/promises');
    await initialized([dev('a')]);
    await rename(join(directory, 'a'), join(directory, 'away'));
    const seal = node([dev('a')]);
    expect(await seal.unseal()).toMatchObject({ kind: 'waiting' });
    expect(seal.status()).toMatchObject({ state: 'waiting', restartReady: false });
    expect(seal.status().reason).toContain('dev key of slot "a"');
    await rename(join(directory, 'away'), join(directory, 'a'));
    expect(await seal.unseal()).toMatchObject({ kind: 'unsealed' });
  });
});

describe('shares', () => {
  it('unseal from any three of five, in any order, and lift a manual seal', async () => {
    const { seal, shares, rootText } = await initialized([people], SHARES);
    await seal.sealByHand();
    const other = node([people]);
    for (const at of [4, 0]) {
      expect(await other.submitShare(shares[at] ?? '')).toMatchObject({ kind: 'shares-needed' });
    }
    expect(other.status()).toMatchObject({
      state: 'sealed',
      sharesNeeded: 3,
      sharesMade: 5,
      sharesGiven: 2,
    });
    expect(await other.submitShare(shares[2] ?? '')).toMatchObject({ kind: 'unsealed' });
    expect(heldRoot(other)).toBe(rootText);
    expect(other.status()).toMatchObject({ manuallySealed: false, sharesGiven: 0 });
  });

  it('count once each, and are forgotten on request', async () => {
    const { shares } = await initialized([people], SHARES);
    const seal = node([people]);
    for (let times = 0; times < 4; times++) await seal.submitShare(shares[0] ?? '');
    expect(seal.status().sharesGiven).toBe(1);
    await seal.submitShare(shares[1] ?? '');
    await expect(seal.submitShare('no share', { restart: true })).rejects.toMatchObject({
      code: 'seal.share-invalid',
    });
    expect(seal.status().sharesGiven).toBe(2);
    await seal.submitShare(shares[2] ?? '', { restart: true });
    expect(seal.status().sharesGiven).toBe(1);
    seal.resetShares();
    expect(seal.status().sharesGiven).toBe(0);
  });

  it('are refused with a clear error when wrong, and the others stay counted', async () => {
    const { shares } = await initialized([people], SHARES);
    const foreign = new MemorySealRecords();
    const stranger = nodeSeal(foreign, [people]);
    open.push(stranger);
    const others = (await stranger.initialize(SHARES)).shares;
    const seal = node([people]);
    await seal.submitShare(shares[0] ?? '');
    await expect(seal.submitShare(others[1] ?? '')).rejects.toMatchObject({
      code: 'seal.share-foreign',
      details: { index: 2 },
    });
    const typo = (shares[1] ?? '').replace(/.$/, (last) => (last === '0' ? '1' : '0'));
    await expect(seal.submitShare(typo)).rejects.toMatchObject({ code: 'seal.share-invalid' });
    await seal.submitShare(shares[3] ?? '');
    expect(await seal.submitShare(shares[1] ?? '')).toMatchObject({ kind: 'unsealed' });
  });

  it('of a set that was replaced are refused', async () => {
    const { seal, shares } = await initialized([people, dev('a')], SHARES);
    const { shares: fresh } = await seal.rotateKek('people', { shares: 3, threshold: 2 });
    const other = node([people]);
    await expect(other.submitShare(shares[0] ?? '')).rejects.toMatchObject({
      code: 'seal.share-foreign',
    });
    await other.submitShare(fresh[0] ?? '');
    expect(await other.submitShare(fresh[2] ?? '')).toMatchObject({ kind: 'unsealed' });
  });
});

describe('slots', () => {
  it('migrate online: add, see it open everywhere, remove', async () => {
    const { seal, shares, rootText } = await initialized([people], SHARES);
    await seal.addSlot(dev('b'));
    const other = node([dev('b')]);
    expect(await other.unseal()).toMatchObject({ kind: 'unsealed' });
    await seal.removeSlot('people');
    expect(heldRoot(other)).toBe(rootText);
    await expect(node([dev('b')]).submitShare(shares[0] ?? '')).rejects.toMatchObject({
      code: 'seal.slot-unknown',
    });
    expect(await node([dev('b')]).unseal()).toMatchObject({ kind: 'unsealed' });
  });

  it('never lose the last one, nor the last one that opens', async () => {
    const { seal } = await initialized([dev('a'), dev('b')]);
    rmSync(join(directory, 'b'));
    await expect(seal.removeSlot('a')).rejects.toMatchObject({ code: 'seal.last-slot' });
    await seal.removeSlot('b');
    await expect(seal.removeSlot('a')).rejects.toMatchObject({ code: 'seal.last-slot' });
    await expect(seal.removeSlot('c')).rejects.toMatchObject({ code: 'seal.slot-unknown' });
    expect(await node([dev('a')]).unseal()).toMatchObject({ kind: 'unsealed' });
  });

  it('have unique names, and are changed only while unsealed', async () => {
    const { seal } = await initialized([dev('a')]);
    await expect(seal.addSlot(dev('a'))).rejects.toMatchObject({ code: 'seal.slot-exists' });
    await expect(seal.addSlot({ ...dev('b'), name: '../b' })).rejects.toMatchObject({
      code: 'seal.slot-unfit',
    });
    await expect(node([dev('a')]).addSlot(dev('b'))).rejects.toMatchObject({ code: 'seal.sealed' });
  });

  it('get a new key without the root changing, and the old envelope opens no more', async () => {
    const { seal, rootText } = await initialized([dev('a')]);
    const before = seal.status().slots[0]?.kekFingerprint;
    const { fingerprint } = await seal.rotateKek('a');
    expect(fingerprint).not.toBe(before);
    expect(seal.status().slots[0]).toMatchObject({ kekFingerprint: fingerprint, kekGeneration: 2 });
    const other = node([dev('a')]);
    await other.unseal();
    expect(heldRoot(other)).toBe(rootText);
  });

  it('that two nodes change at once are changed by only one', async () => {
    const { seal } = await initialized([dev('a')]);
    const other = node([dev('a')]);
    await other.unseal();
    const results = await Promise.allSettled([seal.addSlot(dev('b')), other.addSlot(dev('c'))]);
    const rejected = results.flatMap((each) => (each.status === 'rejected' ? [each.reason] : []));
    expect(rejected).toEqual([expect.objectContaining({ code: 'seal.changed-meanwhile' })]);
    expect(seal.status().slots).toHaveLength(2);
  });
});
