import { describe, expect, it } from 'vitest';
import { StrongroomError } from '../../../src/lib/index.ts';
import { testPolicy } from '../../../src/vault/index.ts';
import { run } from '../fake-io.ts';
// The flag gets its list of operations from a whole node. Loading that must not count for any test's time.
import '../../../src/server/index.ts';

const mounted = {
  'namespace.listMounts': { mounts: [{ path: 'secret' }, { path: 'team/kv' }] },
};
const policyFor = async (...args: readonly string[]) => {
  const { out, err, status, calls } = await run([...args, '--show-policy'], mounted);
  const changing = calls.filter(([operation]) => operation !== 'namespace.listMounts');
  expect({ err, status, changing }).toEqual({ err: '', status: 0, changing: [] });
  return out;
};

describe('--show-policy', () => {
  it('prints a sufficient policy, and changes nothing', async () => {
    const text = await policyFor('kv', 'put', 'secret/team/db', 'a=b');
    expect(text).toBe('path "secret/data/team/db" {\n  capabilities = ["create", "update"]\n}\n');
    expect(testPolicy(text, 'secret/data/team/db', 'create').allowed).toBe(true);
  });

  it.each([
    ['operator snapshot save /nonexistent/x', 'sys/storage/raft/snapshot', ['read']],
    ['operator snapshot restore x', 'sys/storage/raft/snapshot', ['update']],
    ['operator snapshot restore x --foreign', 'sys/storage/raft/snapshot', ['update', 'sudo']],
    ['token create', 'auth/token/create', ['update']],
    ['token create --orphan', 'auth/token/create', ['update', 'sudo']],
    ['token create --period=1h', 'auth/token/create', ['update', 'sudo']],
    ['kv put team/kv/db/main a=b', 'team/kv/data/db/main', ['create', 'update']],
    ['kv list team/kv', 'team/kv/metadata/', ['list']],
    ['kv list team/kv/db', 'team/kv/metadata/db/', ['list']],
    ['inventory', '+/metadata/*', ['list', 'read']],
    ['inventory team/kv/db', 'team/kv/metadata/db/*', ['list', 'read']],
    ['watch team/kv/db', 'team/kv/metadata/db/*', ['read']],
    ['kv get --mount team/kv db/main', 'team/kv/data/db/main', ['read']],
    ['operator members remove node-b', 'sys/cluster/members/+/remove', ['update', 'sudo']],
    ['kv list secret/team', 'secret/metadata/team/', ['list']],
    ['kv patch -method=rw secret/x a=-', 'secret/data/x', ['read', 'create', 'update']],
    ['token lookup -accessor=a', 'auth/token/lookup-accessor', ['update']],
    ['namespace delete team-a', 'sys/namespaces/team-a', ['delete']],
    ['watch secret/team', 'secret/metadata/team/*', ['read']],
    ['auth enable --path ci approle', 'sys/auth/ci', ['update', 'sudo']],
    ['auth disable ci/', 'sys/auth/ci', ['delete', 'sudo']],
  ])('knows what %s needs', async (command, path, capabilities) => {
    const text = await policyFor(...command.split(' '), '--format=json');
    expect(JSON.parse(text)).toMatchObject({ path: { [path]: { capabilities } } });
  });

  it.each([
    ['audit search secret/app', ['sys/cluster/status', 'sys/audit/search']],
    ['audit heads new-heads.json', ['sys/cluster/status', 'sys/audit/heads']],
    ['who-can read secret/app', ['sys/who-can']],
  ])('prints the rules for all requests of %s', async (command, paths) => {
    const text = await policyFor(...command.split(' '), '--format=json');
    expect(Object.keys(JSON.parse(text).path)).toEqual(paths);
  });

  it('prints the rules of a move or copy for both paths, and for everything in a folder', async () => {
    const rights = async (command: string) => {
      const text = await policyFor(...command.split(' '), '--format=json');
      const { path } = JSON.parse(text) as { path: Record<string, { capabilities: string[] }> };
      return Object.entries(path).map(([at, { capabilities }]) => `${at} ${capabilities.join()}`);
    };
    expect(await rights('kv move secret/a team/kv/b')).toEqual([
      'secret/move/a update',
      'secret/data/a read',
      'secret/metadata/a delete',
      'team/kv/data/b create',
      'team/kv/metadata/b create',
    ]);
    expect(await rights('kv copy secret/x/ secret/y/')).toEqual([
      'secret/copy/x/* update',
      'secret/metadata/x/* list',
      'secret/data/x/* read',
      'secret/data/y/* create',
      'secret/metadata/y/* create',
    ]);
  });

  it('reads the mounts of the selected namespace, and names the namespace of the policy', async () => {
    const command = ['kv', 'get', '-namespace=acme', 'team/kv/a', '--show-policy'];
    const { out, err, target } = await run(command, mounted);
    expect(target?.namespace).toBe('acme');
    expect(out).toContain('path "team/kv/data/a"');
    expect(err).toContain('in the root namespace, put "acme/" before each path');
  });

  it('names the assumed mount if the mounts cannot be read, and fails if nothing is mounted', async () => {
    const away = new StrongroomError('client.unreachable', 'Nobody answers');
    const command = ['kv', 'get', 'team/kv/a', '--show-policy'];
    const alone = await run(command, { 'namespace.listMounts': away });
    expect(alone.out).toContain('path "team/data/kv/a"');
    expect(alone.err).toMatch(/^Assuming the mount team,.*--mount/);
    const none = await run(command, { 'namespace.listMounts': { mounts: [] } });
    expect([none.status, none.out]).toEqual([2, '']);
    expect(none.err).toContain('no mount contains "team/kv/a"');
  });

  it('reports commands that need no rule, and commands that work only on this machine', async () => {
    expect(await policyFor('operator', 'init')).toContain('No rule is needed');
    // The command needs no rule to report whether the vault is sealed.
    expect(await policyFor('status')).toContain('path "sys/seal-status"');
    expect((await run(['doctor', '--show-policy'])).status).toBe(0);
    const local = await run(['up', '--show-policy']);
    expect([local.status, local.err]).toEqual([1, expect.stringContaining('runs locally')]);
  });
});
