import fc from 'fast-check';
import { beforeAll, describe, expect, test } from 'vitest';
import { type Barrier, loadSodium, namespaceKeyRecord } from '../../../src/barrier/index.ts';
import { compareBytes, utf8Bytes, utf8Text } from '../../../src/lib/index.ts';
import { quietMetrics } from '../../../src/lib/telemetry/index.ts';
import { damagedNames } from '../../../src/vault/storage/damaged-names.ts';
import {
  openStorageTransaction,
  openStorageView,
  type RecordArea,
  type StorageTransaction,
  type StorageView,
  systemKey,
} from '../../../src/vault/storage/index.ts';
import { barrierOf, codeOf, mount, rootNamespace, tenant, uuid } from '../../barrier/fixture.ts';
import { recordingLogger } from '../../harness/seal.ts';
import { MemoryStore } from './memory-store.ts';

beforeAll(loadSodium);

const area: RecordArea = { namespace: rootNamespace, mount, kind: 1 };

function write(store: MemoryStore, barrier: Barrier, act: (tx: StorageTransaction) => void) {
  using tx = openStorageTransaction({ view: store.view(), barrier });
  act(tx);
  return store.apply(tx.toTransaction());
}

const storeOf = (barrier: Barrier, paths: readonly string[]) => {
  const store = new MemoryStore();
  write(store, barrier, (tx) => {
    for (const path of paths) tx.put(area, path.split('/'), utf8Bytes(`value of ${path}`));
  });
  return store;
};

async function all(view: StorageView, folder: readonly string[]): Promise<readonly string[]> {
  const found: string[] = [];
  for await (const { path, value } of view.walk(area, folder)) {
    found.push(`${path.join('/')}=${utf8Text(value)}`);
  }
  return found.sort();
}

describe('a storage view', () => {
  test('returns what was put at a path, and nothing at another', () => {
    using barrier = barrierOf(1);
    const store = storeOf(barrier, ['a/b']);
    using view = openStorageView({ view: store.view(), barrier });
    expect(utf8Text(view.get(area, ['a', 'b']) ?? new Uint8Array())).toBe('value of a/b');
    expect(view.get(area, ['a'])).toBeUndefined();
    expect(view.get({ ...area, kind: 2 }, ['a', 'b'])).toBeUndefined();
    expect(view.get({ ...area, namespace: tenant }, ['a', 'b'])).toBeUndefined();
  });

  test('reports whether a record exists without decrypting it', () => {
    using barrier = barrierOf(1);
    const store = storeOf(barrier, ['a/b']);
    store.rows = store.rows.map((row) => ({ ...row, value: new Uint8Array(3) }));
    using view = openStorageView({ view: store.view(), barrier });
    expect([view.has(area, ['a', 'b']), view.has(area, ['a'])]).toEqual([true, false]);
    expect(codeOf(() => view.get(area, ['a', 'b']))).toBe('barrier.tampered');
  });

  test('makes a transaction conflict if a record whose absence it checked is created', () => {
    using barrier = barrierOf(1);
    const store = storeOf(barrier, ['a']);
    using tx = openStorageTransaction({ view: store.view(), barrier });
    expect(tx.has(area, ['b'])).toBe(false);
    tx.put(area, ['c'], utf8Bytes('c'));
    expect(tx.has(area, ['c'])).toBe(true);
    tx.delete(area, ['a']);
    expect(tx.has(area, ['a'])).toBe(false);
    write(store, barrier, (other) => other.put(area, ['b'], utf8Bytes('b')));
    expect(store.apply(tx.toTransaction()).kind).toBe('conflict');
  });

  test('lists direct children sorted, folders with a slash, a record and folder of one name twice', async () => {
    using barrier = barrierOf(2);
    const store = storeOf(barrier, ['z', 'b/x/y', 'b/w', 'a', 'a/1', 'c/d/e/f']);
    using view = openStorageView({ view: store.view(), barrier });
    const list = await view.list(area, [], { limit: 100 });
    expect(list).toEqual({ names: ['a', 'a/', 'b/', 'c/', 'z'], more: false });
    expect((await view.list(area, ['b'], { limit: 100 })).names).toEqual(['w', 'x/']);
    expect((await view.list(area, ['nowhere'], { limit: 100 })).names).toEqual([]);
  });

  test('pages through any folder without losing or repeating a name', async () => {
    using barrier = barrierOf(3);
    const paths = fc.uniqueArray(
      fc
        .array(fc.constantFrom('a', 'b', 'c', 'dd', 'é', '\u{1f600}', 'zz', '0'), {
          minLength: 1,
          maxLength: 3,
        })
        .map((path) => path.join('/')),
      { maxLength: 30 },
    );
    await fc.assert(
      fc.asyncProperty(paths, fc.integer({ min: 1, max: 7 }), async (stored, limit) => {
        const expected = new Set<string>();
        for (const path of stored) {
          const [first = '', ...rest] = path.split('/');
          expected.add(rest.length > 0 ? `${first}/` : first);
        }
        using view = openStorageView({ view: storeOf(barrier, stored).view(), barrier });
        const got: string[] = [];
        let after: string | undefined;
        for (let more = true; more; after = got.at(-1)) {
          const page = await view.list(
            area,
            [],
            after === undefined ? { limit } : { after, limit },
          );
          expect(page.names.length).toBeLessThanOrEqual(limit);
          got.push(...page.names);
          more = page.more;
        }
        expect(got).toEqual([...expected].sort((a, b) => (a < b ? -1 : 1)));
      }),
      { numRuns: 60 },
    );
  });

  test('lists a folder at a cost that depends on its children, not on what lies below them', async () => {
    using barrier = barrierOf(4);
    const store = new MemoryStore();
    write(store, barrier, (tx) => {
      for (const top of ['a', 'b', 'c']) {
        for (let i = 0; i < 300; i++) tx.put(area, [top, `x${i}`], new Uint8Array(1));
      }
    });
    using view = openStorageView({ view: store.view(), barrier });
    store.asked.entries = 0;
    expect((await view.list(area, [], { limit: 10 })).names).toEqual(['a/', 'b/', 'c/']);
    expect(store.asked.entries).toBeLessThan(100);
  });

  test('reads one key of the store for a get', () => {
    using barrier = barrierOf(5);
    const store = storeOf(barrier, ['a/b/c/d/e']);
    using view = openStorageView({ view: store.view(), barrier });
    store.asked.keys = 0;
    view.get(area, ['a', 'b', 'c', 'd', 'e']);
    expect(store.asked).toMatchObject({ keys: 1 });
  });

  test('walks everything below a folder, and not its neighbours', async () => {
    using barrier = barrierOf(6);
    const store = storeOf(barrier, ['a', 'a/b', 'a/b/c', 'ab', 'b/a']);
    using view = openStorageView({ view: store.view(), barrier });
    expect(await all(view, ['a'])).toEqual(['a/b/c=value of a/b/c', 'a/b=value of a/b']);
  });

  test('refuses a value that was swapped with another on disk', () => {
    using barrier = barrierOf(7);
    const store = storeOf(barrier, ['a', 'b']);
    const [first, second] = store.rows;
    if (first === undefined || second === undefined) throw new Error('Two rows were put');
    store.rows = [
      { ...first, value: second.value },
      { ...second, value: first.value },
    ];
    using view = openStorageView({ view: store.view(), barrier });
    expect(codeOf(() => view.get(area, ['a']))).toBe('barrier.tampered');
    expect(codeOf(() => view.get(area, ['b']))).toBe('barrier.tampered');
  });

  test('leaves out and reports a damaged name, and lists the others', async () => {
    using barrier = barrierOf(9);
    const store = storeOf(barrier, ['team/a', 'team/b/c', 'team/d']);
    const broken = barrier.sealLocation({ ...area, path: ['team', 'd'] });
    store.rows = store.rows.map((row) => {
      if (compareBytes(row.key, broken) !== 0) return row;
      const key = Uint8Array.from(row.key);
      key[key.length - 1] = (key.at(-1) ?? 0) ^ 1;
      return { ...row, key };
    });
    const told: Uint8Array[] = [];
    const options = { barrier, onDamagedName: (key: Uint8Array) => void told.push(key) };
    using view = openStorageView({ ...options, view: store.view() });
    using tx = openStorageTransaction({ ...options, view: store.view() });
    for (const one of [view, tx]) {
      expect((await one.list(area, ['team'], { limit: 9 })).names).toEqual(['a', 'b/']);
      expect(await all(one, ['team'])).toEqual([
        'team/a=value of team/a',
        'team/b/c=value of team/b/c',
      ]);
    }
    expect(told).toHaveLength(4);
  });

  test('stores no readable name or value', () => {
    using barrier = barrierOf(8);
    const store = storeOf(barrier, ['payments/database/password']);
    for (const word of ['payments', 'database', 'password', 'value']) {
      expect(store.text()).not.toContain(Buffer.from(word).toString('hex'));
    }
  });

  test("releases the store's view when it is disposed", () => {
    using barrier = barrierOf(9);
    const store = new MemoryStore();
    const view = openStorageView({ view: store.view(), barrier });
    const tx = openStorageTransaction({ view: store.view(), barrier });
    expect(store.openViews).toBe(2);
    view[Symbol.dispose]();
    tx[Symbol.dispose]();
    expect(store.openViews).toBe(0);
  });
});

describe('a storage transaction', () => {
  test('reads its own writes and deletes, and writes nothing before it is proposed', async () => {
    using barrier = barrierOf(20);
    const store = storeOf(barrier, ['a', 'f/1', 'f/2', 'f/g/3']);
    using tx = openStorageTransaction({ view: store.view(), barrier });
    tx.put(area, ['a'], utf8Bytes('new'));
    tx.delete(area, ['f', '1']);
    tx.put(area, ['f', '9'], utf8Bytes('nine'));
    tx.deleteBelow(area, ['f', 'g']);
    expect(utf8Text(tx.get(area, ['a']) ?? new Uint8Array())).toBe('new');
    expect(tx.get(area, ['f', '1'])).toBeUndefined();
    expect(tx.get(area, ['f', 'g', '3'])).toBeUndefined();
    expect((await tx.list(area, ['f'], { limit: 9 })).names).toEqual(['2', '9']);
    expect((await tx.list(area, [], { limit: 9 })).names).toEqual(['a', 'f/']);
    expect(await all(tx, [])).toEqual(['a=new', 'f/2=value of f/2', 'f/9=nine']);
    using view = openStorageView({ view: store.view(), barrier });
    expect(await all(view, ['f'])).toHaveLength(3);
  });

  test('shows before its commit what a view shows afterwards', async () => {
    using barrier = barrierOf(21);
    const path = fc.array(fc.constantFrom('a', 'b', 'c'), { minLength: 1, maxLength: 3 });
    const step = fc.record({ kind: fc.constantFrom('put', 'put', 'delete', 'below'), path });
    await fc.assert(
      fc.asyncProperty(
        fc.array(path, { maxLength: 12 }),
        fc.array(step, { maxLength: 10 }),
        path,
        async (before, steps, folder) => {
          const store = storeOf(
            barrier,
            before.map((one) => one.join('/')),
          );
          using tx = openStorageTransaction({ view: store.view(), barrier });
          steps.forEach((one, i) => {
            if (one.kind === 'put') tx.put(area, one.path, utf8Bytes(`new ${i}`));
            if (one.kind === 'delete') tx.delete(area, one.path);
            if (one.kind === 'below') tx.deleteBelow(area, one.path.slice(1));
          });
          const shown = [
            await all(tx, []),
            await tx.list(area, [], { limit: 100 }),
            await tx.list(area, folder, { limit: 100 }),
          ];
          expect(store.apply(tx.toTransaction()).kind).toBe('committed');
          using view = openStorageView({ view: store.view(), barrier });
          expect([
            await all(view, []),
            await view.list(area, [], { limit: 100 }),
            await view.list(area, folder, { limit: 100 }),
          ]).toEqual(shown);
        },
      ),
      { numRuns: 150 },
    );
  });

  test('is refused when something that it read has changed, even something that was absent', () => {
    using barrier = barrierOf(22);
    for (const path of [['a'], ['absent']]) {
      const store = storeOf(barrier, ['a']);
      using tx = openStorageTransaction({ view: store.view(), barrier });
      tx.get(area, path);
      tx.put(area, ['b'], utf8Bytes('because of it'));
      write(store, barrier, (other) => other.put(area, path, utf8Bytes('meanwhile')));
      expect(store.apply(tx.toTransaction()).kind).toBe('conflict');
    }
  });

  test('is refused when a folder that it listed or walked has a new record', async () => {
    using barrier = barrierOf(23);
    const acts: readonly ((tx: StorageTransaction) => Promise<unknown>)[] = [
      (tx) => tx.list(area, ['f'], { limit: 1 }),
      (tx) => all(tx, ['f']),
    ];
    for (const act of acts) {
      const store = storeOf(barrier, ['f/1']);
      using tx = openStorageTransaction({ view: store.view(), barrier });
      await act(tx);
      tx.put(area, ['count'], utf8Bytes('1'));
      write(store, barrier, (other) => other.put(area, ['f', 'z', '2'], utf8Bytes('new')));
      expect(store.apply(tx.toTransaction()).kind).toBe('conflict');
    }
  });

  test('that read nothing depends only on its keys', () => {
    using barrier = barrierOf(24);
    const store = storeOf(barrier, ['a']);
    using tx = openStorageTransaction({ view: store.view(), barrier });
    tx.put(area, ['a'], utf8Bytes('blind'));
    tx.get(area, ['a']);
    write(store, barrier, (other) => other.put(area, ['a'], utf8Bytes('meanwhile')));
    expect(tx.toTransaction().reads).toEqual(
      ['keyring', namespaceKeyRecord(area.namespace)].map((name) => ({
        key: systemKey(name),
        revision: 0,
      })),
    );
    expect(store.apply(tx.toTransaction()).kind).toBe('committed');
  });

  test('is refused when the keyring changed after it sealed, so no value stays under a swept epoch', () => {
    using barrier = barrierOf(24);
    const store = storeOf(barrier, ['a']);
    using tx = openStorageTransaction({ view: store.view(), barrier });
    tx.put(area, ['slow'], utf8Bytes('sealed under the old epoch'));
    const value = utf8Bytes('with a new epoch');
    const rotated = { kind: 'put', key: systemKey('keyring'), value } as const;
    store.apply({ reads: [], rangeReads: [], writes: [rotated] });
    expect(store.apply(tx.toTransaction()).kind).toBe('conflict');
  });

  test("is refused when its namespace's key was deleted after it sealed, so nothing is left in that namespace", () => {
    using barrier = barrierOf(24);
    const store = new MemoryStore();
    const key = systemKey(namespaceKeyRecord(tenant));
    store.apply({ reads: [], writes: [{ kind: 'put', key, value: utf8Bytes('its key') }] });
    using tx = openStorageTransaction({ view: store.view(), barrier });
    tx.put(area, ['first'], utf8Bytes('in another namespace'));
    tx.put({ ...area, namespace: tenant }, ['slow'], utf8Bytes('too late'));
    store.apply({ reads: [], writes: [{ kind: 'delete', key }] });
    expect(store.apply(tx.toTransaction()).kind).toBe('conflict');
  });

  test('carries deadlines, request id and receipt', () => {
    using barrier = barrierOf(25);
    const store = new MemoryStore();
    using tx = openStorageTransaction({ view: store.view(), barrier });
    tx.put(area, ['lease'], utf8Bytes('x'), { expiresAtMs: 12_345 });
    const made = tx.toTransaction(uuid(9), utf8Bytes('receipt'));
    expect([made.requestId, made.receipt]).toEqual([uuid(9), utf8Bytes('receipt')]);
    store.apply(made);
    expect(store.rows[0]?.expiresAtMs).toBe(12_345);
  });

  test('deletes a whole mount or namespace, and what it put there before, but not after', async () => {
    using barrier = barrierOf(26);
    const store = storeOf(barrier, ['a', 'b/c']);
    const elsewhere: RecordArea = { ...area, mount: uuid(8) };
    write(store, barrier, (tx) => tx.put(elsewhere, ['kept'], utf8Bytes('kept')));
    write(store, barrier, (tx) => {
      tx.put(area, ['early'], utf8Bytes('early'));
      tx.deleteAll({ namespace: rootNamespace, mount });
      tx.put(area, ['late'], utf8Bytes('late'));
      expect(tx.get(area, ['a'])).toBeUndefined();
    });
    using view = openStorageView({ view: store.view(), barrier });
    expect(await all(view, [])).toEqual(['late=late']);
    expect(view.get(elsewhere, ['kept'])).toBeDefined();
    write(store, barrier, (tx) => tx.deleteAll({ namespace: rootNamespace }));
    expect(store.rows).toEqual([]);
  });

  test('takes a bounded number of writes', () => {
    using barrier = barrierOf(28);
    using tx = openStorageTransaction({ view: new MemoryStore().view(), barrier });
    const putMany = () => {
      for (let i = 0; i < 17_000; i++) tx.delete(area, [`r${i}`]);
    };
    expect(codeOf(putMany)).toBe('store.transaction-too-large');
  });
});

describe('a value that a transaction reads by decoding', () => {
  const path = ['a'];
  const decode = (bytes: Uint8Array) => ({ text: utf8Text(bytes) });
  const rewrite = (tx: StorageTransaction, text: string) => {
    const before = tx.read(area, path, decode)?.text;
    tx.put(area, path, utf8Bytes(text));
    return before;
  };

  test('is what the previous transaction has written', () => {
    using barrier = barrierOf(7);
    const store = storeOf(barrier, ['a']);
    const before: (string | undefined)[] = [];
    for (const text of ['first', 'second', 'third'])
      write(store, barrier, (tx) => before.push(rewrite(tx, text)));
    expect(before).toEqual(['value of a', 'first', 'second']);
    using view = openStorageView({ view: store.view(), barrier });
    expect(view.read(area, path, decode)).toEqual({ text: 'third' });
  });

  test('is never what was written and not committed', () => {
    using barrier = barrierOf(8);
    const store = storeOf(barrier, ['a']);
    using lost = openStorageTransaction({ view: store.view(), barrier });
    expect(rewrite(lost, 'lost')).toBe('value of a');
    expect(lost.read(area, path, decode)).toEqual({ text: 'lost' });
    write(store, barrier, (tx) => expect(rewrite(tx, 'kept')).toBe('value of a'));
    using view = openStorageView({ view: store.view(), barrier });
    expect(view.read(area, path, decode)).toEqual({ text: 'kept' });
  });

  test('is decoded again if it has its own lifetime, such as an open key', () => {
    using barrier = barrierOf(9);
    const store = storeOf(barrier, ['a']);
    class Open {
      readonly seen: string[] = [];
    }
    const open = () => new Open();
    using view = openStorageView({ view: store.view(), barrier });
    const shared = view.read(area, path, open);
    expect(view.read(area, path, open)).toBe(shared);
    write(store, barrier, (tx) => {
      expect(tx.read(area, path, open)).not.toBe(shared);
      tx.put(area, path, utf8Bytes('new'));
    });
  });
});

describe('a transaction is limited in', () => {
  test('the records that it reads', () => {
    using barrier = barrierOf(1);
    using tx = openStorageTransaction({ view: new MemoryStore().view(), barrier });
    for (let at = 0; at < 16_382; at++) tx.has(area, [`${at}`]);
    expect(codeOf(() => tx.has(area, ['more']))).toBe('store.transaction-too-large');
  });

  test('the folders that it lists', async () => {
    using barrier = barrierOf(1);
    using tx = openStorageTransaction({ view: new MemoryStore().view(), barrier });
    for (let at = 0; at < 1024; at++) await tx.list(area, [`${at}`], { limit: 1 });
    await expect(tx.list(area, ['more'], { limit: 1 })).rejects.toThrow('more than 1024 folders');
  });
});

test('a transaction keeps the same path of different areas apart', () => {
  using barrier = barrierOf(1);
  using tx = openStorageTransaction({ view: new MemoryStore().view(), barrier });
  const path = ['a'];
  tx.put(area, path, utf8Bytes('value'));
  for (const other of [{ kind: 2 }, { mount: uuid(8) }, { namespace: tenant }])
    expect(tx.get({ ...area, ...other }, path)).toBeUndefined();
});

test('a damaged name is logged once', () => {
  const { log, lines } = recordingLogger();
  const report = damagedNames(log, quietMetrics);
  for (const byte of [1, 1, 2]) report(Uint8Array.of(byte));
  expect(lines).toHaveLength(2);
});
