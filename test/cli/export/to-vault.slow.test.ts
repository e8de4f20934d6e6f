// The other vault is a second node, which is used only through the part of Vault's API that OpenBao has, too.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { engines } from '../../harness/everything/engines.ts';
import { logins } from '../../harness/everything/logins.ts';
import type { Json } from '../../harness/everything/vault-api.ts';
import { type Node, rule, startNode } from './export-node.ts';

let [source, target]: [Node, Node] = [undefined as never, undefined as never];
beforeAll(async () => {
  [source, target] = await Promise.all([startNode(), startNode()]);
}, 120_000);
afterAll(() => Promise.all([source, target].map((node) => node?.[Symbol.asyncDispose]())));

const command = (rest: string) =>
  `export to-vault ${target.url} --to-token env:OTHER ${rest}`.trim();
const things = { ...engines, ...logins };
const fill = (name: string) => things[name]?.fill(source.api, undefined as never);
const use = (name: string, held?: Json) => things[name]?.use(target.api, held, undefined as never);

describe('export to-vault', { timeout: 240_000 }, () => {
  it('brings secrets, keys and logins that work there, and --verify confirms it', async () => {
    const held = new Map<string, Json>();
    for (const name of [
      'versions of secrets',
      'secrets without versions',
      'transit ciphertexts',
      'transit signatures',
      'an SSH authority',
      'one-time codes',
      'policies',
      'a signed login',
    ])
      held.set(name, await fill(name));
    const { root } = await fill('a certificate authority');
    const { revoked } = await fill('certificates and their revocation list');
    await fill('a password');
    await fill('namespaces');

    const keyless = await source.run(command(''));
    expect(keyless.status).toBe(2);
    expect(keyless.out).toMatch(/transit\/keys\/rsa-2048: .*consent/);
    expect(keyless.out).toMatch(/users\/ana: the user needs a new password/);
    expect((await target.api.send('LIST transit/keys')).status).toBe(404);

    expect(await source.runAgreed(command('--with-keys'))).toMatchObject({
      status: 0,
      out: expect.stringContaining('The export is done'),
    });
    expect(await source.run(command('--verify'))).toMatchObject({ status: 0 });
    for (const [name, credentials] of held) await use(name, credentials);
    const issued = await target.api.write('pki/issue/web', { common_name: 'n.example.com' });
    expect(issued.issuing_ca.trim()).toBe(root.trim());
    expect((await target.api.read(`pki/cert/${revoked}`)).revocation_time).toBeGreaterThan(0);
    expect(await target.api.in('shop/eu').read('plain/key')).toEqual({ of: 'eu' });
  });

  it('brings a stopped AI agent as a disabled entity', async () => {
    const { id } = await source.api.write('identity/entity', { name: 'stopped' });
    await source.api.write('agent-registry/register', { display_name: 'stopped', entity_id: id });
    expect(await source.api.read('identity/entity/name/stopped')).not.toHaveProperty(
      'stopped_agent',
    );
    await source.api.send('DELETE agent-registry/registration/display-name/stopped');
    await source.run(command(''));
    expect((await target.api.read('identity/entity/name/stopped')).disabled).toBe(true);
  });

  it('continues a history, and replaces a different one only with --overwrite', async () => {
    const put = (node: Node, name: string, value: string) =>
      node.api.write(`secret/data/team/${name}`, { data: { value } });
    const valueOf = async (name: string) =>
      (await target.api.read(`secret/data/team/${name}`)).data.value;
    for (const name of ['grown', 'forked', 'deleted']) await put(source, name, 'first');
    await put(source, 'deleted', 'second');
    await source.api.write('secret/data/outside', { data: {} });
    expect((await source.run(command('secret/team'))).status).toBe(0);
    expect((await target.api.send('GET secret/data/outside')).status).toBe(404);

    for (const name of ['grown', 'forked']) await put(source, name, 'canary-source');
    await put(target, 'forked', 'canary-target');
    await source.api.write('secret/delete/team/deleted', { versions: [2] });
    const verified = await source.run(command('secret/team --verify'));
    expect(verified.status).toBe(3);
    expect(verified.out).toContain('Incomplete: 3 ');
    expect(await valueOf('grown')).toBe('first');

    const { status, out } = await source.run(command('secret/team'));
    expect(status).toBe(2);
    expect(out).toContain('secret/team/forked: its version 2 is different there');
    expect(out + verified.out).not.toContain('canary');
    expect([await valueOf('grown'), await valueOf('forked')]).toEqual([
      'canary-source',
      'canary-target',
    ]);
    expect(await valueOf('deleted')).toBe('second');

    expect((await source.run(command('secret/team --overwrite'))).status).toBe(0);
    expect(await valueOf('forked')).toBe('canary-source');
    expect((await target.api.send('GET secret/data/team/deleted')).status).toBe(404);
  });

  it('appends a version despite other custom metadata, which stay as they are', async () => {
    const run = () => source.run(command('secret/tagged'));
    for (const n of ['1', '2']) {
      await source.api.write('secret/data/tagged/a', { data: { n } });
      await source.api.write('secret/metadata/tagged/a', { custom_metadata: { n } });
      expect((await run()).status).toBe(n === '1' ? 0 : 2);
    }
    const read = () => target.api.read('secret/data/tagged/a');
    expect(await read()).toMatchObject({
      data: { n: '2' },
      metadata: { custom_metadata: { n: '1' } },
    });

    await target.api.write('secret/data/tagged/a', { data: { n: 'own' } });
    expect((await run()).status).toBe(2);
    expect((await read()).data).toEqual({ n: 'own' });
  });

  it("resumes under a limit that it has raised, but leaves the target's own", async () => {
    const path = 'secret/metadata/raised/a';
    const run = (variables = {}) =>
      source.run(command('secret/raised --accept-policy *'), undefined, variables);
    for (const n of [1, 2, 3]) await source.api.write('secret/data/raised/a', { data: { n } });
    await source.api.write(path, { max_versions: 2 });
    const policy = rule('secret/*', 'create', 'read', 'update') + rule('secret/data/*', 'read');
    expect((await run({ OTHER: await target.tokenFor('no-versions', policy) })).status).toBe(2);
    expect((await target.api.read(path)).max_versions).toBe(3);
    await target.api.write('secret/data/raised/a', { data: { n: 1 } });

    expect((await run()).status).toBe(0);
    const stored = await target.api.read(path);
    expect(stored).toMatchObject({ max_versions: 2, current_version: 3 });
    expect(stored.custom_metadata ?? {}).toEqual({});
    await target.api.write(path, { max_versions: 3 });
    expect((await run()).out).toContain('its metadata differ');
  });

  it('does not take another key with the same name and settings for the same', async () => {
    await Promise.all(
      [source, target].map(async ({ api }, at) => {
        await api.write('sys/mounts/twins', { type: 'transit' });
        await api.write('twins/keys/k', { type: 'hmac', key_size: 32 });
        await api.write('sys/mounts/codes', { type: 'totp' });
        await api.write('codes/keys/k', { key: (at === 0 ? 'A' : 'B').repeat(32), digits: 8 });
      }),
    );
    for (const mount of ['twins', 'codes'])
      expect((await source.run(command(`${mount} --verify`))).out).toContain('another key there');
  });

  it('holds back users who would lose their second factor', async () => {
    await fill('a second factor');
    const { status, out } = await source.run(command('auth/admins'));
    expect(status).toBe(2);
    expect(out).toContain('second factor');
    expect((await target.api.send('GET auth/admins/users/bo')).status).toBe(404);
  });

  it('holds back a secret that a client of the namespace above could read, until its policy is accepted', async () => {
    await target.api.write('sys/namespaces/tenant');
    await target.tokenFor('landlord', rule('tenant/plain/a/*', 'read'));
    const { out } = await source.run(command('plain --to-namespace tenant'));
    expect(out).toMatch(/plain\/a\/b: it is held back.*"landlord"/);
    const names = async () => (await target.api.in('tenant').ask('LIST plain')).data.keys;
    expect(await names()).toEqual(['config']);
    await source.run(command('plain --to-namespace tenant --accept-policy landlord'));
    expect(await names()).toEqual(['a/', 'config']);
  });

  it('refuses itself, a wrong token and an address without TLS', async () => {
    const refusal = async (url: string, token = 'OTHER') =>
      (await source.run(`export to-vault ${url} --to-token env:${token}`)).err;
    expect(await refusal(source.url)).toContain('into itself');
    expect(await refusal(target.url, 'SHARE')).toContain('check the token');
    expect(await refusal(target.url.replace('127.0.0.1', '[::ffff:7f00:1]'))).toContain(
      'Invalid address',
    );
  });
});
