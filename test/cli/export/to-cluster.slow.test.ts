import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sealPage } from '../../../src/plugins/features/export/transfer-page.ts';
import { systemKind } from '../../../src/vault/index.ts';
import { engines } from '../../harness/everything/engines.ts';
import { logins } from '../../harness/everything/logins.ts';
import type { Json } from '../../harness/everything/vault-api.ts';
import {
  fixtureFile,
  ONLY_SHARE,
  packed,
  realEntries,
  snapshotFiles,
} from '../../harness/written-snapshot.ts';
import { type Node, rule, startNode } from './export-node.ts';

let [here, there]: [Node, Node] = [undefined as never, undefined as never];
beforeAll(async () => {
  [here, there] = await Promise.all([startNode(), startNode()]);
}, 120_000);
afterAll(() => Promise.all([here, there].map((node) => node?.[Symbol.asyncDispose]())));

const command = (rest: string, to = there) =>
  `export to-cluster ${to.address} --to-token env:OTHER ${rest}`;

/** Creates a namespace with the secret `kv/key`. */
async function tenant(name: string) {
  await here.api.write(`sys/namespaces/${name}`);
  const api = here.api.in(name);
  await api.write('sys/mounts/kv', { type: 'kv' });
  await api.write('kv/key', { value: 'canary' });
  return api;
}

/** Begins a move like the command, and reads its pages without delivering them. */
async function beginMove(name: string) {
  const consent = await here.ask(command(`${name} --move`));
  await here.agree(consent);
  const { transfer } = await here.api.write('sys/export/send', { path: name, consent });
  const pageAt = (number: number) =>
    here.api.write('sys/export/page', { consent, transfer, number });
  const deliver = (page: string, to = there) =>
    to.api.send('POST sys/export/arrival', { at: name, page });
  return { pageAt, deliver };
}

describe('export to-cluster', { timeout: 240_000 }, () => {
  it('moves a tenant whose keys, logins and tokens keep working, redirects its clients, and moves it back', async () => {
    const bank = await tenant('bank');
    const held = new Map<string, Json>();
    const things = Object.entries({ ...engines, ...logins }).filter(
      ([name, { needsDatabase }]) => !needsDatabase && !name.startsWith('settings of engines'),
    );
    for (const [name, thing] of things) {
      // Quotas belong to the root namespace.
      if (name === 'policies') await thing.fill(bank, undefined as never).catch(() => undefined);
      else held.set(name, await thing.fill(bank, undefined as never));
    }
    const useIn = async ({ api }: Node, ...except: string[]) => {
      for (const [name, thing] of things)
        if (held.has(name) && !except.includes(name))
          await thing.use(api.in('bank'), held.get(name), undefined as never);
    };

    expect(await here.runAgreed(command('bank --move'))).toMatchObject({ status: 0 });
    await useIn(there);
    const { token } = held.get('tokens').login;
    for (const [path, headers] of [
      ['bank/apps/data/team/db', {}],
      ['apps/data/team/db', { 'x-vault-namespace': 'bank' }],
    ] as const) {
      const options = { headers: { ...headers, 'x-vault-token': token } };
      const response = await fetch(`${here.url}/v1/${path}`, options);
      expect([response.status, response.url]).toEqual([200, `${there.url}/v1/${path}`]);
    }
    const { err } = await here.run('kv get --namespace bank/shop/eu plain/key');
    expect(err).toContain(there.url);
    expect(await here.run(command('bank --move'))).toMatchObject({ status: 0 });

    await expect.poll(async () => (await here.api.send('LIST sys/namespaces')).status).toBe(404);
    expect(await there.runAgreed(command('bank --move', here))).toMatchObject({ status: 0 });
    await useIn(here, 'a second factor');
  });

  it('serves reads and refuses writes during a move, which continues after an interruption', async () => {
    const api = await tenant('cut');
    const { pageAt, deliver } = await beginMove('cut');
    for (const number of [0, 1])
      expect((await deliver((await pageAt(number)).page)).status).toBe(204);
    expect(await api.read('kv/key')).toEqual({ value: 'canary' });
    expect((await api.send('POST kv/key', { value: 'lost' })).status).toBe(503);
    expect((await there.api.send('GET sys/namespaces/cut')).status).toBe(404);
    expect((await here.api.send('POST sys/export/move/cut', { receipt: 'guessed' })).status).toBe(
      400,
    );
    expect((await here.api.send('DELETE sys/namespaces/cut')).status).toBe(503);

    expect(await here.run(command('cut --move'))).toMatchObject({ status: 0 });
    expect(await there.api.in('cut').read('kv/key')).toEqual({ value: 'canary' });
  });

  it('cannot cancel a move that has arrived, and finishes it instead', async () => {
    const api = await tenant('late');
    const { pageAt, deliver } = await beginMove('late');
    for (const number of [0, 1, 2]) await deliver((await pageAt(number)).page);
    expect((await here.run(command('late --move --cancel'))).err).toContain('it has arrived');
    expect((await api.send('POST kv/key', { value: 'lost' })).status).toBe(503);
    expect(await here.run(command('late --move'))).toMatchObject({ status: 0 });
    expect((await api.send('GET kv/key')).status).toBe(307);
  });

  it('sends a tenant again that was deleted there before the move finished', async () => {
    await tenant('undone');
    const { pageAt, deliver } = await beginMove('undone');
    for (const number of [0, 1, 2]) await deliver((await pageAt(number)).page);
    await there.api.ask('DELETE sys/namespaces/undone');
    expect((await here.run(command('undone --move'))).err).toContain('purge that first');
    await there.api.ask('POST sys/deleted/purge', { items: ['undone'] });
    expect(await here.run(command('undone --move'))).toMatchObject({ status: 0 });
    expect(await there.api.in('undone').read('kv/key')).toEqual({ value: 'canary' });
  });

  it('accepts writes again after --cancel, and sends no last page', async () => {
    const api = await tenant('stays');
    const { pageAt, deliver } = await beginMove('stays');
    for (const number of [0, 1]) await deliver((await pageAt(number)).page);
    // Without `--move`, too, because the namespace would otherwise stay read-only.
    expect(await here.run(command('stays --cancel'))).toMatchObject({ status: 0 });
    await api.write('kv/key', { value: 'new' });
    await expect(pageAt(2)).rejects.toThrow('interrupted');
    expect((await there.api.send('GET sys/namespaces/stays')).status).toBe(404);
  });

  it('sends pages that only the other cluster opens, unchanged and in order', async () => {
    await tenant('sealed');
    const { pageAt, deliver } = await beginMove('sealed');
    const pages: string[] = [];
    for (const number of [0, 1, 2]) pages.push((await pageAt(number)).page);
    const [plan = '', records = '', end = ''] = pages;
    const changed = Buffer.from(records, 'base64');
    expect(changed.toString('latin1')).toMatch(/^age-encryption.org\/v1\n/);
    changed.writeUInt8(changed.readUInt8(changed.length - 40) ^ 1, changed.length - 40);
    expect((await deliver(plan, here)).status).toBe(400);
    await deliver(plan);
    expect((await deliver(changed.toString('base64'))).status).toBe(400);
    expect((await deliver(end)).status).toBe(409);
    expect((await there.api.send('GET sys/namespaces/sealed')).status).toBe(404);
  });

  it('stores nothing outside the new path, whatever the pages say', async () => {
    const { recipient } = await there.api.read('sys/export/arrival?at=forged');
    const deliver = async (number: number, content: Json) => {
      const sealed = await sealPage({ ...content, format: 1, secret: 's', number }, recipient);
      const page = Buffer.from(sealed).toString('base64');
      return (await there.api.send('POST sys/export/arrival', { at: 'forged', page })).status;
    };
    const [root, fresh] = ['00'.repeat(16), '12'.repeat(16)];
    const planWith = (uuid: string, more: object) => {
      const namespaces = [{ below: '', record: { uuid, createdAtMs: 1 } }];
      return { kind: 'plan', plan: { dataFormat: 1, types: [], namespaces, ...more } };
    };
    const mount = { uuid: fresh, type: 'kv1', description: '', options: {}, createdAtMs: 1 };
    expect(await deliver(0, planWith(root, {}))).toBe(400);
    expect(await deliver(0, planWith(root, { mount }))).toBe(400);

    expect(await deliver(0, planWith(fresh, { into: { namespace: root, path: 'x' } }))).toBe(204);
    const value = Buffer.from(JSON.stringify({ ...mount, uuid: '34'.repeat(16) }));
    const records = [[root, systemKind.mount, ['planted'], value.toString('base64'), null]];
    expect(await deliver(1, { kind: 'records', part: 0, records })).toBe(204);
    expect(await there.api.read('sys/mounts')).not.toHaveProperty(['planted/']);
  });

  it('redirects no tokens over plain HTTP, and none of a later tenant with the same name', async () => {
    for (const { api } of [here, there]) await api.write('sys/namespaces/former');
    await here.api.in('former').write('sys/namespaces/part');
    const plain = await here.run(command('former/part --move --redirect-to http://b.example:8200'));
    expect(plain.err).toContain('must be https');
    expect(await here.runAgreed(command('former/part --move'))).toMatchObject({ status: 0 });
    const statusOf = async (line: string) => (await here.api.send(line)).status;
    expect(await statusOf('GET former/part/kv/key')).toBe(307);
    await expect
      .poll(() => statusOf('DELETE sys/namespaces/former'), { timeout: 30_000 })
      .toBeLessThan(300);
    await here.api.write('sys/namespaces/former');
    expect(await statusOf('GET former/part/kv/key')).toBe(404);
  });

  it('copies a namespace without its tokens, a mount and a folder, and replaces nothing', async () => {
    const api = await tenant('model');
    await api.write('sys/mounts/db', { type: 'database' });
    await api.write('sys/mounts/transit', { type: 'transit' });
    const { ciphertext } = await api.write('transit/encrypt/k', { plaintext: 'YQ==' });
    await api.write('sys/auth/userpass', { type: 'userpass' });
    await api.write('auth/userpass/users/ana', { password: 'right' });
    const { client_token } = await api.login('userpass/login/ana', { password: 'right' });

    const { status, out } = await here.runAgreed(command('model --as twin'));
    expect(status).toBe(0);
    expect(out).toMatch(/model\/db\/: this engine manages accounts/);
    const twin = there.api.in('twin');
    expect(await twin.login('userpass/login/ana', { password: 'right' })).toBeTruthy();
    expect((await twin.as(client_token).send('GET auth/token/lookup-self')).status).toBe(403);
    await api.write('kv/key', { value: 'still writable' });

    expect((await here.runAgreed(command('model/transit --as keys'))).status).toBe(0);
    expect((await there.api.write('keys/decrypt/k', { ciphertext })).plaintext).toBe('YQ==');

    for (const path of ['team/a', 'teams/b', 'team'])
      await here.api.write(`secret/data/${path}`, { data: { path } });
    expect((await here.runAgreed(command('secret/team'))).err).toContain('mount.in-use');
    expect((await here.run(command('secret/team --as part'))).status).toBe(0);
    expect((await there.api.read('part/data/team/a')).data).toEqual({ path: 'team/a' });
    expect((await there.api.ask('LIST part/metadata')).data.keys).toEqual(['team/']);
  });

  it('sends nothing of an import before its cut-over, and then moves a tenant with the tokens of the old vault', async () => {
    await using from = await startNode();
    const [snapshot, shares] = [join(from.home, 'snapshot'), join(from.home, 'shares')];
    const entries = await realEntries();
    // After the cut-over, these engines would contact their servers.
    for (const [path, value] of entries)
      if (
        path.includes('core/mounts/') &&
        /"type":"(?:database|rabbitmq|(?:open)?ldap|kubernetes|aws)"/.test(value.toString())
      )
        entries.delete(path);
    writeFileSync(snapshot, packed(await snapshotFiles(entries)));
    writeFileSync(shares, ONLY_SHARE);
    await from.run(`import snapshot ${snapshot} --shares @${shares}`);
    expect((await from.api.read('sys/import/status')).phase).toBe('imported');
    const types = Object.values<Json>(await from.api.read('sys/mounts')).map(({ type }) => type);
    expect(
      types.filter((type) => !/^(?:kv|transit|pki|ssh|totp|system|identity|cubbyhole)$/.test(type)),
    ).toEqual([]);
    for (const rest of ['shop --move', 'shop --as held', 'transit --as held'])
      expect((await from.runAgreed(command(rest))).err).toContain('import cut-over');
    expect((await from.api.send('GET sys/export/move/shop')).status).toBe(404);

    const enforcements = async () =>
      (await from.api.ask('LIST identity/mfa/login-enforcement')).data.keys;
    const before = await enforcements();
    expect(await from.run('import cut-over --yes')).toMatchObject({ status: 0 });
    expect(await enforcements()).toEqual(before);
    expect(await from.run(command('shop --move'))).toMatchObject({ status: 0 });
    const { token } = JSON.parse(readFileSync(fixtureFile('credentials.json'), 'utf8')).namespaces;
    expect(await there.api.in('shop/eu').as(token).read('plain/key')).toEqual({ of: 'eu' });
  });

  it('moves an ML-DSA key and a MongoDB connection, and copies no ACME engine', async () => {
    const api = await tenant('recent');
    for (const type of ['transit', 'database', 'acme'])
      await api.write(`sys/mounts/${type}`, { type });
    await api.write('transit/keys/k', { type: 'mldsa-65' });
    const { signature } = await api.write('transit/sign/k', { input: 'YQ==' });
    await api.write('database/config/m', {
      plugin_name: 'mongodb-database-plugin',
      connection_url: 'mongodb://{{username}}:{{password}}@db.example/admin',
      username: 'vault',
      password: 'canary',
      verify_connection: false,
    });
    const connection = await api.read('database/config/m');
    const copied = await here.runAgreed(command('recent --as recent-copy'));
    expect(copied.out).toContain('recent/acme/: this engine orders certificates');
    expect(await here.runAgreed(command('recent --move'))).toMatchObject({ status: 0 });
    for (const at of ['recent', 'recent-copy'])
      expect(
        (await there.api.in(at).write('transit/verify/k', { input: 'YQ==', signature })).valid,
      ).toBe(true);
    expect(await there.api.in('recent').read('database/config/m')).toEqual(connection);
    expect(await there.api.in('recent').read('sys/mounts')).toHaveProperty(['acme/']);
  });

  it('copies everything into a namespace', async () => {
    await tenant('inner');
    expect(await here.runAgreed(command('--as whole'))).toMatchObject({ status: 0 });
    expect(await there.api.in('whole/inner').read('kv/key')).toEqual({ value: 'canary' });
  });

  it('refuses a token that may not read every secret, and a locked namespace inside', async () => {
    const api = await tenant('guarded');
    const policy = rule('*', 'read', 'list', 'update', 'sudo') + rule('guarded/kv/key', 'deny');
    const token = await here.tokenFor('almost', policy);
    expect((await here.runAgreed(command('guarded'), token)).err).toContain('permission-denied');
    await api.write('sys/namespaces/in');
    await api.write('sys/namespaces/api-lock/lock/in');
    expect((await here.runAgreed(command('guarded'))).err).toContain('namespace.locked');
    expect((await there.api.send('GET sys/namespaces/guarded')).status).toBe(404);
  });
});
