import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { TestCluster } from '../../../harness/cluster.ts';
import { strongroom } from '../../../harness/command.ts';
import { freePort } from '../../../harness/free-port.ts';
import { hasPostgres, startPostgres } from '../../../harness/servers/postgres.ts';
import {
  type Entries,
  fixtureFile,
  kvEntries,
  ONLY_SHARE,
  packed,
  proto,
  realEntries,
  snapshotFiles,
} from '../../../harness/written-snapshot.ts';
import { change, type MovingIn, startMovingIn } from './moving-in.ts';

const held = JSON.parse(readFileSync(fixtureFile('credentials.json'), 'utf8'));
const PAST = '2026-01-01T00:00:00Z';

const dataAt = async ({ vault }: MovingIn, path: string) =>
  (await vault.read(`many/data/${path}`)).data;
const statusOf = async ({ vault }: MovingIn, token: string) =>
  (await vault.as(token).send('GET auth/token/lookup-self')).status;
const tokensIn = (entries: Entries) =>
  [...entries]
    .filter(([path]) => path.startsWith('sys/token/id/'))
    .map(([path, value]) => ({ ...JSON.parse(value.toString()), storedAt: path }));

async function withDatabaseAt(port: number): Promise<Entries> {
  const entries = await realEntries();
  change(entries, /\/config\/main$/, ({ connection_details: details }) => {
    details.connection_url = details.connection_url.replace(/:\d+\//, `:${port}/`);
  });
  return entries;
}

describe('secrets', () => {
  it('follow a newer snapshot, unless they were written here', async () => {
    await using to = await startMovingIn();
    const one = ['{"v":1}'];
    await to.bring(kvEntries(['same', 'changed', 'gone', 'both'].map((name) => [name, one])));
    for (const name of ['both', 'ours'])
      await to.vault.write(`many/data/${name}`, { data: { v: 'here' } });
    const two = [...one, '{"v":2}'];
    const newer = kvEntries(
      Object.entries({ same: one, changed: two, both: two, ours: one, new: one }),
    );

    expect((await to.bring(newer, '--check')).count('deleted in many/')?.removed).toBe(1);
    const { status, faults, count } = await to.bring(newer);
    expect(status).toBe(3);
    expect(faults.toSorted()).toEqual([
      expect.stringMatching(/^many\/both: .*changed here/),
      expect.stringMatching(/^many\/ours: .*was here before/),
    ]);
    expect(count('secrets in many/')).toMatchObject({ new: 1, changed: 1, same: 1, left: 2 });
    expect((await to.vault.send('GET many/data/gone')).status).toBe(404);
    expect([await dataAt(to, 'changed'), await dataAt(to, 'both')]).toEqual([
      { v: 2 },
      { v: 'here' },
    ]);

    expect((await to.bring(newer, '--overwrite')).status).toBe(0);
    expect(await dataAt(to, 'both')).toEqual({ v: 2 });
  });

  it('keep more versions and data than fit into one request, and a bad one stops no other', async () => {
    await using to = await startMovingIn();
    const versions = (count: number, size: number) =>
      Array.from({ length: count }, (_, at) => JSON.stringify({ at, pad: 'x'.repeat(size) }));
    const secrets = { long: versions(450, 0), large: versions(6, 900_000), 'a//b': ['{}'] };
    const entries = kvEntries(Object.entries(secrets));
    expect((await to.bring(entries)).faults).toEqual([expect.stringMatching(/^many\/a\/\/b: /)]);
    for (const [path, version] of [
      ['long', 1],
      ['long', 450],
      ['large', 1],
      ['large', 6],
    ] as const) {
      const { body } = await to.vault.send(`GET many/data/${path}?version=${version}`);
      expect(body).toMatchObject({ data: { data: { at: version - 1 } } });
    }
  });

  it('are left out singly if they are too large for a request', async () => {
    await using to = await startMovingIn();
    const sizes = [1, 1_500_000, 2_500_000, 4_000_000];
    const entries = kvEntries(sizes.map((size) => [`s${size}`, [`{"a":"${'x'.repeat(size)}"}`]]));
    const { faults, count } = await to.bring(entries);
    expect(faults.map((fault) => fault.replace(/:.*/, '')).sort()).toEqual(
      sizes.slice(2).map((size) => `many/s${size}`),
    );
    expect(count('secrets in many/')).toMatchObject({ new: 2, left: 2 });
    expect((await to.vault.send('GET many/data/s1500000')).status).toBe(200);
  });

  it('are all there after an import was killed and repeated, and no plain text is left', async () => {
    await using to = await startMovingIn();
    const names = Array.from({ length: 5000 }, (_, at) => `app/${at}`);
    const entries = kvEntries(names.map((name) => [name, [`{"plain-text":"${name}"}`]]));
    const { child, ended } = to.start([
      'import',
      'snapshot',
      await to.snapshot(entries),
      '--shares',
      '-',
    ]);
    await expect
      .poll(async () => (await to.vault.send('GET many/metadata/app?list=true')).status, {
        interval: 5,
        timeout: 20_000,
      })
      .toBe(200);
    child.kill('SIGKILL');
    await ended;
    expect((await to.run(['import', 'cut-over', '--yes'])).err).toContain('has not finished');

    const count = (await to.bring(entries)).count('secrets in many/');
    expect(count?.same).toBeGreaterThan(0);
    expect(count).toMatchObject({ new: names.length - (count?.same ?? 0), left: 0 });
    expect(await dataAt(to, 'app/4999')).toEqual({ 'plain-text': 'app/4999' });
    const files = readdirSync(to.home, { recursive: true, withFileTypes: true }).filter((one) =>
      one.isFile(),
    );
    expect(files.filter(({ name }) => name === 'state')).toEqual([]);
    const audit = files.filter(({ name }) => name === 'audit.log');
    const log = audit.map((one) => readFileSync(join(one.parentPath, one.name), 'utf8')).join();
    expect([log.includes('sys/import/store'), log.includes('plain-text')]).toEqual([true, false]);
  });

  it('are not taken from an older snapshot, from another vault, or after the cut-over', async () => {
    await using to = await startMovingIn();
    const entries = kvEntries([]);
    const errorOf = async (from: Entries, index: number) =>
      (await to.run(['import', 'snapshot', await to.snapshot(from, index), '--shares', '-'])).err;
    expect(await errorOf(entries, 5)).toBe('');
    expect(await errorOf(entries, 4)).toContain('it is older');
    const other = new Map(entries).set('core/cluster/local/info', '{"id":"other"}');
    expect(await errorOf(other, 9)).toContain('another vault has not ended');
    expect((await to.run(['import', 'cut-over', '--yes'])).status).toBe(0);
    expect(await errorOf(entries, 6)).toContain('cut-over from this vault was made');
  });
});

describe('tokens', () => {
  it('work in the forms of Vault, but not as root, and end when a newer snapshot lacks them', async () => {
    await using to = await startMovingIn();
    const entries = await realEntries();
    // Vault has each mount table in one compressed entry.
    for (const table of ['mounts', 'auth']) {
      const own = [...entries].filter(([path]) => path.startsWith(`core/${table}/`));
      const whole = gzipSync(`{"entries":[${own.map(([, value]) => value).join()}]}`);
      for (const [path] of own) entries.delete(path);
      entries.set(`core/${table}`, Buffer.concat([Buffer.from('G'), whole]));
    }
    expect((await to.bring(entries)).faults).toEqual([]);
    const tokens = tokensIn(entries);
    const root = tokens.find(({ policies }) => policies.includes('root'));
    const child = tokens.find(({ parent }) => parent !== '' && parent !== root.id);
    const signed = proto([1, 1], [2, Buffer.alloc(32)], [3, proto([1, child.id], [2, 123_456])]);
    expect(await statusOf(to, root.id)).toBe(403);
    // A login is older than its imported user.
    const login = tokens.find(({ path }) => path === 'auth/people/login/ana');
    expect(await statusOf(to, login.id)).toBe(200);
    expect(await statusOf(to, `hvs.${signed.toString('base64url')}`)).toBe(200);

    entries.delete(tokens.find(({ id }) => id === child.parent).storedAt);
    await to.bring(entries);
    expect([await statusOf(to, child.parent), await statusOf(to, child.id)]).toEqual([403, 403]);
  });

  it('do not come while a policy is missing that might restrict them', async () => {
    await using to = await startMovingIn();
    const entries = await realEntries();
    change(entries, /^sys\/policy\/home$/, (policy) => {
      policy.Raw = 'path "apps/*" { capabilities = ["deny"] future_rule = true }';
    });
    const expected = [
      expect.stringMatching(/^sys\/policies\/acl\/home: /),
      expect.stringMatching(/^sys\/auth: no auth method/),
    ];
    expect((await to.bring(entries, '--check')).faults).toEqual(expected);
    expect((await to.bring(entries)).faults).toEqual(expected);
    for (const { id } of tokensIn(entries)) expect(await statusOf(to, id)).toBe(403);
  });
});

it('leaves mounts and policies that were here before, and names what it does not know', async () => {
  await using to = await startMovingIn();
  await to.vault.write('sys/mounts/transit', { type: 'transit' });
  await to.vault.write('sys/policies/acl/home', { policy: '# ours' });
  const entries = (await realEntries()).set('sys/future/thing', '{}');
  change(entries, /^core\/mounts\//, (mount) => {
    if (mount.type === 'totp') mount.type = 'consul';
  });
  const report = to.file('');
  expect((await to.bring(entries, '--report', report)).faults.toSorted()).toEqual([
    expect.stringMatching(/^sys\/auth: no auth method/),
    expect.stringMatching(/^sys\/future\/: this entry/),
    expect.stringMatching(/^sys\/mounts\/\w+: the type "consul" cannot be imported/),
    expect.stringMatching(/^sys\/mounts\/transit: .*another mount is at its path/),
    expect.stringMatching(/^sys\/policies\/acl\/home: it was here before/),
  ]);
  expect(readFileSync(report, 'utf8')).toContain('"path":"sys/future/"');
  expect((await to.vault.send('GET transit/keys?list=true')).status).toBe(404);
});

it.runIf(hasPostgres)('rotates and revokes at a database only after the cut-over', async () => {
  await using to = await startMovingIn();
  await using postgres = await startPostgres();
  const [reports, lease] = [held['a static role'], held['a lease']];
  const expired = { username: 'expired', password: 'x' };
  for (const { username, password } of [reports, lease.login, expired])
    await postgres.query(`CREATE ROLE "${username}" LOGIN PASSWORD '${password}'`);
  const works = (login: typeof expired) =>
    postgres.queryAs(login, 'SELECT 1').then(
      () => true,
      () => false,
    );
  const entries = await withDatabaseAt(postgres.port);
  change(entries, /\/static-role\/reports$/, ({ static_account: account }) => {
    Object.assign(account, { last_vault_rotation: PAST, rotation_period: 3600e9 });
  });
  entries.set(
    'sys/expire/id/database/creds/app/old',
    entries.get(`sys/expire/id/${lease.id}`) ?? '',
  );
  change(entries, /creds\/app\/old$/, (old) => {
    old.expire_time = PAST;
    old.secret.internal_data.username = expired.username;
  });
  expect((await to.bring(entries)).faults).toEqual([]);

  const refused = [
    'database/rotate-root/main',
    'database/rotate-role/reports',
    `sys/leases/revoke/${lease.id}`,
    'sys/leases/revoke-prefix/database',
  ];
  for (const path of refused) await expect(to.vault.write(path, {})).rejects.toThrow('cut-over');
  const renewal = await to.vault.ask('POST sys/leases/renew', { lease_id: lease.id });
  expect(renewal.lease_duration).toBeGreaterThan(0);
  // A login from here is not the old vault's. Once it has expired, the leader has seen everything that was due before.
  await to.vault.write('database/roles/app', { default_ttl: 1 });
  const own = await to.vault.read('database/creds/app');
  const exists = async (name: string) =>
    (await postgres.query('SELECT 1 FROM pg_roles WHERE rolname = $1', [name])).length === 1;
  await expect.poll(() => exists(own.username), { timeout: 20_000 }).toBe(false);
  expect([await works(reports), await works(lease.login), await works(expired)]).toEqual([
    true,
    true,
    true,
  ]);

  expect((await to.run(['import', 'cut-over', '--yes'])).status).toBe(0);
  await expect
    .poll(async () => [await works(reports), await works(expired)], { timeout: 20_000 })
    .toEqual([false, false]);
  expect(await works(await to.vault.read('database/static-creds/reports'))).toBe(true);
  await to.vault.write('sys/leases/revoke', { lease_id: lease.id, sync: true });
  expect(await works(lease.login)).toBe(false);
});

describe('a mount with seal_wrap', () => {
  async function withSealWrap(): Promise<Entries> {
    const entries = await realEntries();
    change(entries, /^core\/mounts\//, (mount) => {
      mount.seal_wrap = ['apps/', 'transit/'].includes(mount.path);
    });
    return entries;
  }

  it('is wrapped', async () => {
    await using cluster = await TestCluster.start({ voters: 1 });
    const [file, shares] = [join(cluster.folder, 'old.snap'), join(cluster.folder, 'shares')];
    writeFileSync(file, packed(await snapshotFiles(await withSealWrap())));
    writeFileSync(shares, ONLY_SHARE, { mode: 0o600 });
    const words = ['import', 'snapshot', file, '--shares', `@${shares}`];
    for (const flags of [['--check'], []])
      expect(await strongroom(cluster, [...words, ...flags])).toMatchObject({ status: 0 });
    const { mounts } = await (await cluster.client()).call('namespace.listMounts', {});
    expect(mounts.filter(({ sealWrap }) => sealWrap)).toMatchObject([
      { path: 'apps', inertFlags: [] },
      { path: 'transit', inertFlags: [] },
    ]);
  });

  it('that cannot be wrapped is imported only on request', async () => {
    await using to = await startMovingIn();
    const entries = await withSealWrap();
    await to.vault.write('sys/mounts/apps', { type: 'kv-v2' });
    for (const flags of [['--check'], []])
      expect((await to.bring(entries, ...flags)).faults).toEqual([
        expect.stringMatching(/apps: it has seal_wrap, but the mount here has none/),
        expect.stringMatching(/transit: .*no HSM.*--without-seal-wrap/),
      ]);
    expect((await to.bring(entries, '--without-seal-wrap')).faults).toEqual([]);
    expect((await to.vault.read('sys/mounts'))['transit/'].inert_flags).toEqual(['seal_wrap']);
  });
});

it('forgets the leases of a mount on hold when it is disabled, and can import them again', async () => {
  await using to = await startMovingIn();
  const entries = await withDatabaseAt(await freePort());
  await to.bring(entries);
  // No database listens there, so an attempt to revoke would leave the lease and a warning.
  expect((await to.vault.send('DELETE sys/mounts/database')).status).toBe(204);
  expect((await to.bring(entries)).count('leases in database/')).toMatchObject({ new: 1, left: 0 });
});

it.runIf(hasPostgres)(
  'forgets imported leases with their mount even if many others fail',
  async () => {
    await using to = await startMovingIn();
    await using postgres = await startPostgres();
    const { id, login } = held['a lease'];
    await postgres.query(`CREATE ROLE "${login.username}" LOGIN PASSWORD '${login.password}'`);
    const entries = await withDatabaseAt(postgres.port);
    // Leases end in the order of their ids.
    entries.set('sys/expire/id/database/creds/last/a', entries.get(`sys/expire/id/${id}`) ?? '');
    entries.delete(`sys/expire/id/${id}`);
    await to.bring(entries);
    await to.vault.write('database/roles/app', { revocation_statements: ['SELECT 1/0'] });
    const failing = 64;
    for (let count = 0; count < failing; count++) await to.vault.read('database/creds/app');

    await to.vault.ask('DELETE sys/mounts/database');
    await expect
      .poll(async () => (await to.vault.read('sys/leases/count')).lease_count)
      .toBe(failing);
    await postgres.queryAs(login, 'SELECT 1');
  },
);
