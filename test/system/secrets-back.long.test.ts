import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { eventually, TestCluster } from '../harness/cluster.ts';
import { strongroom as run } from '../harness/command.ts';

const dataOf = (value: unknown) => new TextEncoder().encode(JSON.stringify({ value }));
const valueOf = (answer: { readonly data?: unknown }) =>
  answer.data === undefined
    ? undefined
    : (JSON.parse(new TextDecoder().decode(answer.data as Uint8Array)) as { value: unknown }).value;

describe('secrets that are restored from a snapshot', () => {
  let folder: string;
  let cluster: TestCluster;
  let snapshot: string;
  let client: Awaited<ReturnType<TestCluster['client']>>;

  const strongroom = (args: readonly string[], token = cluster.rootToken) =>
    run(cluster, args, { STRONGROOM_TOKEN: token });
  const restore = async (args: readonly string[], token?: string) => {
    const done = await strongroom(
      ['kv', 'restore', ...args, '--from', snapshot, '--format', 'json'],
      token,
    );
    const { secrets = [] } = done.out === '' ? {} : (JSON.parse(done.out) as Payload);
    return {
      ...done,
      states: Object.fromEntries(secrets.map((one) => [one.path, one.state])),
      secrets,
    };
  };
  interface Payload {
    readonly secrets?: readonly {
      readonly path: string;
      readonly state: string;
      readonly reason?: string;
    }[];
  }
  const put = (path: string, value: unknown, mount = 'secret') =>
    client.call('kv.put', { mount, path, data: dataOf(value) });
  const get = async (path: string, version = 0) =>
    valueOf(await client.call('kv.get', { mount: 'secret', path, version }));

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'strongroom-back-'));
    snapshot = join(folder, 'state.snapshot');
    cluster = await TestCluster.start({ voters: 3 });
    client = await cluster.client();
    await put('app/db', 'first');
    for (const name of ['db', 'kept', 'purged', 'destroyed', 'deleted'])
      await put(`app/${name}`, name);
    await put('app/deep/er', 'deep');
    await put('app/gone-by-then', 'x');
    await client.call('kv.delete', { mount: 'secret', path: 'app/gone-by-then' });
    await put('appendix', 'another');
    await client.call('namespace.mount', { path: 'bank', type: 'kv', sealWrap: true });
    await put('db', 'right', 'bank');
    const saved = await strongroom(['operator', 'snapshot', 'save', snapshot]);
    if (saved.status !== 0) throw new Error(saved.err);

    await put('app/db', 'wrong');
    await put('db', 'wrong', 'bank');
    await client.call('kv.deleteMetadata', { mount: 'secret', path: 'app/purged' });
    await client.call('kv.deleteMetadata', { mount: 'secret', path: 'app/deep/er' });
    await client.call('kv.destroy', { mount: 'secret', path: 'app/destroyed', versions: [1] });
    await client.call('kv.delete', { mount: 'secret', path: 'app/deleted' });
    await put('app/young', 'young');
    await put('appendix', 'changed');
  });
  afterAll(async () => {
    await cluster[Symbol.asyncDispose]();
    await rm(folder, { recursive: true, force: true });
  });

  test('come back from a seal-wrapped mount, also after a rotation of all keys', async () => {
    await client.call('seal.rotateKeyring', {});
    await client.call('seal.rotateRoot', {});
    expect(await restore(['bank/db', '--yes'])).toMatchObject({ secrets: [{ written: 3 }] });
    const back = await client.call('kv.get', { mount: 'bank', path: 'db' });
    expect(valueOf(back)).toBe('right');
  });

  test('are shown first, and written as a new version after a confirmation', async () => {
    const shown = await restore(['secret/app/db']);
    expect(shown).toMatchObject({ status: 0, states: { 'app/db': 'changed' } });
    expect(shown.err).toContain('--yes');
    expect(shown.out).not.toContain('"db"');
    expect(await get('app/db')).toBe('wrong');

    expect((await restore(['secret/app/db', '--yes'])).secrets).toMatchObject([{ written: 4 }]);
    expect(await get('app/db')).toBe('db');
    expect(await get('app/db', 3)).toBe('wrong');
    expect((await restore(['secret/app/db', '--yes'])).states).toEqual({ 'app/db': 'same' });
    expect((await restore(['secret/app/db', '--version', '1', '--yes'])).status).toBe(0);
    expect(await get('app/db')).toBe('first');
    const values = await restore(['secret/app/db', '--show-values']);
    expect(values.secrets).toMatchObject([{ data: '{"value":"db"}' }]);
    const ofVersion = ['restore', 'secret', 'secret/app/db', '--from', snapshot, '--version'];
    expect((await strongroom([...ofVersion, '1'])).out).toContain('1 unchanged');
    expect((await strongroom([...ofVersion, '2'])).out).toContain('1 planned');
  });

  test('come back as a whole folder, but destroyed ones only on request', async () => {
    const before = await restore(['secret/app/']);
    expect(before.states).toMatchObject({
      'app/kept': 'same',
      'app/purged': 'missing',
      'app/deep/er': 'missing',
      'app/destroyed': 'destroyed',
      'app/deleted': 'deleted',
      'app/gone-by-then': 'gone',
    });
    expect(Object.keys(before.states)).toHaveLength(7);

    const done = await restore(['secret/app/', '--yes']);
    expect(done.status).toBe(2);
    expect(done.secrets.filter(({ reason }) => reason)).toMatchObject([{ path: 'app/destroyed' }]);
    expect(await get('app/destroyed')).toBeUndefined();
    for (const name of ['purged', 'deleted']) expect(await get(`app/${name}`)).toBe(name);
    expect(await get('app/deep/er')).toBe('deep');
    expect([await get('app/young'), await get('appendix')]).toEqual(['young', 'changed']);

    const peeked = await restore(['secret/app/destroyed', '--show-values']);
    expect(peeked.out).not.toContain('"data"');
    const revived = await restore(['secret/app/destroyed', '--yes', '--revive-destroyed']);
    expect(revived).toMatchObject({ status: 0 });
    expect(await get('app/destroyed')).toBe('destroyed');
  });

  test('need the rights to restore and to write there, and their values need the right to read', async () => {
    const tokenWith = async (name: string, policy: string) => {
      await client.call('policy.put', { name, policy });
      const { token } = await client.call('token.create', { policies: [name], ttlMs: 600_000 });
      return token;
    };
    const rule = (path: string, ...capabilities: string[]) =>
      `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`;
    const mayRestore = rule('sys/storage/raft/snapshot', 'update');
    const writer = await tokenWith('writer', rule('secret/data/app/*', 'create', 'update', 'read'));
    expect(await restore(['secret/app/db', '--yes'], writer)).toMatchObject({
      status: 2,
      err: expect.stringContaining('auth.permission-denied'),
    });
    const restorer = await tokenWith('restorer', mayRestore + rule('secret/data/app/db', 'update'));
    await put('app/db', 'wrong again');
    await put('app/kept', 'wrong again');
    const done = await restore(['secret/app/', '--yes'], restorer);
    expect(done.status).toBe(2);
    expect([await get('app/db'), await get('app/kept')]).toEqual(['db', 'wrong again']);
    const shown = await restore(['secret/app/kept', '--show-values'], restorer);
    expect(shown.out).not.toContain('"kept"');
    expect(shown.secrets).toMatchObject([{ reason: expect.any(String) }]);
  });

  test('come back from a deleted namespace into its successor only on request', async () => {
    const inTenant = { namespace: 'tenant' };
    const place = { mount: 'kv', path: 'api' };
    const found = async () =>
      valueOf(await client.call('kv.get', { ...place, version: 0 }, inTenant));
    const make = async () => {
      await client.call('namespace.create', { path: 'tenant' });
      await client.call('namespace.mount', { path: 'kv', type: 'kv' }, inTenant);
    };
    await make();
    await client.call('kv.put', { ...place, data: dataOf('of old') }, inTenant);
    const later = join(folder, 'later.snapshot');
    expect(await strongroom(['operator', 'snapshot', 'save', later])).toMatchObject({ status: 0 });
    await client.call('namespace.delete', { path: 'tenant' });
    const command = ['kv', 'restore', 'kv/api', '--from', later, '--namespace', 'tenant', '--yes'];
    expect((await strongroom(command)).err).toContain('mount.not-found');
    await eventually(() => make().then(() => true), 'the name is free again');

    const refused = await strongroom(command);
    expect(refused).toMatchObject({
      status: 2,
      out: expect.stringContaining('--revive-destroyed'),
    });
    await expect(found()).rejects.toMatchObject({ code: 'kv.not-found' });
    expect(await strongroom([...command, '--revive-destroyed'])).toMatchObject({ status: 0 });
    expect(await found()).toBe('of old');
  });
});
