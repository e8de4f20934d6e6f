import { afterAll, beforeAll, expect, test } from 'vitest';
import { kv1Engine } from '../../../../../src/plugins/engines/index.ts';
import { json, startVault, type VaultFixture } from '../../../../harness/vault.ts';
import { temporaryFolder } from '../../../audit-sinks/chain-fixture.ts';
import { rule, secretsOf } from '../environments/shop.ts';
import { auditHash, auditTrail } from './audit-trail.ts';

let v: VaultFixture;
beforeAll(async () => {
  v = await startVault({ plugins: [kv1Engine()] });
  await v.call('namespace.mount', { path: 'one', type: 'kv1' });
});
afterAll(() => v[Symbol.asyncDispose]());

const { at, put, planned } = secretsOf(() => v);
const folder = temporaryFolder();
const DENIED = 'auth.permission-denied';
const rotate = (path: string) =>
  v.call('kv.putRotation', { ...at(path), rotationPeriodMs: 86_400_000 });
/** A caller who may do everything, except where these rules apply. */
const except = async (...rules: readonly string[]) => ({
  token: await v.tokenWith(rule('*', 'create read update delete list') + rules.join('')),
});

let trails = 0;
async function trailOf(work: () => Promise<unknown>) {
  v.audit.length = 0;
  await work();
  return await auditTrail(folder.path(`${++trails}.log`), v.audit);
}

test('the source of a promotion or a move counts as read by a leaver, and that of a preview does not', async () => {
  const readBy = async (work: () => Promise<unknown>) => {
    const search = await trailOf(work);
    return (await search('', 'secrets')).flatMap(({ secretsRead }) => secretsRead ?? []);
  };
  await put('prod/db', { password: 'a' });
  const source = [{ engine: 'kv', namespace: '', mount: 'secret', path: auditHash('prod/db') }];
  const request = await planned('prod/', 'leo/');
  expect(await readBy(() => planned('prod/', 'leo/'))).toEqual([]);
  expect(await readBy(() => v.call('kv.promote', request))).toEqual(source);
  const move = { ...at('prod/db'), to: 'secret/leo/moved' };
  expect(await readBy(() => v.call('kv.move', move))).toEqual(source);
});

test('audit search finds the secrets that do not fit into one record, and shows their request once', async () => {
  for (let n = 100; n < 600; n++) await put(`large/${n}`, { n });
  const paths = ['secret/large/', 'secret/absent/'];
  const search = await trailOf(() => v.call('kv.diff', { paths }));
  expect(v.audit.map(({ type }) => type)).toEqual(['request', 'touched', 'response']);
  for (const path of ['secret/large/100', 'secret/large/599', ''])
    expect(await search(path)).toMatchObject([{ operation: 'kv.diff' }]);
});

test('an existing target that a copy skips is not recorded as changed', async () => {
  await put('skipped/db', { a: 1 });
  await v.call('kv1.put', { mount: 'one', path: 'skipped/db', data: json({}) });
  const search = await trailOf(() => v.call('kv.copy', { ...at('skipped/'), to: 'one/skipped/' }));
  expect(await search('one/skipped/db', 'changes')).toEqual([]);
});

test('a copy does not confirm a guess about a target that the caller may not read', async () => {
  // The clock stands still, so all three have the same metadata.
  for (const [path, pin] of Object.entries({ pin: 1, right: 1, wrong: 2 }))
    await put(path, { pin });
  const caller = await except(rule('data/pin', 'create'));
  for (const guess of ['right', 'wrong'])
    expect(await v.codeOf('kv.copy', { ...at(guess), to: 'secret/pin' }, caller)).toBe(
      'kv.already-there',
    );
});

test('a move does not reveal the field names of a denied version', async () => {
  for (const name of ['old', 'new']) await put('fields/a', { [name]: 1 });
  const caller = await except(
    rule('data/fields/*', 'create read', 'denied_parameters = { "version" = [] }'),
    rule('subkeys/fields/a*', 'deny'),
  );
  const move = (to: string) => v.codeOf('kv.move', { ...at('fields/a'), to }, caller);
  expect(await move('secret/fields/b')).toBe(DENIED);
  expect(await move('secret/fields/a2')).toBe('ok');
});

test('the list of rotations obeys a deny and a filter on the list of secrets', async () => {
  for (const path of ['hr/open', 'hr/layoffs']) {
    await put(path, { password: 'a' });
    await rotate(path);
  }
  const list = async (caller: { readonly token: string }) =>
    (await v.call('kv.listRotations', at('hr/'), caller)).items.map(({ key }) => key);
  const filter = 'list_scan_response_keys_filter_path = "{{ .path }}{{ .key }}"';
  const filtered = [rule('metadata/hr/*', 'list', filter), rule('metadata/hr/open', 'read')];
  expect(await list(await except(...filtered))).toEqual(['open']);
  await expect(list(await except(rule('metadata/hr/*', 'deny')))).rejects.toMatchObject({
    code: DENIED,
  });
  expect(await list({ token: await v.tokenWith(rule('rotation/*', 'list')) })).toHaveLength(2);
});

test('an import to KV 1 neither creates nor deletes with only the capability "update"', async () => {
  const token = await v.tokenWith('path "one/*" { capabilities = ["update"] }');
  const secret = { mount: 'one', path: 'imported' };
  const write = { ...secret, data: json({ a: 1 }) };
  expect(await v.codeOf('kv1.import', write, { token })).toBe(DENIED);
  await v.call('kv1.import', write);
  expect(await v.codeOf('kv1.import', write, { token })).toBe('ok');
  expect(await v.codeOf('kv1.import', secret, { token })).toBe(DENIED);
});

test('an imported version can be read by its number, whatever `writtenAs` the request has', async () => {
  const versions = [{ version: 1, writtenAs: 2, data: json({ a: 1 }) }];
  await v.call('kv.import', { ...at('imported'), versions });
  expect(await v.codeOf('kv.get', { ...at('imported'), version: 1 })).toBe('ok');
});

test('a secret that cannot move because of its rotation is not recorded as read or written', async () => {
  await put('late/db', { password: 'a' });
  await rotate('late/db');
  const caller = await except(rule('rotation/later/*', 'deny'));
  await v.codeOf('kv.move', { ...at('late/'), to: 'secret/later/' }, caller);
  expect(v.audit.at(-1)?.fields['touched']).toMatchObject([{ access: 'list' }]);
});

test('the refusal of an unread copy does not name the fields of the secret', async () => {
  await put('unread', { layoffs: 1 });
  const token = await v.tokenWith(`${rule('copy/unread', 'update sudo')}path "one/*" {
    capabilities = ["create"]
    allowed_parameters = { user = [] }
  }`);
  await expect(
    v.call('kv.copy', { ...at('unread'), to: 'one/unread' }, { token }),
  ).rejects.toMatchObject({ question: { because: 'parameters', fields: { refused: [] } } });
});

test('hashes of values do not cut a page of an audit search short', async () => {
  await put('wide', { list: Array.from({ length: 3_000 }, (_, n) => `value-${n}`) });
  const search = await trailOf(async () => {
    for (let n = 0; n < 10; n++) await v.call('kv.get', at('wide'));
  });
  expect(await search('secret/wide')).toHaveLength(10);
});
