import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { freePorts } from '../../src/cli/local-cluster/index.ts';
import { connect } from '../../src/client/index.ts';
import { chainOf } from '../../src/server/cluster/certificates/index.ts';
import { Strongroom } from '../harness/strongroom-process.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const NAMES = ['a', 'b', 'c'] as const;
type Name = (typeof NAMES)[number];

test('nodes with a join key form a cluster by themselves, replace a lost disk, get more hosts and return after a removal', async () => {
  const folder = temporaryFolder();
  const ports = await freePorts(6);
  const apis = NAMES.map((_, at) => `127.0.0.1:${ports[at]}`);
  const keyFile = join(folder, 'join-key');
  writeFileSync(keyFile, `${randomBytes(32).toString('hex')}\r\n`);
  const nodes = new Map<Name, Strongroom>();
  const start = (
    name: Name,
    { key = keyFile, hosts = ['vault.example.org'], pod = 'first' } = {},
  ) => {
    const at = NAMES.indexOf(name);
    const config = {
      name,
      dataDir: join(folder, name),
      log: { file: join(folder, `${name}.log`) },
      api: { listen: apis[at] },
      peer: { listen: `127.0.0.1:${ports[3 + at]}` },
      // As in a set of pods, where the configuration of the first one never changes.
      bootstrap: name === 'a',
      join: { keyFile: key, addresses: apis, hosts },
      seal: { slots: [{ name: 'dev', kind: 'dev', path: join(folder, 'dev.key') }] },
    };
    const file = join(folder, `${name}.json`);
    writeFileSync(file, JSON.stringify(config));
    vi.stubEnv('STRONGROOM_INSTANCE_ID', pod);
    nodes.set(name, Strongroom.start('server', '-c', file));
  };

  for (const name of ['c', 'b', 'a'] as const) start(name);
  const caFile = join(folder, 'a', 'tls', 'ca.pem');
  await expect.poll(() => existsSync(caFile)).toBe(true);
  const out = join(folder, 'init.json');
  const target = ['--address', apis[0] ?? '', '--ca-cert', caFile];
  await expect
    .poll(async () => (await Strongroom.run('operator', 'init', '--out', out, ...target)).status)
    .toBe(0);
  const { rootToken } = JSON.parse(readFileSync(out, 'utf8')) as { readonly rootToken: string };
  const ca = readFileSync(caFile, 'utf8');
  await using client = await connect({ addresses: apis, ca, token: rootToken });
  const voting = async () => {
    const { members } = await client.call('cluster.status', {});
    const isVoting = ['leader', 'follower'];
    return members.flatMap((one) => (isVoting.includes(one.role) ? one.name : [])).sort();
  };
  const all = { timeout: 120_000 };
  await expect.poll(voting, all).toEqual(['a', 'b', 'c']);
  const secret = { mount: 'secret', path: 'db' };
  await client.call('kv.put', { ...secret, data: Buffer.from('{"password":"x"}') });

  for (const name of ['c', 'a'] as const) {
    await nodes.get(name)?.kill();
    rmSync(join(folder, name), { recursive: true });
    start(name);
    await expect.poll(voting, all).toEqual(['a', 'b', 'c']);
  }
  expect(await client.call('kv.get', secret)).toMatchObject({ version: { version: 1 } });

  for (const api of apis) {
    const [own] = await chainOf(api, AbortSignal.timeout(10_000));
    expect(own?.subjectAltName).toContain('DNS:vault.example.org');
  }

  await nodes.get('c')?.kill();
  start('c', { hosts: ['vault.example.org', 'New.example.org'] });
  const namesOfC = async () =>
    (await chainOf(apis[2] ?? '', AbortSignal.timeout(10_000)))[0]?.subjectAltName;
  await expect.poll(namesOfC, all).toContain('DNS:new.example.org');

  const idOfC = async () =>
    (await client.call('cluster.status', {})).members.find(({ name }) => name === 'c')?.node ?? 0;
  const removedId = await idOfC();
  const tooMany = Array.from({ length: 30 }, (_, at) => `host-${at}.example.org`);
  await expect(
    client.call('cluster.allowHosts', { node: removedId, hosts: tooMany }),
  ).rejects.toThrow('at most 32');
  await client.call('cluster.remove', { node: removedId });
  await nodes.get('c')?.ended();
  start('c');
  expect((await nodes.get('c')?.ended())?.err).toContain('was removed from this cluster');
  const audited = readFileSync(join(folder, 'c', 'audit.log'), 'utf8');
  start('c', { pod: 'second' });
  await expect.poll(voting, all).toEqual(['a', 'b', 'c']);
  expect(await idOfC()).toBeGreaterThan(removedId);
  expect(readdirSync(join(folder, 'c', 'removed'))).toEqual(
    expect.arrayContaining(['log', 'state']),
  );
  expect(readFileSync(join(folder, 'c', 'audit.log'), 'utf8')).toContain(audited);

  const other = join(folder, 'other-key');
  writeFileSync(other, randomBytes(32).toString('hex'));
  await nodes.get('c')?.kill();
  start('c', { key: other, hosts: ['forged.example.org'] });
  await expect
    .poll(() => readFileSync(join(folder, 'c.log'), 'utf8'))
    .toContain('the leader has another join key');
  expect(await namesOfC()).not.toContain('forged');

  await nodes.get('b')?.kill();
  rmSync(join(folder, 'b'), { recursive: true });
  // A third key, because c may become the leader.
  const third = join(folder, 'third-key');
  writeFileSync(third, randomBytes(32).toString('hex'));
  start('b', { key: third });
  const { status, err } = (await nodes.get('b')?.ended()) ?? {};
  expect(status).not.toBe(0);
  expect(err).toContain('the cluster has a different one');
}, 600_000);
