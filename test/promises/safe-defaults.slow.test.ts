// The settings come from `recording/unguarded.ts`. No step here switches a protection on.
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { softHsmInstalled } from '../harness/softhsm.ts';
import { inProcess } from './in-process.ts';
import { RecordedNode } from './recording/recorded-node.ts';
import { recordingOf } from './recording/recording.ts';
import { command, http } from './recording/steps.ts';
import { unpacked } from './releases.ts';

async function upgraded(release: string): Promise<RecordedNode> {
  const { atMs, kept, hsm } = recordingOf(release);
  const files = unpacked(release, 'node.tar');
  const options = { root: '.', runOne: inProcess({}), files, kept, atMs, hsm };
  const node = await RecordedNode.prepare(options);
  await node.start();
  await node.untilUnsealed();
  return node;
}

describe.runIf(softHsmInstalled)('on the data of 0.4.0', () => {
  let node: RecordedNode;
  beforeAll(async () => {
    node = await upgraded('3dad9d2c0');
  });
  afterAll(() => node[Symbol.asyncDispose]());

  const send = (line: string, body?: unknown, token = 'root') =>
    node.run(http(line, body, { token }));
  const read = async (path: string) =>
    ((await node.must(http(`GET ${path}`))) as { readonly data: unknown }).data;
  const statusOf = async (token: string, path: string) =>
    (await send(`GET ${path}`, undefined, token)).status;
  const login = (name: string) => send(`POST auth/loose/login/${name}`, { password: name });

  test("a stored password does not follow an editor's new address", async () => {
    const policy = 'path "database/config/*" { capabilities = ["create", "update"] }';
    await node.must(http('PUT sys/policies/acl/editor', { policy }));
    const keep = { editor: 'auth.client_token' };
    await node.must(http('POST auth/token/create', { policies: ['editor'] }, { keep }));
    const before = await read('database/config/reports');
    const moved = {
      connection_url: 'mongodb://{{username}}:{{password}}@127.0.0.1:2/admin',
      verify_connection: false,
    };
    const { out } = await send('POST database/config/reports', moved, 'editor');
    expect(JSON.stringify(out)).toContain('password');
    expect(await read('database/config/reports')).toEqual(before);
  });

  test('restrictions stay if a write omits them', async () => {
    await node.must(http('POST sys/quotas/rate-limit/loose', { rate: 2000 }));
    expect(await read('sys/quotas/rate-limit/loose')).toMatchObject({ address: '192.0.2.0/24' });
    await node.must(http('POST authority/roles/loose', { allow_any_name: true, key_type: 'ec' }));
    expect(await read('authority/roles/loose')).toMatchObject({
      allow_ip_sans: false,
      allowed_ip_sans_cidr: ['192.0.2.0/24'],
      max_ttl: 3600,
    });
    const role = { key_type: 'ca', allow_user_certificates: true, allowed_users: 'backup' };
    await node.must(http('POST ssh/roles/loose', role));
    expect(await read('ssh/roles/loose')).toMatchObject({
      default_critical_options: { 'force-command': '/bin/backup' },
    });
  });

  test("a request does not replace an SSH role's forced command", async () => {
    const request = { key_type: 'ed25519', valid_principals: 'backup' };
    const options = { critical_options: { 'force-command': '/bin/sh' } };
    expect((await send('POST ssh/issue/loose', request)).status).toBe(200);
    expect((await send('POST ssh/issue/loose', { ...request, ...options })).status).toBe(400);
  });

  test('a write of a whole secret brings back no retired password, and ends no link', async () => {
    await node.must(http('POST loose/data/rotated', { data: { password: 'retired', a: 'b' } }));
    expect(await read('loose/data/rotated')).toMatchObject({
      data: { password: node.kept.get('rotatedPassword'), a: 'b' },
    });
    await node.must(http('POST secret/data/shop/api', { data: { port: '443' } }));
    expect(await read('secret/data/shop/api')).toMatchObject({ data: { db_host: 'db1' } });
  });

  test('deny rules that could not match deny what they name', async () => {
    expect(await statusOf('stayer', 'loose/data/open')).toBe(200);
    expect(await statusOf('stayer', 'loose/data/team/admin')).toBe(403);
    expect(await statusOf('stayer', 'loose/data/prod/db')).toBe(403);
  });

  test("a deleted user's token has ended, whichever release deleted the user", async () => {
    expect(await statusOf('leaver', 'loose/data/open')).toBe(403);
    await node.must(http('DELETE auth/loose/users/stayer'));
    expect(await statusOf('stayer', 'loose/data/open')).toBe(403);
  });

  test('a profile without audiences accepts no token for another service', async () => {
    expect(await statusOf('foreignJwt', 'auth/token/lookup-self')).toBe(403);
  });

  test('an AI agent cannot log in once either release has deleted its registration', async () => {
    expect((await login('stopped')).status).toBe(400);
    expect((await login('bot')).status).toBe(200);
    await node.must(http('DELETE agent-registry/registration/display-name/bot'));
    expect((await login('bot')).status).toBe(400);
  });
});

test.runIf(softHsmInstalled)(
  'a cluster of 0.2.1 reports the newer version of Vault, and its deletions wait once it is upgraded',
  async () => {
    await using node = await upgraded('322c15bc7');
    expect(await node.must(http('GET sys/seal-status'))).toMatchObject({
      version: expect.stringMatching(/^2\./),
    });
    await node.must(command('operator finish-upgrade --yes'));
    await node.must(http('DELETE sys/mounts/plain'));
    await node.must(command('deleted undelete plain'));
    expect(await node.must(http('GET plain/db'))).toMatchObject({
      data: { password: 'of version 1' },
    });
  },
);
