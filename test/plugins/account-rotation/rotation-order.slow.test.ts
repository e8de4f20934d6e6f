import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { Networks } from '../../../src/lib/index.ts';
import {
  databaseEngine,
  directoryEngine,
  rotationOrder,
} from '../../../src/plugins/engines/index.ts';
import { type HttpVault, startHttpVault } from '../../api/http/http-vault.ts';
import { type Directory, hasDirectory, startDirectory } from '../../harness/directory.ts';
import { hasRedis, type Redis, startRedis } from '../../harness/servers/redis.ts';

const MINUTE_MS = 60_000;
/** The links of a chain: secrets in two mounts, a database account and a directory account. */
const chain = {
  ca: 'secret/rotation/ca',
  server: 'other/rotation/team/server',
  cache: 'database/static-roles/cache',
  mail: 'ldap/static-role/mail',
  client: 'secret/rotation/client',
} as const;
type Link = keyof typeof chain;
const links = Object.keys(chain) as Link[];

let http: HttpVault;
let redis: Redis;
let ldap: Directory;
/** Secrets whose hook refuses the change. */
const refused = new Set<string>();
const site = createServer((request, answer) => {
  const pieces: Buffer[] = [];
  request.on('data', (piece: Buffer) => pieces.push(piece));
  request.on('end', () => {
    const { secret } = JSON.parse(Buffer.concat(pieces).toString()) as { secret: string };
    answer.writeHead(refused.has(secret) ? 422 : 200).end();
  });
});

const write = async (path: string, body: object = {}, headers = {}) => {
  const { status, json } = await http.ask(`POST /v1/${path}`, body, headers);
  return status < 300 ? 'ok' : String(json.errors[0]);
};
/** Prepares the state of a test. */
const prepare = async (path: string, body: object) => {
  const said = await write(path, body);
  if (said !== 'ok') throw new Error(`${path}: ${said}`);
};
const read = async (path: string, headers = {}) =>
  (await http.ask(`GET /v1/${path}`, undefined, headers)).json.data as Record<string, unknown>;
/** The state of a rotation. Secrets have a path of their own for it. */
const stateOf = (link: Link) => read(chain[link].replace('/rotation/', '/rotate/'));
const changedAt = async (link: Link) => {
  const { last_rotation_time, last_vault_rotation } = await stateOf(link);
  const shown = (last_rotation_time ?? last_vault_rotation) as string | undefined;
  return shown === undefined ? 0 : Date.parse(shown);
};
const run = (link: Link) =>
  write(
    chain[link].replace(/\/(?:rotation|static-roles?)\//, (part) =>
      part === '/rotation/' ? '/rotate/' : '/rotate-role/',
    ),
  );
/** Advances the clock, so that the worker continues. */
const until = (isSo: () => Promise<boolean>) =>
  expect
    .poll(
      async () => {
        http.vault.clock.advance(1_000);
        return await isSo();
      },
      { interval: 10 },
    )
    .toBe(true);
const follow = (after: readonly Link[]) => ({
  after: after.map((one) => chain[one].replace('/rotation/', '/')),
});

beforeAll(async () => {
  if (!hasRedis || !hasDirectory) return;
  site.listen(0, '127.0.0.1');
  await once(site, 'listening');
  const order = rotationOrder();
  [redis, ldap, http] = await Promise.all([
    startRedis(),
    startDirectory(),
    startHttpVault([databaseEngine({ order }), directoryEngine({ order })], undefined, {
      kv: { order },
      allowAddresses: new Networks(['127.0.0.1']),
    }),
  ]);
  http.vault.clock.nowMs = Date.now();
  await ldap.admin.add(ldap.manager, {
    objectClass: ['organizationalRole', 'simpleSecurityObject'],
    cn: 'vault',
    userPassword: 'known',
  });
  for (const cn of ['mail', 'leaky'])
    await ldap.admin.add(`cn=${cn},${ldap.base}`, {
      objectClass: 'inetOrgPerson',
      cn,
      sn: cn,
      userPassword: 'first',
    });
  for (const name of ['app', 'leaky'])
    await redis.send('ACL', 'SETUSER', name, 'on', '>first', '~*', '+ping');
  for (const [path, type] of [
    ['other', 'kv-v2'],
    ['database', 'database'],
    ['ldap', 'ldap'],
  ])
    await prepare(`sys/mounts/${path}`, { type });
  await write('database/config/cache', {
    plugin_name: 'redis-database-plugin',
    host: `127.0.0.1:${redis.port}`,
    username: redis.username,
    password: redis.password,
    allowed_roles: '*',
  });
  await write('ldap/config', {
    url: ldap.secureUrl,
    certificate: ldap.ca,
    binddn: ldap.manager,
    bindpass: 'known',
    userdn: ldap.base,
  });
  http.vault.vault.start();
});
afterAll(async () => {
  site.close();
  await http?.[Symbol.asyncDispose]();
  await redis?.[Symbol.asyncDispose]();
  await ldap?.[Symbol.asyncDispose]();
});

it.runIf(hasRedis && hasDirectory)(
  'a leaked password counts as replaced once its server rejects it',
  async () => {
    const hour = { rotation_period: '24h' };
    await write('database/static-roles/leaky', { db_name: 'cache', username: 'leaky', ...hour });
    await write('ldap/static-role/leaky', { username: 'leaky', ...hour });
    const logins = ['database/static-creds/leaky', 'ldap/static-cred/leaky'];
    const open = async () => {
      const { leaks } = await http.vault.call('leak.list', { open: true });
      const all = leaks;
      // Passwords have no version numbers.
      for (const { version } of all) expect(version).toBe(0);
      return all.map(({ path }) => path).sort();
    };
    for (const path of logins) expect(await write(`sys/leaks/found/${path}`)).toBe('ok');
    expect(await open()).toEqual(logins);
    await write('database/rotate-role/leaky');
    await write('ldap/rotate-role/leaky');
    // Redis accepts both passwords for ten minutes.
    await until(async () => (await open()).length === 1);
    expect(await open()).toEqual([logins[0]]);
    http.vault.clock.advance(10 * MINUTE_MS);
    await until(async () => (await open()).length === 0);
  },
);

describe.runIf(hasRedis && hasDirectory)('rotations of several mounts', () => {
  const settings: Readonly<Record<Link, object>> = {
    ca: {},
    server: {},
    cache: { db_name: 'cache', username: 'app' },
    mail: { username: 'mail' },
    client: {},
  };
  beforeEach(async () => {
    refused.clear();
    const { port } = site.address() as AddressInfo;
    for (const [at, link] of links.entries()) {
      const path = chain[link];
      const isSecret = path.includes('/rotation/');
      if (isSecret) await write(path.replace('rotation', 'data'), { data: { password: 'first' } });
      const hook = isSecret ? { hook_url: `http://127.0.0.1:${port}`, grace: '10s' } : {};
      await prepare(path, { ...settings[link], ...hook, ...follow(links.slice(at - 1, at)) });
    }
  });

  it('run in order, and show their predecessors', async () => {
    expect((await read(chain.server))['after']).toEqual(['secret/ca']);
    expect((await read(chain.cache))['after']).toEqual(['other/team/server']);
    expect((await read(chain.client))['after']).toEqual(['ldap/static-role/mail']);
    const before = Math.max(...(await Promise.all(links.map(changedAt))));
    http.vault.clock.advance(MINUTE_MS);
    expect(await run('ca')).toBe('ok');
    await until(async () => (await changedAt('client')) > before);
    const times = await Promise.all(links.map(changedAt));
    expect(times).toEqual([...times].sort((a, b) => a - b));
    expect(times[0]).toBeGreaterThan(before);
    for (const link of links) expect(await stateOf(link)).toMatchObject({ phase: 'resting' });
  });

  it('stop at the first failure, and later ones report what they wait for, why, and the remedy', async () => {
    refused.add('other/team/server');
    expect(await run('ca')).toBe('ok');
    await until(async () => (await stateOf('server'))['phase'] === 'failed');
    for (const link of ['cache', 'mail', 'client'] as const) {
      const shown = await stateOf(link);
      expect([link, shown]).toEqual([
        link,
        expect.objectContaining({
          phase: 'waiting',
          waits_for: 'other/team/server',
          why: expect.stringContaining('it responded with 422'),
          remedy: expect.stringContaining('Fix the preceding rotation'),
        }),
      ]);
      expect(await run(link)).toContain('a preceding rotation has not finished: ');
    }
    // The inventory explains why a login is so old.
    const { secrets } = await http.vault.call('inventory.list', { below: 'ldap/static-cred/mail' });
    expect(secrets).toMatchObject([
      {
        whyUnchanged: expect.stringMatching(
          /^waits for other\/team\/server: .*it responded with 422/,
        ),
      },
    ]);
    const before = await changedAt('client');
    refused.clear();
    await until(async () => (await changedAt('client')) > before);
  });

  it('wait until all consumers have a password that was on trial', async () => {
    await write(chain.cache, { canary_consumers: ['test-*'], canary: '10m' });
    const before = await changedAt('mail');
    await run('ca');
    await until(async () => (await stateOf('cache'))['phase'] === 'trying');
    http.vault.clock.advance(5 * MINUTE_MS);
    expect(await stateOf('mail')).toMatchObject({
      phase: 'waiting',
      waits_for: 'database/static-roles/cache',
      remedy: expect.stringContaining('rotation back'),
    });
    expect(await changedAt('mail')).toBe(before);
    await until(async () => (await changedAt('client')) > before);
    await write(chain.cache, { canary_consumers: [], canary: 0 });
  });

  it('cannot form a cycle, even across mounts', async () => {
    const why = 'the first entry of "after" comes after this one';
    expect(await write(chain.ca, follow(['client']))).toContain(why);
    expect(await write(chain.cache, follow(['mail']))).toContain(why);
    expect(await write(chain.mail, { after: ['ldap/static-role/MAIL'] })).toContain(why);
    for (const none of ['database/static-roles/none', 'database/roles/cache', 'nowhere/x', 'none'])
      expect(await write(chain.ca, { after: [none] })).toContain('has no rotation');
  });

  it('can be named only by callers who may see their state, and only within their namespace', async () => {
    const rules = (more: string) =>
      `path "secret/*" { capabilities = ["create", "read", "update"] }\n${more}`;
    const headers = async (more = '') => ({
      'x-vault-token': await http.vault.tokenWith(rules(more)),
    });
    const stranger = await headers();
    const role = (name: string) => ({ after: [`database/static-roles/${name}`] });
    const whyNot = await write(chain.ca, role('cache'), stranger);
    expect(whyNot).toContain('no rotation that this token may see');
    expect(await write(chain.ca, role('none'), stranger)).toBe(whyNot);
    const both = 'path "+/static-role*" { capabilities = ["update", "read"] }';
    const elsewhere = { 'x-vault-token': await http.vault.tokenWith(both) };
    const denied = await write(chain.mail, follow(['ca']), elsewhere);
    expect(denied).toContain('permission denied');
    expect(await write(chain.mail, { after: ['secret/none'] }, elsewhere)).toBe(denied);
    // Callers only see the reason for a wait if they may read the secret that it waits for.
    refused.add('other/team/server');
    await run('ca');
    await until(async () => (await stateOf('server'))['phase'] === 'failed');
    const shown = await read('secret/rotate/client', stranger);
    expect(shown).toMatchObject({ phase: 'waiting', why: expect.stringContaining('may not read') });
    expect(JSON.stringify(shown)).not.toMatch(/team\/server|422/);
    await write('sys/namespaces/inside');
    await write('sys/mounts/inner', { type: 'kv-v2' }, { 'x-vault-namespace': 'inside' });
    const inside = { 'x-vault-namespace': 'inside' };
    await write('inner/data/db', { data: { password: 'x' } }, inside);
    expect(await write('inner/rotation/db', {}, inside)).toBe('ok');
    for (const name of ['inside/inner/db', 'inner/db'])
      expect(await write(chain.ca, { after: [name] })).toContain('has no rotation');
    expect(await write('inner/rotation/db', { after: ['secret/ca'] }, inside)).toContain(
      'has no rotation',
    );
  });

  it('keep their order wherever their mounts and secrets are moved', async () => {
    expect(await write('sys/remount', { from: 'database', to: 'team/logins' })).toBe('ok');
    expect((await read(chain.mail))['after']).toEqual(['team/logins/static-roles/cache']);
    expect(await write('secret/move/ca', { to: 'other/moved' })).toBe('ok');
    expect((await read(chain.server))['after']).toEqual(['moved']);
    refused.add('other/moved');
    const before = await changedAt('client');
    expect(await write('other/rotate/moved')).toContain('422');
    expect(await stateOf('client')).toMatchObject({ waits_for: 'other/moved' });
    expect((await read('team/logins/static-roles/cache'))['waits_for']).toBe('other/moved');
    refused.clear();
    expect(await write('other/rotate/moved')).toBe('ok');
    await until(async () => (await changedAt('client')) > before);
    // The value that was read can be written back, and means the same.
    expect(await write(chain.mail, { after: ['team/logins/static-roles/cache'] })).toBe('ok');
    expect(await write('sys/remount', { from: 'team/logins', to: 'database' })).toBe('ok');
    expect(await write('other/move/moved', { to: 'secret/ca' })).toBe('ok');
    expect((await read(chain.server))['after']).toEqual(['secret/ca']);
  });

  it('do not wait for a deleted predecessor, report it, and follow it again once it is back', async () => {
    const gone = { mount: 'database', name: 'cache' };
    expect((await http.vault.call('database.deleteStaticRole', gone)).warnings).toEqual([
      expect.stringMatching(/wait for it: ldap\/static-role\/mail; .* rotate only on request/),
      expect.stringContaining('The previous password'),
    ]);
    const shown = await stateOf('mail');
    expect(shown).toMatchObject({
      phase: 'resting',
      why: 'All rotations in "after" were deleted: it now rotates only on request',
      remedy: expect.stringContaining('Set "after" again'),
    });
    expect((await read(chain.mail))['after']).toEqual(['database/static-roles/cache']);
    expect(await run('mail')).toBe('ok');
    const before = await changedAt('client');
    await until(async () => (await changedAt('client')) > before);
    expect(await write(chain.cache, { ...settings.cache, ...follow(['server']) })).toBe('ok');
    expect(await stateOf('mail')).not.toHaveProperty('why');
    const last = await changedAt('client');
    await run('ca');
    await until(async () => (await changedAt('client')) > last);
    // A new mount with the same name isn't the same mount.
    expect((await http.ask('DELETE /v1/sys/mounts/other')).status).toBeLessThan(300);
    expect(await write('sys/mounts/other', { type: 'kv-v2' })).toBe('ok');
    expect((await stateOf('cache'))['why']).toContain('were deleted');
    expect((await read(chain.cache))['after']).toEqual(['other/team/server']);
  });
});
