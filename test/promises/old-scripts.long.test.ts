// 0.2.0 and 0.2.1 contradict each other in places. These tests run their real builds beside this one.
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { buildRelease, programIn } from './build-release.ts';
import { restartWith } from './restart-with.ts';

const RELEASES = [
  { release: '0b370333e', STRONGROOM_COMPAT: '0.2.0' },
  { release: '322c15bc7', STRONGROOM_COMPAT: '' },
];
const SET_UP = [
  'kv put secret/a duration=60 ttl=60',
  'write identity/entity name=ana',
  'secrets enable pki',
  'write pki/root/generate/internal common_name=root key_type=ec ttl=750h',
  'write pki/roles/a allowed_domains=a.example',
  'write pki/roles/b allow_any_name=true',
];
const LINES = [
  'status',
  'secrets list -detailed',
  'auth list',
  'auth list -detailed',
  'audit list -detailed',
  'plugin list -detailed',
  'plugin list auth',
  'plugin info auth approle',
  'version-history',
  'list -detailed identity/entity/id',
  'list -detailed -format=json identity/entity/id',
  'list -detailed -format=json pki/roles',
  'token create -policy=default -ttl=1h -field=token_duration',
  'kv get secret/a',
  'kv get -format=json -field=ttl secret/a',
  'kv get -wrap-ttl=1h secret/a',
  'kv get -wrap-ttl=1h -field=wrapping_token_ttl secret/a',
  'kv rollback -version=1 secret/a',
  'write -field=a cubbyhole/a a=1',
  'delete -format=json cubbyhole/a',
  'pki health-check pki',
  'operator members',
  'operator key-status',
  'operator rotate',
  'operator raft autopilot state',
  'operator raft autopilot get-config',
  'operator generate-root -status',
  'operator rekey -status',
];

/** Hides tokens, times and counters. */
const steady = (text: string) =>
  text
    .replace(/(?<=wrapping_(?:token|accessor):? +)\S+/g, 'X')
    .replace(/\d[\d.]*/g, '0')
    .replace(/"request_id.*/, '')
    .replace(/ +/g, ' ');

test.for(RELEASES)(
  '"vault" prints as in $release with STRONGROOM_COMPAT=$STRONGROOM_COMPAT',
  async ({ release, ...env }) => {
    const program = programIn(await buildRelease(release));
    await using cluster = await TestCluster.start({ voters: 1 });
    const run = async (line: string, main?: string) => {
      const { status, out } = await strongroom(cluster, ['vault', ...line.split(' ')], env, main);
      return { line, status, out: steady(out) };
    };
    const compare = async (line: string) => {
      const expected = await run(line, program);
      expect.soft(await run(line)).toEqual(expected);
      expect.soft(expected.status === 0 || expected.out !== '', `${line} has run`).toBe(true);
    };
    for (const line of SET_UP) expect(await run(line)).toMatchObject({ status: 0 });
    for (const line of LINES) await compare(line);
    await run('operator seal');
    for (const line of ['status', 'operator unseal -reset']) await compare(line);
  },
);

test.for(RELEASES)(
  'this command line works with a node of $release',
  async ({ release, ...env }) => {
    const program = programIn(await buildRelease(release));
    await using cluster = await TestCluster.start({ voters: 1, program });
    const run = (line: string) => strongroom(cluster, line.split(' '), env);
    const isOlder = release === '0b370333e';
    for (const n of [1, 2]) await run(`kv put secret/a n=${n}`);
    await run('kv metadata put --cas-required secret/a');
    expect(await run('kv rollback secret/a')).toMatchObject({ status: 0 });
    expect((await run('kv rollback --cas 1 secret/a')).err).toContain(
      isOlder ? 'runs 0.2.0' : 'current version',
    );
    expect((await run('kv get --field n secret/a')).out).toBe('1');
    await run('kv put secret/b n=1');
    expect(await run('kv diff secret/a secret/b')).toMatchObject({ status: 0 });

    const file = join(cluster.folder, 'all.snapshot');
    await run(`operator snapshot save ${file}`);
    const { status, err } = await run(`operator snapshot restore --yes ${file}`);
    expect([status, err.includes('The leader runs 0.2.0')]).toEqual([0, isOlder]);
  },
);

test('a connection that 0.2.0 stored with an unsupported protection can be changed only by removing that', async () => {
  const program = programIn(await buildRelease('0b370333e'));
  await using cluster = await TestCluster.start({ voters: 1, program });
  const client = await cluster.client();
  await client.call('namespace.mount', { path: 'db', type: 'database' });
  const put = (name: string, fields: object) =>
    client.call('database.putConnection', {
      mount: 'db',
      name,
      pluginName: `${name}-database-plugin`,
      verifyConnection: false,
      ...fields,
    });
  const urls = Object.entries({
    postgresql: 'postgresql://127.0.0.1:1/app?gssencmode=require',
    mysql: 'tcp(127.0.0.1:1)/app?serverPubKey=pinned',
  });
  for (const [name, connectionUrl] of urls) await put(name, { connectionUrl });
  await restartWith(cluster, cluster.node(1), programIn('.'));
  for (const [name, connectionUrl] of urls) {
    await expect(put(name, { password: 'new' })).rejects.toThrow('not supported');
    await put(name, { connectionUrl: connectionUrl.replace(/\?.*/, '') });
  }
});
