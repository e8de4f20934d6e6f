import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { VaultHttp } from '../../../src/client/vault-http/index.ts';
import { engines } from '../../harness/everything/engines.ts';
import { logins } from '../../harness/everything/logins.ts';
import { type Json, VaultApi } from '../../harness/everything/vault-api.ts';
import { hasHashicorpVault, VAULT_VERSIONS } from '../../harness/servers/hashicorp-vault.ts';
import { serverIdentity } from '../../harness/servers/own-server.ts';
import { rule } from './export-node.ts';
import {
  addAlias,
  type ExportPair,
  mountVersioned,
  namesIn,
  startExportPair,
} from './export-pair.ts';

const DONE = { status: 0, faults: '', warnings: expect.any(String) };
const things = { ...engines, ...logins };
const putPolicy = (vault: VaultApi, name: string, policy: string) =>
  vault.write(`sys/policies/acl/${name}`, { policy });
const mount = (vault: VaultApi, type: string) => vault.write(`sys/mounts/${type}`, { type });
const enable = (vault: VaultApi, type: string) => vault.write(`sys/auth/${type}`, { type });

async function appLogin(vault: VaultApi, role: string): Promise<VaultApi> {
  const { role_id } = await vault.read(`auth/approle/role/${role}/role-id`);
  const { secret_id } = await vault.write(`auth/approle/role/${role}/secret-id`);
  return vault.as((await vault.login('approle/login', { role_id, secret_id })).client_token);
}

describe.runIf(hasHashicorpVault).each(VAULT_VERSIONS)(
  'export to Vault %s',
  { timeout: 600_000 },
  (version) => {
    let pair: ExportPair;
    beforeAll(async () => {
      pair = await startExportPair({ version, identity: await serverIdentity() });
    }, 240_000);
    afterAll(() => pair?.[Symbol.asyncDispose]());

    it('takes a default set-up into a fresh Vault, where its credentials work', async () => {
      const { target, run } = pair;
      const source = pair.node.api;
      await mount(source, 'transit');
      await mount(source, 'pki');
      const root = await source.write('pki/root/generate/internal', {
        common_name: 'Root',
        key_type: 'ec',
      });
      await source.write('pki/config/cluster', { path: 'https://ca.example/v1/pki' });
      await source.write('pki/roles/web', { allow_any_name: true, key_type: 'ec', ttl: '1h' });
      await source.write('transit/keys/k');
      const { ciphertext } = await source.write('transit/encrypt/k', { plaintext: 'YQ==' });
      await source.write('transit/keys/rsa', { type: 'rsa-2048' });
      const withRsa = await source.write('transit/encrypt/rsa', { plaintext: 'Yg==' });
      await source.write('secret/data/config', { data: { a: 1 } });
      await putPolicy(source, 'reader', rule('apps/data/team/*', 'read'));
      await putPolicy(source, 'admin', rule('*', 'read', 'update', 'sudo'));
      await source.write('auth/token/roles/ops', { allowed_policies: ['admin'] });
      await source.write('sys/quotas/rate-limit/all', { rate: 50_000 });
      await source.write('identity/oidc/role/web', { key: 'default' });
      for (const type of ['github', 'oidc', 'aws', 'gcp', 'azure']) await enable(source, type);
      for (const type of ['aws', 'database']) await mount(source, type);
      await source.write('database/config/main', {
        plugin_name: 'postgresql-database-plugin',
        connection_url: 'postgresql://{{username}}:{{password}}@db.example/app',
        username: 'vault',
        password: 'password',
        verify_connection: false,
      });
      await source.write('database/roles/app', {
        db_name: 'main',
        creation_statements: 'SELECT 1',
      });
      const held = new Map<string, Json>();
      for (const name of [
        'versions of secrets',
        'secrets without versions',
        'transit signatures',
        'an SSH authority',
        'one-time codes',
        'a signed login',
        'settings of engines for other servers',
        'settings of logins at other servers',
      ])
        held.set(name, await things[name]?.fill(source, undefined as never));
      for (const name of ['a password', 'a secret id', 'identities with their ids'])
        await things[name]?.fill(source, undefined as never);
      const { id } = await source.read('identity/group/name/team');
      await putPolicy(source, 'own', rule(`plain/{{identity.groups.ids.${id}.name}}`, 'read'));
      await source.write('identity/group/name/team', { policies: ['own'] });
      await source.write('plain/team', { a: 1 });

      expect(await run('--with-keys')).toEqual(DONE);
      expect(await run('--verify')).toEqual(DONE);
      for (const [name, credentials] of held)
        await things[name]?.use(target, credentials, undefined as never);
      expect((await target.write('transit/decrypt/k', { ciphertext })).plaintext).toBe('YQ==');
      expect((await target.write('transit/decrypt/rsa', withRsa)).plaintext).toBe('Yg==');
      expect((await target.write('pki/issue/web', { common_name: 'a' })).issuing_ca).toBe(
        root.certificate.trim(),
      );
      const roleId = 'auth/approle/role/web/role-id';
      expect(await target.read(roleId)).toEqual(await source.read(roleId));
      const app = await appLogin(target, 'web');
      await target.write('auth/people/users/ana/password', { password: 'new' });
      const asAna = async () =>
        target.as((await target.login('people/login/ana', { password: 'new' })).client_token);
      for (const path of ['apps/data/home/ana', 'plain/team'])
        expect(await (await asAna()).read(path)).toBeDefined();

      // The clients that have arrived follow later changes, and keep their new credentials.
      await appLogin(source, 'web');
      await source.write('apps/data/team/new', { data: { a: 1 } });
      await source.write('sys/quotas/rate-limit/later', { path: 'apps/', rate: 50_000 });
      expect((await run('')).faults).toMatch(/^sys\/quotas.*would limit the target's clients$/);
      await putPolicy(source, 'reader', rule('apps/data/*', 'read'));
      await source.write('auth/people/users/ana', { token_ttl: 60 });
      await source.write('identity/group/name/builders', { metadata: { a: 'b' } });
      await source.write('identity/entity/name/ana', { metadata: { desk: '8' } });
      expect(await run('--with-keys --overwrite')).toEqual(DONE);
      for (const client of [app, await asAna()])
        expect(await client.read('apps/data/top')).toBeDefined();
    });

    it('writes nothing of a namespace into the root of a Vault without namespaces', async () => {
      const { source, target, run } = await pair.fresh();
      await putPolicy(source, 'outer', rule('*', 'read'));
      expect((await run('--to-namespace shop --overwrite')).faults).toContain('no such namespace');
      expect(await namesIn(target, 'sys/policies/acl')).not.toContain('outer');
      await source.write('sys/namespaces/inner');
      await putPolicy(source.in('inner'), 'inner', rule('*', 'read'));
      expect((await run()).faults).toContain('has no namespaces');
      expect(await namesIn(target, 'sys/policies/acl')).not.toContain('inner');
    });

    it("gives the target's users no entity of the source, with or without one of their own", async () => {
      const { source, target, run } = await pair.fresh();
      await putPolicy(source, 'admin', rule('kv/*', 'read'));
      for (const vault of [source, target]) await enable(vault, 'userpass');
      for (const name of ['alice', 'bo']) {
        for (const vault of [source, target])
          await vault.write(`auth/userpass/users/${name}`, { password: 'old' });
        await source.write('identity/entity', { name, policies: ['admin'] });
        await addAlias(source, name, 'userpass', name);
      }
      await target.write('identity/entity', { name: 'left', disabled: true });
      await addAlias(target, 'left', 'userpass', 'Alice');
      const { faults } = await run('--overwrite');
      expect(faults).toContain('belongs to identity/entity/name/left');
      expect(faults).toContain('would apply to auth/userpass/users/bo');
      await expect(target.login('userpass/login/alice', { password: 'old' })).rejects.toThrow(
        '403',
      );
      expect((await target.login('userpass/login/bo', { password: 'old' })).policies).toEqual([
        'default',
      ]);
    });

    it('keeps a revoked certificate out, and holds roles back until their CRL has arrived', async () => {
      const { source, target, run } = await pair.fresh();
      await mount(source, 'pki');
      const { certificate } = await source.write('pki/root/generate/internal', {
        common_name: 'Root',
        key_type: 'ec',
      });
      await source.write('pki/roles/any', { allow_any_name: true, key_type: 'ec', ttl: '1h' });
      const valid = await source.write('pki/issue/any', { common_name: 'a' });
      const revoked = await source.write('pki/issue/any', { common_name: 'b' });
      const putCrl = async (vault: VaultApi) => {
        await enable(vault, 'cert');
        await source.read('pki/crl/rotate');
        await vault.write('auth/cert/crls/l', {
          crl: (await source.read('pki/cert/crl')).certificate,
        });
      };
      await putCrl(target);
      await source.write('pki/revoke', { serial_number: revoked.serial_number });
      await putCrl(source);
      await source.write('auth/cert/certs/web', { certificate });
      expect((await run()).faults).toMatch(/certs\/web: it is held back.*crls\/l/);
      expect(await namesIn(target, 'auth/cert/certs')).toEqual([]);
      expect(await run('--with-keys --overwrite')).toEqual(DONE);
      const logIn = async (client: Json) => {
        const identity = { certificate: client.certificate, privateKey: client.private_key };
        using http = new VaultHttp({
          addresses: [pair.vault.tlsUrl],
          skipsVerification: true,
          retriesMax: 0,
          ...identity,
        });
        return await new VaultApi(http).login('cert/login', {});
      };
      expect((await logIn(valid)).policies).toEqual(['default']);
      await expect(logIn(revoked)).rejects.toThrow('constraints');
    });

    it('holds back a role whose policy is rejected, taken or not enforced', async () => {
      const { source, target, run } = await pair.fresh();
      const approval =
        'control_group = { factor "a" { identity { group_names = ["a"]\napprovals = 1 } } }';
      const policies = {
        fine: rule('kv/a', 'read'),
        rejected: rule('kv/a', 'deny') + rule('kv/*', 'scan'),
        taken: rule('kv/a', 'read'),
        approved: `path "kv/a" { capabilities = ["read"]\n${approval} }`,
        templated: rule('kv/{{identity.entity.metadata.team}}', 'deny'),
      };
      await enable(source, 'approle');
      for (const [name, policy] of Object.entries(policies)) await putPolicy(source, name, policy);
      for (const name of [...Object.keys(policies), 'absent'])
        await source.write(`auth/approle/role/${name}`, { token_policies: ['fine', name] });
      await source.write('auth/token/roles/glob', { allowed_policies_glob: ['abs*'] });
      for (const name of ['taken', 'absent']) await putPolicy(target, name, rule('*', 'read'));
      expect((await run()).status).toBe(2);
      expect(await namesIn(target, 'auth/approle/role')).toEqual(['fine']);
      expect(await namesIn(target, 'auth/token/roles')).toEqual([]);
      await run('--accept-policy taken');
      expect(await namesIn(target, 'auth/approle/role')).toEqual(['fine', 'taken']);
    });

    it("holds back rights and secrets that the target's tokens would gain", async () => {
      const { source, target, run } = await pair.fresh();
      await mount(source, 'kv');
      for (const name of ['open', 'shut']) await source.write(`kv/${name}`, { a: 1 });
      await putPolicy(source, 'later', rule('other/*', 'read'));
      await putPolicy(target, 'wide', rule('kv/*', 'read', 'subscribe') + rule('kv/shut', 'deny'));
      await enable(source, 'approle');
      for (const name of ['job', 'web'])
        await source.write(`auth/approle/role/${name}`, { token_ttl: 60 });
      await putPolicy(target, 'admin', rule('*', 'create', 'update', 'sudo'));
      await putPolicy(target, 'issuer', rule('auth/approle/role/job/secret-id', 'update'));
      await target.write('auth/token/create', { policies: ['wide', 'later', 'admin', 'issuer'] });
      const { faults } = await run('--overwrite --accept-policy admin');
      expect(faults).toMatch(/kv\/open: it is held back.*"wide"/);
      expect(await namesIn(target, 'kv')).toEqual(['shut']);
      expect(await namesIn(target, 'auth/approle/role')).toEqual(['web']);
      expect(await namesIn(target, 'sys/policies/acl')).not.toContain('later');
      expect(await run('--accept-policy *')).toEqual(DONE);
    });

    it('exports a folder with a token for it alone, and reports versions that the target drops', async () => {
      const { source, target, run } = await pair.fresh();
      for (const vault of [source, target]) await mountVersioned(vault, 'kv');
      await target.write('kv/config', { max_versions: 2 });
      await putPolicy(target, 'team', rule('kv/+/team/*', 'create', 'read', 'update'));
      const { auth } = await target.ask('POST auth/token/create', { policies: ['team'] });
      const file = join(pair.node.home, 'narrow');
      writeFileSync(file, auth.client_token, { mode: 0o600 });
      expect((await run(`--to-token @${file}`, '/kv/team')).faults).toContain(
        'Cannot check who has access',
      );
      const narrowly = () => run(`--to-token @${file} --accept-policy *`, '/kv/team');
      for (const n of [1, 2]) {
        await source.write('kv/data/team/a', { data: { n } });
        expect(await narrowly()).toEqual(DONE);
        expect((await target.read('kv/data/team/a')).data).toEqual({ n });
      }
      for (const n of [1, 2, 3]) await source.write('kv/data/team/b', { data: { n } });
      expect((await narrowly()).faults).toContain('not retained its version 1');
    });

    it("holds back roles that would reach the target's own items, whatever their names", async () => {
      const { source, target, run } = await pair.fresh();
      const paths = {
        same: 'kv/same',
        other: 'kv/other',
        key: 'transit/decrypt/k',
        policies: 'sys/policies/acl/*',
        people: 'identity/entity/id/*',
        mounts: 'sys/mounts/transit',
      };
      for (const [side, vault] of [source, target].entries()) {
        for (const type of ['kv', 'transit', 'rabbitmq']) await mount(vault, type);
        await vault.write('kv/same', { a: 1 });
        await vault.write('kv/other', { side });
        await vault.write('transit/keys/k');
        for (const [name, path] of Object.entries(paths))
          await putPolicy(vault, name, rule(path, 'read', 'update'));
      }
      await target.write('transit/keys/own');
      await putPolicy(target, 'own', rule('own', 'read'));
      await target.write('identity/entity', { name: 'own', policies: ['own'] });
      await source.write('rabbitmq/roles/worker', { tags: 'administrator' });
      await enable(source, 'approle');
      for (const name of Object.keys(paths))
        await source.write(`auth/approle/role/${name}`, { token_policies: [name] });
      await run('', '/auth/approle');
      expect(await namesIn(target, 'auth/approle/role')).toEqual(['same']);
      expect((await run()).faults).toMatch(/worker: it is held back.*config\/connection/);
      // The secret is replaced, but the key can't leave without a consent.
      await run('--overwrite');
      expect(await namesIn(target, 'auth/approle/role')).toEqual(['other', 'same']);
    });

    it('gives no policy to the password of a user whom the target has added to an exported method', async () => {
      const { source, target, run } = await pair.fresh();
      await enable(source, 'userpass');
      await putPolicy(source, 'admin', rule('kv/*', 'read'));
      expect(await run()).toEqual(DONE);
      await target.write('auth/userpass/users/bo', { password: 'old' });
      await source.write('auth/userpass/users/bo', { password: 'new', token_policies: ['admin'] });
      expect(await run('--overwrite')).toEqual(DONE);
      expect(await namesIn(target, 'auth/userpass/users')).toEqual(['bo']);
      await expect(target.login('userpass/login/bo', { password: 'old' })).rejects.toThrow('400');
    });

    it("neither deletes nor pushes out the target's versions without --overwrite", async () => {
      const { source, target, run } = await pair.fresh();
      for (const [side, vault] of [source, target].entries()) {
        await mountVersioned(vault, 'kv');
        await vault.write('kv/metadata/full', { max_versions: 2 });
        for (const name of ['destroyed', 'full'])
          for (const n of [side, 2]) await vault.write(`kv/data/${name}`, { data: { n } });
      }
      await source.write('kv/destroy/destroyed', { versions: [1] });
      await source.write('kv/data/full', { data: { n: 3 } });
      expect((await run()).faults.split('\n')).toHaveLength(2);
      for (const name of ['destroyed', 'full'])
        expect((await target.read(`kv/data/${name}?version=1`)).data).toEqual({ n: 1 });
      expect(await run('--overwrite')).toEqual(DONE);
      expect(await run('--verify')).toEqual(DONE);
    });

    it.each(['kv/metadata/a', 'kv/config'])(
      'brings the versions above a lowered limit in %s',
      async (path) => {
        const { source, target, run } = await pair.fresh();
        await mountVersioned(source, 'kv');
        for (const n of [1, 2, 3, 4, 5, 6]) await source.write('kv/data/a', { data: { n } });
        await source.write(path, { max_versions: 2 });
        expect(await run()).toEqual(DONE);
        expect(await run('--verify')).toEqual(DONE);
        expect((await target.read('kv/data/a?version=1')).data).toEqual({ n: 1 });
        expect((await target.read(path)).max_versions).toBe(2);
        expect((await target.read('kv/metadata/a')).custom_metadata ?? {}).toEqual({});
      },
    );

    it('leaves no key that Vault would misread, and nothing without its restriction', async () => {
      const { source, target, run } = await pair.fresh();
      for (const type of ['transit', 'pki']) await mount(source, type);
      await source.write('transit/keys/x', { type: 'xchacha20-poly1305' });
      for (const name of ['strict', 'used'])
        await source.write(`pki/roles/${name}`, { not_after_bound: 'forbid' });
      await mount(target, 'pki');
      await target.write('pki/roles/used', { allowed_domains: ['a.example'] });
      const used = await target.read('pki/roles/used');
      const { id } = await source.write('identity/entity', { name: 'agent' });
      await source.write('agent-registry/register', {
        display_name: 'agent',
        entity_id: id,
        ceiling_policies: ['low'],
      });
      await source.write('sys/mounts/nested/kv', { type: 'kv' });
      await source.write('nested/kv/a', { a: 1 });
      await target.write('sys/mounts/nested', { type: 'kv' });
      const { faults } = await run('--with-keys --overwrite');
      expect(faults).toContain('no keys of the type xchacha20-poly1305');
      expect(faults).toContain('ignores not_after_bound');
      expect(await namesIn(target, 'pki/roles')).toEqual(['used']);
      expect(await target.read('pki/roles/used')).toEqual(used);
      for (const list of ['transit/keys', 'nested'])
        expect(await namesIn(target, list)).toEqual([]);
      expect((await target.read('identity/entity/name/agent')).disabled).toBe(true);
    });
  },
);
