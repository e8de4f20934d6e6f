import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { CancelSource, systemClock } from '../../../../src/lib/index.ts';
import { proofName } from '../../../../src/server/backups/backup-name.ts';
import { findBackup } from '../../../../src/server/backups/find-backup.ts';
import { readBackup } from '../../../../src/server/backups/incremental/read-backup.ts';
import type { ProofOrder } from '../../../../src/server/backups/proof.ts';
import { prove } from '../../../../src/server/backups/prove.ts';
import { describeSnapshot } from '../../../../src/server/backups/snapshots/describe-snapshot.ts';
import { backedUpState } from '../fixture.ts';

const DAY_MS = 86_400_000;
const RECORDS = 1_000;
const signal = new CancelSource();

/** Backups of a state that changes between them, at times that the test chooses. */
async function backups() {
  const state = await backedUpState(RECORDS);
  const { address } = state.depot;
  let wallMs = Date.UTC(2026, 0, 1);
  const clock = { ...systemClock, wallMs: () => wallMs };
  let changes = 0;
  return {
    ...state,
    address,
    files: (ending: string) => readdirSync(address).filter((name) => name.endsWith(ending)),
    async next(days = 1): Promise<ProofOrder> {
      wallMs += days * DAY_MS;
      state.put(Uint8Array.of(0x20, 1), Uint8Array.of(changes++));
      return state.take({ incremental: true, clock });
    },
    async attempt(order: ProofOrder) {
      const folder = join(state.folder, 'proof');
      try {
        return await prove({ ...order, root: Uint8Array.from(order.root), folder }, signal);
      } finally {
        rmSync(folder, { recursive: true, force: true });
      }
    },
    note: (order: ProofOrder, text = '{}') =>
      writeFileSync(join(address, proofName(order.name)), text),
    [Symbol.asyncDispose]: () => state[Symbol.asyncDispose](),
  };
}

async function bytesOf(chunks: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const all: Uint8Array[] = [];
  for await (const chunk of chunks) all.push(chunk);
  return Buffer.concat(all);
}

it('a backup sends only what changed since the last proved one, and is complete without the others', async () => {
  await using made = await backups();
  const first = await made.next();
  expect(first.expected.sentBytes).toBeGreaterThan(first.expected.bytes);
  made.note(first);
  const second = await made.next();
  expect(second.expected.sentBytes).toBeLessThan(first.expected.sentBytes / 5);
  expect(await made.attempt(first)).toEqual({ kind: 'proved', opened: RECORDS });

  rmSync(join(made.address, first.name));
  expect(await made.attempt(second)).toEqual({ kind: 'proved', opened: RECORDS });
  const file = await bytesOf(readBackup(made.depot, second.name, signal));
  expect(file.length).toBe(second.expected.bytes);
  // A single file, like any other snapshot.
  const copy = join(made.folder, 'copy.snapshot');
  writeFileSync(copy, file);
  const found = await findBackup(copy, {}, signal);
  expect(await describeSnapshot(found.bytes)).toMatchObject({ records: RECORDS + 2 });
});

it('a pack is removed once no backup needs it, unless a list may still refer to it', async () => {
  await using made = await backups();
  const first = await made.next();
  made.note(first);
  const [whole = ''] = made.files('.pack');
  const second = await made.next();
  made.note(second);
  rmSync(join(made.address, first.name));
  // A file of a node that stopped before it wrote the list.
  const left = whole.replace('20260102', '20260104').replace(/-[0-9a-f]{8}\./, '-00000000.');
  writeFileSync(join(made.address, left), 'pieces');
  const third = await made.next(0.5);
  expect(made.files('.pack')).toEqual(expect.arrayContaining([whole, left]));
  made.note(third);

  // After a week, pieces are sent again, so that one damaged pack doesn't affect all later backups.
  const fourth = await made.next(7);
  expect(fourth.expected.sentBytes).toBeGreaterThan(fourth.expected.bytes);
  expect(made.files('.pack')).not.toContain(left);
  for (const { name } of [second, third]) rmSync(join(made.address, name));
  const fifth = await made.next();
  expect(made.files('.pack')).not.toContain(whole);
  expect(await made.attempt(fourth)).toMatchObject({ kind: 'proved' });
  expect(await made.attempt(fifth)).toMatchObject({ kind: 'proved' });
});

it('any changed byte in a list or pack is found, and nothing is shared with a damaged backup', async () => {
  await using made = await backups();
  const first = await made.next();
  made.note(first);
  const [pack = ''] = made.files('.pack');
  for (const name of [first.name, pack]) {
    const path = join(made.address, name);
    const bytes = readFileSync(path);
    for (let part = 0; part < 40; part++) {
      const at = Math.floor((part / 40) * bytes.length);
      const changed = Buffer.from(bytes);
      changed[at] = (changed[at] ?? 0) ^ 1;
      writeFileSync(path, changed);
      expect(await made.attempt(first), `byte ${at} of ${name}`).toMatchObject({ kind: 'damaged' });
    }
    writeFileSync(path, bytes.subarray(0, -1));
    expect(await made.attempt(first)).toMatchObject({ kind: 'damaged' });
    writeFileSync(path, bytes);
  }
  const whole = await made.next(7);
  made.note(whole);
  const later = await made.next();
  made.note(later);
  const newest = await made.next();

  const shared = made.files('.pack').find((name) => name.includes('20260109')) ?? '';
  const path = join(made.address, shared);
  const bytes = readFileSync(path);
  bytes[5_000] = (bytes[5_000] ?? 0) ^ 1;
  writeFileSync(path, bytes);
  const damage = await made.attempt(newest);
  expect(damage).toMatchObject({ kind: 'damaged', pack: shared });
  const note = newest.name.replace('.snapshot', '.damaged');
  writeFileSync(join(made.address, note), JSON.stringify(damage));
  // Backups that need the same pack are skipped.
  expect((await findBackup(made.address, {}, signal)).name).toBe(first.name);
  const next = await made.next();
  expect(next.expected.sentBytes).toBeGreaterThan(next.expected.bytes);
});

it('a list that was copied without its packs says which files belong to it', async () => {
  await using made = await backups();
  const { name } = await made.next();
  const elsewhere = join(made.folder, name);
  renameSync(join(made.address, name), elsewhere);
  const { bytes } = await findBackup(elsewhere, {}, signal);
  await expect(describeSnapshot(bytes)).rejects.toMatchObject({
    code: 'store.backup-depot-failed',
    message: expect.stringMatching(/Pieces of the backup are in \S+\.pack, which belongs beside/),
  });
  const piped = made.depot.read(`../${name}`, signal);
  await expect(describeSnapshot(piped)).rejects.toThrow('pieces are stored beside the original');
});

it('existing backups stay and nothing is left behind if the list of a new one cannot be written', async () => {
  await using made = await backups();
  made.note(await made.next());
  const before = readdirSync(made.address);
  const write = made.depot.write.bind(made.depot);
  made.depot.write = (name, ...rest) =>
    name.endsWith('.snapshot')
      ? Promise.reject(new Error('the node was cut off'))
      : write(name, ...rest);
  await expect(made.next()).rejects.toThrow('cut off');
  expect(readdirSync(made.address)).toEqual(before);
});
