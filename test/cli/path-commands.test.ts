import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { StrongroomError } from '../../src/lib/index.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { run } from './fake-io.ts';

const answer = { data: { user: 'app', ttl: 90, id: 'x' }, auth: null, warnings: ['old'] };

describe('commands that name a path', () => {
  it('read it, with parameters, as a table or one field of it', async () => {
    const answers = { 'GET secret/data/a b': answer };
    const printed = await run(['read', '/v1/secret/data/a b', 'version=2'], answers);
    expect(printed.calls).toEqual([['GET secret/data/a b', { version: '2' }]]);
    expect(printed.out).toMatch(/user +app/);
    expect(printed.err).toContain('Warning: old');
    expect((await run(['read', '-f', 'ttl', 'secret/data/a b'], answers)).out).toBe('90');
    expect((await run(['read', '-f', 'pin', 'secret/data/a b'], answers)).err).toContain(
      'the response has user, ttl, id',
    );
  });

  it('print the lease of the response, which is needed to renew and revoke it', async () => {
    const lease = { lease_id: 'database/creds/r/x', lease_duration: 3600, renewable: true };
    const answers = { 'GET database/creds/r': { ...lease, data: { username: 'u' } } };
    const { out } = await run(['read', 'database/creds/r'], answers);
    expect(out).toMatch(/username +u\nlease_id +database\/creds\/r\/x\nlease_duration +3600\n/);
    const field = await run(['read', '-f', 'lease_id', 'database/creds/r'], answers);
    expect(field.out).toBe(lease.lease_id);
  });

  it('report success if the response has only warnings', async () => {
    const warningOnly = {
      request_id: 'a',
      lease_id: '',
      data: null,
      auth: null,
      warnings: ['weak'],
    };
    const { out, err } = await run(['write', 'a/b', 'c=d'], { 'PUT a/b': warningOnly });
    expect([out, err]).toEqual(['Done.\n', expect.stringContaining('Warning: weak')]);
  });

  it('write data from arguments, files and standard input, and report success for an empty response', async () => {
    const written = await run(
      ['write', 'sys/policies/acl/p', 'policy=-', 'n=1'],
      { 'PUT sys/policies/acl/p': {} },
      { stdin: 'path "a" {}' },
    );
    expect(written.calls[0]?.[1]).toEqual({ policy: 'path "a" {}', n: '1' });
    expect((await run(['patch', 'a/b', 'c=d'], { 'PATCH a/b': answer })).status).toBe(0);
    expect((await run(['delete', 'a/b'], { 'DELETE a/b': {} })).status).toBe(0);
  });

  it("accept Vault's write -f, and still take -f as the field if it has one", async () => {
    const answers = { 'PUT transit/keys/k': answer };
    const printed = async (line: string) => (await run(line.split(' '), answers)).out;
    const all = await printed('write transit/keys/k');
    for (const line of [
      '-f transit/keys/k',
      'transit/keys/k -f',
      '-force transit/keys/k a=b/c',
      '-f transit/keys/k --namespace a/b',
    ])
      expect(await printed(`write ${line}`)).toBe(all);
    expect(await printed('write -f ttl transit/keys/k')).toBe('90');
    expect(await printed('write transit/keys/k -f ttl')).toBe('90');
  });

  it.each([
    'write -f -field=ttl a/b',
    'write -field ttl -f a/b',
    'write -f=true --field=ttl a/b',
    '--namespace team write -f -field=ttl a/b',
    'patch -f -field=ttl a/b',
  ])('take -f before another flag as force: %s', async (line) => {
    expect((await run(line.split(' '), { 'PUT a/b': answer, 'PATCH a/b': answer })).out).toBe('90');
  });

  it.each([
    'write --field= a/b',
    'write --field --wrap-ttl=1m a/b',
    'write -f=ttl a/b',
    'write --wrap-ttl=1m --field=ttl a/b',
    'token create -f --policy=a',
  ])('send nothing if the field cannot be printed: %s', async (line) => {
    const { calls, err } = await run(line.split(' '), { 'PUT a/b': answer });
    expect(calls).toEqual([]);
    expect(err).toContain('--field');
  });

  it('turn a repeated key into a list, also next to a whole document', async () => {
    const answers = { 'PUT auth/userpass/users/ana': {} };
    const written = await run(
      ['write', 'auth/userpass/users/ana', '-', 'policies=a', 'policies=b', 'ttl=1h'],
      answers,
      { stdin: '{"ttl":"2h","policies":"c"}' },
    );
    expect(written.calls[0]?.[1]).toEqual({ policies: ['a', 'b'], ttl: '1h' });
  });

  it('set the password that is typed later, whether it was piped or saved in a file', async () => {
    const path = 'auth/userpass/users/ana';
    const file = join(temporaryFolder(), 'password.txt');
    writeFileSync(file, '\ufeffsecret\r\n');
    const write = async (value: string) =>
      await run(
        ['write', path, `password=${value}`],
        { [`PUT ${path}`]: {} },
        { stdin: 'secret\n' },
      );
    expect((await write('-')).calls[0]?.[1]).toEqual({ password: 'secret' });
    const saved = await write(`@${file}`);
    expect(saved.calls[0]?.[1]).toEqual({ password: 'secret' });
    expect(saved.err).toContain('begins with a byte order mark, which is ignored');
  });

  it('list one name on each line', async () => {
    const { out } = await run(['list', 'secret/metadata/'], {
      'LIST secret/metadata': { data: { keys: ['a', 'b/'] } },
    });
    expect(out).toBe('Keys\n----\na\nb/\n');
  });

  it('request what others have to approve, and open it', async () => {
    const wrap_info = { token: 'srt.x', accessor: 'acc-1', ttl: 90 };
    const asked = await run(['approval', 'ask', 'secret/data/a', 'Störung'], {
      'GET secret/data/a': { data: null, wrap_info },
    });
    expect(asked.out).toMatch(/accessor +acc-1/);
    const answers = { 'PUT sys/wrapping/unwrap': answer };
    const opened = await run(['approval', 'open', '-', '-f', 'user'], answers, { stdin: 'srt.x' });
    expect(opened.calls).toEqual([['PUT sys/wrapping/unwrap', { token: 'srt.x' }]]);
    expect(opened.out).toBe('app');
  });

  it('show approvers what a request is about, whatever its fields are called', async () => {
    const asked = { name: 'userpass-ben', atMs: 1_000 };
    const request = {
      state: 'waiting',
      operation: 'kv.put',
      capability: 'update',
      path: 'secret/data/a',
      reason: 'Refund',
      details: '{"data":{"reason":"hmac-sha256:ab"},"reason":"other"}',
      asked,
      factors: [{ name: 'ops', groups: ['managers'], approvals: 2 }],
    };
    const { out } = await run(['approval', 'show', 'acc-1'], {
      'approval.get': request,
      'approval.getChanges': { changes: [] },
    });
    expect(out).toMatch(/^reason +Refund$/m);
    expect(out).toMatch(/^fields +{"data":{"reason":"hmac-sha256:ab"},"reason":"other"}$/m);
    expect(out).toMatch(/^needs +2 of managers$/m);
    expect(out.trim().split('\n')).toHaveLength(14);
  });

  it('fail like other commands when the cluster refuses', async () => {
    const refused = new StrongroomError('auth.permission-denied', 'permission denied');
    expect(await run(['read', 'a'], { 'GET a': refused })).toMatchObject({
      status: 2,
      err: expect.stringContaining('permission denied'),
    });
    expect((await run(['read', '--show-policy', 'a'])).err).toContain('on exactly the given path');
  });
});
