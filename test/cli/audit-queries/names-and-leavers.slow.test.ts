import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type CliSession, startCliSession } from '../../harness/cli-session.ts';
import { hasPostgres, startPostgres } from '../../harness/servers/postgres.ts';

const AUDITOR = `path "sys/audit/search" { capabilities = ["read", "sudo"] }
  path "sys/cluster/status" { capabilities = ["read"] }`;
const READ = ['shop/prod/db', 'shop/prod/mail', 'shop/gone', 'shopping/cart', 'bank/wire'];

const home = mkdtempSync(join(tmpdir(), 'strongroom-leavers-'));
let s: CliSession;
/** The variables of an auditor who may list only `secret/shop/`. */
let auditor: Record<string, string>;

beforeAll(async () => {
  s = await startCliSession(home);
  const data = { password: 'first' };
  for (const path of [...READ, 'shop/unread']) await s.http(`POST secret/data/${path}`, { data });
  for (const path of ['shop/prod/db', 'shop/unread', 'bank/wire'])
    await s.http(`POST secret/rotation/${path}`, { rotation_period: '24h' });
  await s.http('POST sys/namespaces/team');
  await s.http('POST team/sys/mounts/old/plain', { type: 'kv', options: { version: '1' } });
  await s.http('POST team/old/plain/app/key', data);
  const anna = await s.login('anna', 'path "*" { capabilities = ["read", "list"] }');
  for (const path of [...READ, 'shop/prod/db'])
    await s.http(`GET secret/data/${path}`, undefined, anna);
  await s.http('GET team/old/plain/app/key', undefined, anna);
  await s.http('GET secret/metadata/shop/prod/?list=true', undefined, anna);
  await s.http('GET secret/metadata/shop/unread', undefined, anna);
  await s.http('DELETE secret/metadata/shop/gone');
  const rights = `${AUDITOR}
    path "sys/leavers/*" { capabilities = ["read"] }
    path "secret/metadata/shop/*" { capabilities = ["list"] }`;
  auditor = { STRONGROOM_TOKEN: await s.login('audra', rights) };
}, 120_000);
afterAll(async () => {
  await s?.[Symbol.asyncDispose]();
  rmSync(home, { recursive: true });
});

it("a tenant's auditor searches with a policy of the tenant alone", async () => {
  const policy = 'path "sys/audit/search" { capabilities = ["read", "sudo"] }';
  await s.http('POST team/sys/policies/acl/auditor', { policy });
  const created = await s.run('token create --namespace team --policy auditor --field token');
  const variables = { STRONGROOM_TOKEN: created.out.trim() };
  const { out } = await s.run('audit search --namespace team --only reads', variables);
  expect(out).toMatch(/ kv1\.get +team\/old\/plain\/#/);
  expect(out).not.toMatch(/anna|secret\//);
});

/** The column "Path" of Anna's reads, sorted and with each hash as "#". */
async function paths(path: string, variables = {}): Promise<readonly string[]> {
  const line = `audit search ${path} --who anna --only reads`.replace('  ', ' ');
  const { out, err } = await s.run(line, variables);
  expect(err).toBe('');
  const found = [...out.matchAll(/ kv1?\.get +(\S+)/g)].map(([, name = '']) => name);
  return [...new Set(found.map((name) => name.replace(/#\w+/, '#')))].sort((a, b) =>
    a < b ? -1 : 1,
  );
}

describe('audit search', { timeout: 120_000 }, () => {
  it('finds the writes and reads of a value, also if it was stored with a line break', async () => {
    await s.http('POST cubbyhole/leak', { key: 'leaked\n', other: 'x' });
    await s.http('GET cubbyhole/leak');
    const { out } = await s.run('audit search --value env:LEAK', { LEAK: 'leaked' });
    expect(out.match(/(?<= )[a-z]+\.[a-z]+(?= )/g)?.sort()).toEqual([
      'cubbyhole.get',
      'cubbyhole.put',
    ]);
  });

  it('shows the names of the secrets that exist, while the log has only hashes', async () => {
    expect(await paths('')).toEqual([
      'secret/bank/wire',
      'secret/data/#',
      'secret/shop/prod/db',
      'secret/shop/prod/mail',
      'secret/shopping/cart',
      'team/old/plain/app/key',
    ]);
    expect((await s.run('audit search --operation kv.list')).out).toMatch(/ secret\/shop\/prod/);
    const files = readdirSync(home, { recursive: true, encoding: 'utf8' });
    const log = readFileSync(join(home, files.find((f) => f.endsWith('audit.log')) ?? ''), 'utf8');
    expect(log).toContain('"operation":"audit.search"');
    expect(log).not.toMatch(/shop|bank|app\/key/);
  });

  it('finds a folder at any depth, however it is typed', async () => {
    for (const folder of ['secret/shop', 'secret/shop/', '/secret/data/shop/prod/'])
      expect(await paths(folder)).toEqual(['secret/shop/prod/db', 'secret/shop/prod/mail']);
    for (const folder of ['team', 'team/old/plain/app/'])
      expect(await paths(folder)).toEqual(['team/old/plain/app/key']);
    expect(await paths('secret/')).toHaveLength(5);
    expect(await paths('secret/shop/gone')).toEqual(['secret/shop/gone']);
    expect(await paths('secret//../x')).toEqual([]);
  });

  it('neither names nor finds by their folder the secrets that the caller may not list', async () => {
    expect(await paths('', auditor)).toEqual([
      'secret/data/#',
      'secret/shop/prod/db',
      'secret/shop/prod/mail',
      'team/old/plain/#',
    ]);
    expect(await paths('secret/bank/', auditor)).toEqual([]);
    const { out } = await s.run('audit search --who anna --format json', auditor);
    expect(out).not.toMatch(/bank|shopping|app\/key/);
  });
});

describe('names in audit search', { timeout: 120_000 }, () => {
  const control = 'control_group = { factor "f" { identity { group_names = ["leads"] } } }';
  const all = 'path "secret/metadata/*" { capabilities = ["list"] }';
  it.each([
    ['may read but not list', 'path "secret/*" { capabilities = ["read"] }'],
    ['may list only the top', 'path "secret/metadata/" { capabilities = ["list"] }'],
    ['is denied the folder', `${all}\npath "secret/metadata/bank/*" { capabilities = ["deny"] }`],
    [
      'has a filtered list',
      'path "secret/metadata/*" {\ncapabilities = ["list"]\nlist_scan_response_keys_filter_path = "granted/{{ .key }}"\n}',
    ],
    ['needs approval to list', `path "secret/*" {\ncapabilities = ["list"]\n${control}\n}`],
  ])('stay hidden from a caller who %s', async (_, rule) => {
    const token = await s.login('limited', `${AUDITOR}\n${rule}`);
    const search = async (query: string) =>
      JSON.stringify(
        (await s.http(`GET sys/audit/search?who=anna&${query}`, undefined, token)).data,
      );
    for (const query of ['everywhere=true', 'only=secrets', 'path=secret&below=true']) {
      const found = await search(query);
      expect(found).toContain('kv.get');
      expect(found).not.toContain('wire');
    }
    expect(await search('path=secret/bank/&below=true')).not.toContain('kv.get');
  });
});

describe('leaver', { timeout: 120_000 }, () => {
  const version = async (path: string) =>
    (await s.http(`GET secret/metadata/${path}`)).data['current_version'];

  it('lists each secret whose value the person read once, and rotates nothing', async () => {
    const { status, out } = await s.run('leaver anna');
    expect(status).toBe(0);
    expect(out.match(/^secret\/shop\/prod\/db .*/gm)).toEqual([
      expect.stringMatching(/Z +can be rotated$/),
    ]);
    expect(out).toMatch(/^secret\/shop\/prod\/mail .* change by hand$/m);
    expect(out).toMatch(/^team\/old\/plain\/app\/key .* change by hand$/m);
    expect(out).toMatch(/^secret\/#\w+ .* change by hand$/m);
    expect(out).toContain('Add --yes --rotate');
    expect(out).not.toMatch(/unread|not listed/);
    expect(await version('shop/prod/db')).toBe(1);
    expect((await s.run('leaver anna --since 2100-01-01')).out).toContain(
      'The audit log has no secret that anna read since 2100-01-01',
    );
  });

  it('says what the caller could not see', async () => {
    const { out } = await s.run('leaver anna', auditor);
    expect(out).not.toContain('bank');
    expect(out).toMatch(/^secret\/shop\/prod\/db .* rotation unknown$/m);
    const token = await s.login('hr', 'path "sys/leavers/*" { capabilities = ["read"] }');
    const blind = await s.run('leaver anna', { STRONGROOM_TOKEN: token });
    expect(blind.status).toBe(0);
    expect(blind.out).toContain('the audit log was not searched: that needs "read" and "sudo"');
    expect(blind.out).not.toContain('has no secret');
  });

  it('changes nothing after a wrong date, or while the person could read the new values', async () => {
    expect((await s.run('leaver anna --yes --since 2026-13-45')).err).toContain('Invalid date');
    expect((await s.run('leaver anna --rotate')).err).toContain('add --yes to offboard them first');
    expect(await version('shop/prod/db')).toBe(1);
  });

  it('rotates what has a rotation, and leaves the rest to do by hand', async () => {
    const { status, out } = await s.run('leaver anna --yes --rotate');
    expect(out).toContain('anna was locked out');
    expect(out).toMatch(/^secret\/shop\/prod\/db .* rotated$/m);
    expect(out).toMatch(/^secret\/shop\/prod\/mail .* change by hand$/m);
    expect(status).toBe(3);
    const all = ['shop/prod/db', 'bank/wire', 'shop/prod/mail', 'shop/unread'];
    expect(await Promise.all(all.map(version))).toEqual([2, 2, 1, 1]);
  });

  it('reports a rotation that was refused', async () => {
    const { status, out } = await s.run('leaver anna --rotate', auditor);
    expect(out).toMatch(/^secret\/shop\/prod\/db .* rotation failed: .*denied/im);
    expect(status).toBe(3);
  });

  it('finds what was read by a command, in a batch, or as a copy', async () => {
    const token = await s.login(
      'cleo',
      'path "*" { capabilities = ["read", "list", "create", "update"] }',
    );
    await s.run('kv get old/plain/app/key --namespace team', { STRONGROOM_TOKEN: token });
    await s.run('kv copy secret/shopping/ secret/mine/', { STRONGROOM_TOKEN: token });
    await s.http('POST sys/batch-read', { paths: ['secret/data/shop/prod/mail'] }, token);
    const { out } = await s.run('leaver cleo');
    expect(out.match(/^\S+(?= .*change by hand$)/gm)).toEqual([
      'secret/shop/prod/mail',
      'secret/shopping/cart',
      'team/old/plain/app/key',
    ]);
  });

  it.runIf(hasPostgres)('makes the password of a static role useless', async () => {
    await using db = await startPostgres();
    await db.query("CREATE ROLE app LOGIN PASSWORD 'first'");
    await s.http('POST sys/mounts/database', { type: 'database' });
    await s.http('POST database/config/shop', {
      plugin_name: 'postgresql-database-plugin',
      connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${db.port}/postgres`,
      username: db.username,
      password: db.password,
      allowed_roles: '*',
    });
    const role = { db_name: 'shop', username: 'app', rotation_period: '24h' };
    await s.http('POST database/static-roles/app', role);
    const dora = await s.login('dora', 'path "database/*" { capabilities = ["read"] }');
    const { data } = await s.http('GET database/static-creds/app', undefined, dora);
    const login = { username: 'app', password: String(data['password']) };
    expect(await db.queryAs(login, 'SELECT 1')).toHaveLength(1);
    const { status, out } = await s.run('leaver dora --yes --rotate');
    expect(out).toMatch(/^database\/static-creds\/app .* rotated$/m);
    expect(status).toBe(0);
    await expect(db.queryAs(login, 'SELECT 1')).rejects.toThrow('password authentication failed');
  });

  it('exits with 0 if everything was rotated, also what a merged entity read', async () => {
    const ben = await s.login('ben', 'path "secret/*" { capabilities = ["read"] }');
    await s.http('GET secret/data/shop/unread', undefined, ben);
    const from = (await s.http('GET auth/token/lookup-self', undefined, ben)).data['entity_id'];
    const to = (await s.http('POST identity/entity', { name: 'benjamin' })).data['id'];
    await s.http('POST identity/entity/merge', { from_entity_ids: [from], to_entity_id: to });
    const { status, out } = await s.run('leaver benjamin --yes --rotate --format json');
    expect(JSON.parse(out)).toMatchObject({
      entityName: 'benjamin',
      secretsRead: [{ mount: 'secret', path: 'shop/unread', state: 'rotated' }],
      gaps: [],
    });
    expect(status).toBe(0);
  });
});
