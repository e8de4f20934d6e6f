import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Payload } from '../../../../src/lib/index.ts';
import { approle } from '../../../../src/plugins/auth/index.ts';
import { kv1Engine } from '../../../../src/plugins/engines/index.ts';
import type { VaultRequest } from '../../../../src/vault/index.ts';
import { encodeRecord, ROOT_NAMESPACE } from '../../../../src/vault/records/record-areas.ts';
import { openStorageTransaction, openStorageView } from '../../../../src/vault/storage/index.ts';
import { SYSTEM_MOUNT } from '../../../../src/vault/storage/system-record.ts';
import { json, startVault, type VaultFixture } from '../../../harness/vault.ts';

const DAY_MS = 86_400_000;
const signal = new AbortController().signal;

let v: VaultFixture;
let startedAtMs = 0;
beforeAll(async () => {
  v = await startVault({ plugins: [kv1Engine(), approle()] });
  startedAtMs = v.clock.wallMs();
  await lookAhead();
  for (const path of ['team/old', 'team/used', 'other/old']) await put(path);
  await own('team/used', 'Ann');
  v.clock.advance(100 * DAY_MS);
  await put('team/new');
  await own('team/new', '=cmd()');
  await read('team/used');
});
afterAll(() => v[Symbol.asyncDispose]());

/** Runs the leader's regular check. */
async function lookAhead(of = v) {
  const ahead = await of.inventory.lookAhead(signal);
  if (ahead === undefined) throw new Error('Not all names are known yet');
  return ahead;
}

const put = (path: string, mount = 'secret') =>
  v.call('kv.put', { mount, path, data: json({ password: 'geheim' }) });
const own = (path: string, owner: string, more: Payload = {}) =>
  v.call('kv.putMetadata', {
    mount: 'secret',
    path,
    customMetadata: { entries: { Owner: owner }, remove: [] },
    ...more,
  });

async function read(path: string, options: Partial<VaultRequest> = {}) {
  await v.call('kv.get', { mount: 'secret', path }, { consumer: 'billing', ...options });
  await v.deliveries.store(v.deliveries.take(100), signal);
}

async function listed(asked: Payload = {}, options: Partial<VaultRequest> = {}) {
  const answer = await v.call('inventory.list', asked, options);
  return answer.secrets ?? [];
}
const paths = async (asked: Payload = {}, options: Partial<VaultRequest> = {}) =>
  (await listed(asked, options)).map(({ path }) => path);

it('the inventory shows a secret at the given path, beside those below it', async () => {
  for (const order of ['problems', 'path']) {
    expect(await paths({ below: 'secret/team/old', order })).toEqual(['secret/team/old']);
    expect(await paths({ below: 'secret/team/old/', order })).toEqual([]);
    expect(await paths({ below: 'secret/team/none', order })).toEqual([]);
  }
  const first = await v.call('inventory.list', {
    below: 'secret/team/old',
    order: 'path',
    limit: 1,
  });
  expect(first.next).toBe('');
  const blind = await v.tokenWith('path "secret/metadata/other/*" { capabilities = ["list"] }');
  expect(await paths({ below: 'secret/team/old' }, { token: blind })).toEqual([]);
});

it('the inventory lists old, unowned and unread secrets first, and the last readers of the others', async () => {
  const rows = await listed();
  expect(rows.map(({ path, problems }) => [path, problems])).toEqual([
    ['secret/other/old', ['unowned', 'old', 'unread']],
    ['secret/team/old', ['unowned', 'old', 'unread']],
    ['secret/team/used', ['old']],
    ['secret/team/new', []],
  ]);
  expect(rows[2]).toMatchObject({
    owner: 'Ann',
    lastReader: 'billing',
    lastReadAtMs: v.clock.wallMs(),
  });
  expect(JSON.stringify(rows)).not.toContain('geheim');
});

it('the inventory says since when reads are recorded, and calls no secret unread for the time before', async () => {
  const answer = await v.call('inventory.list', {});
  expect(answer.readsKnownSinceMs).toBe(startedAtMs);
  await using fresh = await startVault();
  await fresh.call('kv.put', { mount: 'secret', path: 'db', data: json({}) });
  fresh.clock.advance(100 * DAY_MS);
  const unread = { unreadForMs: 50 * DAY_MS };
  expect((await fresh.call('inventory.list', unread)).secrets ?? []).toEqual([]);
  await lookAhead(fresh);
  fresh.clock.advance(51 * DAY_MS);
  expect((await fresh.call('inventory.list', unread)).secrets).toHaveLength(1);
});

it('the inventory filters by owner, age, readers and folder', async () => {
  expect(await paths({ unowned: true, below: 'secret/team' })).toEqual(['secret/team/old']);
  expect(await paths({ olderThanMs: 90 * DAY_MS, below: 'secret/team/' })).toEqual([
    'secret/team/old',
    'secret/team/used',
  ]);
  expect(await paths({ unreadForMs: 90 * DAY_MS, order: 'path' })).toEqual([
    'secret/other/old',
    'secret/team/old',
  ]);
});

it('the inventory gives the same secrets in pages as at once, in every order, even if the caller may list more than read', async () => {
  const token = await v.tokenWith(`
    path "secret/metadata/*" { capabilities = ["list"] }
    path "secret/metadata/team/*" { capabilities = ["list", "read"] }
  `);
  for (const order of ['problems', 'end', 'newest', 'oldest', 'read', 'unread', 'path'])
    for (const options of [{}, { token }]) {
      const all = await paths({ order }, options);
      expect(all).toHaveLength(4);
      const paged: string[] = [];
      for (let after = ''; ; ) {
        const page = await v.call('inventory.list', { order, after, limit: 1 }, options);
        paged.push(...page.secrets.map(({ path }) => path));
        after = (page.next ?? '') as string;
        if (after === '') break;
      }
      expect(paged).toEqual(all);
    }
  expect(await v.codeOf('inventory.list', { after: 'nonsense' })).toBe('request.invalid');
  expect(await v.codeOf('inventory.list', { order: 'colour' })).toBe('request.invalid');
});

it('the inventory shows only what the caller may list, read and see the drift of', async () => {
  const lists = await v.tokenWith('path "secret/metadata/team/" { capabilities = ["list"] }');
  const rows = await listed({}, { token: lists });
  expect(rows.map(({ path, hidden }) => [path, hidden])).toEqual([
    ['secret/team/new', true],
    ['secret/team/old', true],
    ['secret/team/used', true],
  ]);
  expect(JSON.stringify(rows)).not.toMatch(/Ann|billing/);
  // The result of a filter doesn't reveal them either.
  expect(await paths({ unowned: true }, { token: lists })).toEqual([]);
  const reads = await v.tokenWith(
    'path "secret/metadata/team/*" { capabilities = ["list", "read"] }',
  );
  const [used] = (await listed({}, { token: reads })).filter(({ path }) => path.endsWith('used'));
  expect(used).toMatchObject({ owner: 'Ann', lastReader: '', lastReadAtMs: v.clock.wallMs() });
  const nobody = await v.tokenWith('path "other/*" { capabilities = ["list"] }');
  expect(await paths({}, { token: nobody })).toEqual([]);
});

it('the inventory works on another node, after a restart and for other engines', async () => {
  const other = await v.callOther('inventory.list', { unreadForMs: 90 * DAY_MS });
  expect(other.secrets.map(({ path }) => path)).toEqual(['secret/other/old', 'secret/team/old']);
  await v.call('namespace.mount', { path: 'plain', type: 'kv1' });
  await v.call('kv1.put', { mount: 'plain', path: 'db', data: json({}) });
  expect(await listed({ below: 'plain' })).toMatchObject([{ path: 'plain/db' }]);
  await v.call('namespace.unmount', { path: 'plain' });
});

it("the inventory shows a folder's own secrets and folders in pages, to anybody who may see something in them", async () => {
  await put('team/sub/one');
  await put('team/sub/two');
  await put('team/sub');
  const folder = { below: 'secret/team/', order: 'path', direct: true };
  const all = ['new', 'old', 'sub', 'sub/', 'used'].map((name) => `secret/team/${name}`);
  expect(await paths(folder)).toEqual(all);
  const paged: string[] = [];
  for (let after = ''; ; ) {
    const page = await v.call('inventory.list', { ...folder, after, limit: 1 });
    paged.push(...page.secrets.map(({ path }) => path));
    after = (page.next ?? '') as string;
    if (after === '') break;
  }
  expect(paged).toEqual(all);
  expect(await paths({ ...folder, onlyFolders: true })).toEqual(['secret/team/sub/']);
  const lists = await v.tokenWith('path "secret/metadata/team/" { capabilities = ["list"] }');
  expect(await paths(folder, { token: lists })).toEqual(all);
  expect(await paths({ ...folder, below: 'secret/' }, { token: lists })).toEqual(['secret/team/']);
  const deep = await v.tokenWith('path "secret/metadata/team/sub/*" { capabilities = ["list"] }');
  expect(await paths(folder, { token: deep })).toEqual(['secret/team/sub/']);
  expect(await v.codeOf('inventory.list', { ...folder, unowned: true })).toBe('request.invalid');
  for (const path of ['team/sub/one', 'team/sub/two', 'team/sub'])
    await v.call('kv.deleteMetadata', { mount: 'secret', path });
});

it('the inventory sorts by the latest change and read, and names who changed a secret', async () => {
  const below = 'secret/team/';
  const newest = await listed({ below, order: 'newest' });
  expect(newest[0]).toMatchObject({ path: 'secret/team/new', changedBy: 'root' });
  expect((await paths({ below, order: 'read' }))[0]).toBe('secret/team/used');
  expect((await paths({ below, order: 'unread' })).at(-1)).toBe('secret/team/used');
});

it('the inventory leaves out deleted secrets, and shows what expires next', async () => {
  await put('end/gone');
  await v.call('kv.delete', { mount: 'secret', path: 'end/gone' });
  expect(await paths({ below: 'secret/end' })).toEqual([]);
  expect(await paths({ below: 'secret/end', deleted: true })).toEqual(['secret/end/gone']);
  await own('end/soon', 'Ann', { deleteVersionAfterMs: 20 * DAY_MS });
  await own('end/later', 'Ann', { deleteVersionAfterMs: 25 * DAY_MS });
  await put('end/soon');
  await put('end/later');
  expect(await paths({ below: 'secret/end', endsWithinMs: 30 * DAY_MS, order: 'end' })).toEqual([
    'secret/end/soon',
    'secret/end/later',
  ]);
  expect(await paths({ below: 'secret/end', endsWithinMs: 22 * DAY_MS })).toEqual([
    'secret/end/soon',
  ]);
});

it('long-lived items that expire soon and that nobody renews cause one warning for each threshold', async () => {
  await v.call('namespace.enableAuth', { path: 'apps', type: 'approle' });
  await v.call('approle.putRole', { mount: 'apps', role: 'ci' });
  const made = await v.call('approle.createSecretId', {
    mount: 'apps',
    role: 'ci',
    ttlMs: 60 * DAY_MS,
  });
  await v.call('token.create', { ttlMs: 10 * DAY_MS, displayName: 'backup', renewable: false });
  await v.call('token.create', { ttlMs: 10 * DAY_MS, periodMs: 10 * DAY_MS, displayName: 'lives' });
  const kindsNow = async () => {
    const { endings } = await lookAhead();
    return endings.map(({ kind, within }) => `${kind} ${within}`);
  };
  expect(await kindsNow()).toEqual([]);
  v.clock.advance(8.5 * DAY_MS);
  expect(await kindsNow()).toEqual(['token 2d']);
  v.clock.advance(40 * DAY_MS);
  const { endings } = await lookAhead();
  expect(endings).toMatchObject([
    { kind: 'secret-id', path: 'auth/apps/role/ci/secret-id', within: '14d', namespace: '' },
  ]);
  expect(JSON.stringify(endings)).not.toContain(made.secretId);
  const { inventory } = v.other.features;
  expect(await inventory.unsent('ops', endings)).toHaveLength(1);
  await inventory.noteSent('ops', endings, endings, signal);
  expect(await v.inventory.unsent('ops', endings)).toEqual([]);
  const shown = await v.callOther('inventory.listEnding');
  expect(shown.endings).toMatchObject([{ kind: 'secret-id' }]);
  const token = await v.tokenWith('path "secret/*" { capabilities = ["read", "list"] }');
  expect((await v.call('inventory.listEnding', {}, { token })).endings ?? []).toEqual([]);
  v.clock.advance(10.5 * DAY_MS);
  const last = await lookAhead();
  expect(await inventory.unsent('ops', last.endings)).toMatchObject([{ within: '2d' }]);
});

it('warnings that an earlier release has sent are not repeated, and each is stored as a short mark', async () => {
  await using own = await startVault();
  await lookAhead(own);
  for (const path of ['a', 'b']) {
    const stored = { mount: 'secret', path, deleteVersionAfterMs: 60 * DAY_MS };
    await own.call('kv.putMetadata', stored);
    await own.call('kv.put', { mount: 'secret', path, data: json({}) });
  }
  own.clock.advance(50 * DAY_MS);
  const { endings } = await lookAhead(own);
  expect(endings).toHaveLength(2);
  const [first] = endings;
  if (first === undefined) throw new Error('There are two');
  const id = [first.within, first.endsAtMs, first.kind, '', first.path, first.name].join('\n');
  const barrier = own.barrier();
  if (barrier === undefined) throw new Error('It is open');
  const area = { namespace: ROOT_NAMESPACE, mount: SYSTEM_MOUNT, kind: 72 };
  const write = async (work: (tx: ReturnType<typeof openStorageTransaction>) => void) => {
    using tx = openStorageTransaction({ view: own.store.view(), barrier });
    work(tx);
    await own.backend.commit(tx.toTransaction(), signal);
  };
  await write((tx) => tx.put(area, ['told', 'ops'], encodeRecord([id])));
  const { inventory } = own;
  const untold = await inventory.unsent('ops', endings);
  expect(untold.map(({ path }) => path)).toEqual(['secret/b']);
  await inventory.noteSent('ops', untold, endings, signal);
  expect(await inventory.unsent('ops', endings)).toEqual([]);
  own.clock.advance(20 * DAY_MS);
  await inventory.noteSent('ops', [], [], signal);
  using view = openStorageView({ view: own.store.view(), barrier });
  expect(view.get(area, ['told', 'ops'])).toBeUndefined();
  expect(view.get(area, ['told-of', 'ops'])?.length).toBeLessThan(24);
});

it('the inventory counts secrets by their age, and how many of them people can read', async () => {
  await using fresh = await startVault();
  for (const path of ['a/1', 'a/2', 'b/1', 'b/2'])
    await fresh.call('kv.put', { mount: 'secret', path, data: json({}) });
  await fresh.call('policy.put', {
    name: 'half',
    policy: 'path "secret/data/a/*" { capabilities = ["read"] }',
  });
  await fresh.call('identity.putEntity', { name: 'ana', policies: { items: ['half'] } });
  fresh.clock.advance(40 * DAY_MS);
  await fresh.call('kv.put', { mount: 'secret', path: 'a/1', data: json({}) });
  const { ages, reach } = await lookAhead(fresh);
  expect(Object.fromEntries(ages)).toEqual({ '30d': 1, '90d': 3 });
  // The first root token, and Ana's.
  expect(Object.fromEntries(reach)).toEqual({ 2: 1, 4: 1 });
});

it('the inventory writes nothing if it finds nothing new', async () => {
  await lookAhead();
  const before = v.proposals.length;
  await lookAhead();
  await listed();
  expect(v.proposals.length).toBe(before);
});
