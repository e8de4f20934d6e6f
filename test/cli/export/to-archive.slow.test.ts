import { execFileSync, spawnSync } from 'node:child_process';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { engines } from '../../harness/everything/engines.ts';
import type { Json } from '../../harness/everything/vault-api.ts';
import { type Node, rule, startNode } from './export-node.ts';

let node: Node;
let [identity, recipient, files] = ['', '', 0];
beforeAll(async () => {
  node = await startNode();
  identity = join(node.home, 'identity');
  execFileSync('age-keygen', ['-o', identity], { stdio: 'ignore' });
  recipient = execFileSync('age-keygen', ['-y', identity], { encoding: 'utf8' }).trim();
  for (const name of [
    'versions of secrets',
    'secrets without versions',
    'a certificate authority',
    'one-time codes',
  ])
    await engines[name]?.fill(node.api, undefined as never);
  await node.api.write('sys/mounts/transit', { type: 'transit' });
  await node.api.write('transit/keys/locked');
  await node.api.write('transit/keys/free', { exportable: true, allow_plaintext_backup: true });
  await node.api.write('sys/namespaces/shop');
  await node.api.in('shop').write('sys/mounts/kv', { type: 'kv' });
  await node.api.in('shop').write('kv/key', { of: 'shop' });
}, 120_000);
afterAll(() => node?.[Symbol.asyncDispose]());

function newArchive(rest: string) {
  const file = join(node.home, `${++files}.age`);
  return { file, line: `export to-archive ${file} --recipient ${recipient} ${rest}`.trim() };
}

function linesOf(file: string): Json[] {
  const text = execFileSync('age', ['-d', '-i', identity, file], { encoding: 'utf8' });
  return text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
}

const at = (lines: Json[], path: string) => lines.filter((line) => line.path === path);

describe('export to-archive', { timeout: 120_000 }, () => {
  it('writes everything that a token reads into a file that age opens, and names the rest', async () => {
    const { file, line } = newArchive('');
    const { status, out } = await node.run(line);
    expect(status).toBe(0);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    const lines = linesOf(file);
    expect(lines[0]).toMatchObject({ kind: 'begin', format: 1 });
    expect(lines.at(-1)).toMatchObject({ kind: 'end', faults: 0 });
    expect(at(lines, 'apps/team/db')).toMatchObject([
      { kind: 'metadata', data: { custom_metadata: { owner: 'ana' } } },
      { kind: 'version', version: 3, data: { n: 3 } },
      { kind: 'secret', version: 4, data: { n: 4 } },
    ]);
    expect(at(lines, 'apps/top').at(-1).data).toEqual({ text: 'größe ✓', list: [1, { a: null }] });
    expect(at(lines, 'kv/key')).toMatchObject([{ namespace: 'shop', data: { of: 'shop' } }]);
    expect(lines.filter((one) => one.protected).map((one) => one.path)).toEqual([
      'transit/keys/free',
    ]);
    expect(out).toMatch(/transit\/keys\/locked: .*consent/);
    expect(out).toContain('apps/team/db: not exported: the deleted version 2');
    expect(out).toMatch(/not exported \(\d+\): tokens/);

    const cut = spawnSync('age', ['-d', '-i', identity], {
      input: readFileSync(file).subarray(0, -1),
    });
    expect(cut.status).not.toBe(0);
    expect((await node.run(line)).err).toContain('already exists');
  });

  it('contains keys only after a custodian has consented, and the consent ends with the export', async () => {
    const { file, line } = newArchive('--with-keys');
    const id = await node.ask(line);
    expect(readdirSync(node.home)).not.toContain(`${files}.age`);
    const consent = `operator consent ${id} --one-share env:SHARE`;
    const unconfirmed = await node.run(consent, '');
    expect(unconfirmed.status).toBe(1);
    expect(unconfirmed.err).toContain('EVERYTHING');
    expect(unconfirmed.err).toContain(recipient);
    expect((await node.run(`operator consent ${id} --one-share env:OTHER --yes`, '')).status).toBe(
      2,
    );
    expect((await node.run(`${consent} --yes`, '')).status).toBe(0);

    expect((await node.run(line)).status).toBe(0);
    const lines = linesOf(file);
    const key = lines.find((one) => one.path?.startsWith('pki/key/')).protected.pem_bundle;
    const issuer = lines.find((one) => one.path?.startsWith('pki/issuer/')).data.certificate;
    expect(new X509Certificate(issuer).checkPrivateKey(createPrivateKey(key))).toBe(true);
    expect(at(lines, 'totp/keys/bank')[0].protected.key).toBe('GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ');
    expect(at(lines, 'transit/keys/locked')[0].protected.backup).toBeTypeOf('string');
    expect((await node.run(`operator consent ${id}`)).err).toContain('export.no-consent');
  });

  it('lets a consent count only for its token, its scope and its kind of destination', async () => {
    const read = (consent: string, mount: string, item: string, api = node.api) =>
      api.send(`GET sys/export/protected?consent=${consent}&at=${mount}&item=${item}`);
    const ask = async (body: object) => (await node.api.write('sys/export/consent', body)).id;
    const id = await ask({ path: 'transit', to: 'archive', recipient });
    expect((await read(id, 'transit', 'keys/locked')).status).toBe(403);
    await node.agree(id);
    expect((await read(id, 'transit', 'keys/locked')).status).toBe(200);
    expect((await read(id, 'totp', 'keys/bank')).status).toBe(403);
    const admin = node.api.as(await node.tokenFor('admin', rule('*', 'read', 'update', 'sudo')));
    expect((await read(id, 'transit', 'keys/locked', admin)).status).toBe(403);
    expect(
      (await node.api.send('POST sys/export/send', { consent: id, path: 'transit' })).status,
    ).toBe(403);

    const sealed = await ask({ path: 'transit', to: 'cluster', recipient });
    await node.agree(sealed);
    expect((await read(sealed, 'transit', 'keys/locked')).status).toBe(403);
    expect(
      (await node.api.send('POST sys/export/send', { consent: sealed, path: '' })).status,
    ).toBe(403);

    expect((await node.run(`operator consent ${id} --withdraw`)).status).toBe(0);
    expect((await read(id, 'transit', 'keys/locked')).status).toBe(403);
  });

  it('lets a consent not count for another mount that is moved to its path', async () => {
    for (const at of ['trial', 'real']) {
      await node.api.write(`sys/mounts/${at}`, { type: 'transit' });
      await node.api.write(`${at}/keys/k`);
    }
    const agreed = async (to: string) => {
      const { id } = await node.api.write('sys/export/consent', { path: 'trial', to, recipient });
      await node.agree(id);
      return id;
    };
    const [plain, consent] = [await agreed('archive'), await agreed('cluster')];
    await node.api.ask('DELETE sys/mounts/trial');
    await node.api.write('sys/remount', { from: 'real', to: 'trial' });
    const read = `GET sys/export/protected?consent=${plain}&at=trial&item=keys/k`;
    expect((await node.api.send(read)).status).toBe(403);
    const send = { consent, path: 'trial' };
    expect((await node.api.send('POST sys/export/send', send)).status).toBe(403);
  });

  it('needs as many different custodians as the threshold, and survives a mistyped share', async () => {
    const slot = { kind: 'shamir', shares: 3, threshold: 2 };
    const [first, second] = (await node.api.write('sys/seal/slots/people', slot)).shares;
    const { id } = await node.api.write('sys/export/consent', { path: 'totp', to: 'archive' });
    const path = `sys/export/consent/${id}`;
    for (const share of [first, first, `${second}0`, ''])
      await node.api.as('').send(`POST ${path}`, { share });
    expect(await node.api.read(path)).toMatchObject({ is_granted: false, shares_given: 1 });
    expect(await node.api.as('').write(path, { share: second })).toMatchObject({
      is_granted: true,
    });
  });

  it('leaves out a key that the token may not read, in spite of a consent', async () => {
    const policy =
      rule('*', 'read', 'list', 'update', 'sudo') + rule('transit/keys/locked', 'deny');
    const token = await node.tokenFor('almost', policy);
    const { file, line } = newArchive('--with-keys transit');
    const id = await node.ask(line, token);
    await node.agree(id);
    expect((await node.run(line, token)).status).toBe(2);
    expect(at(linesOf(file), 'transit/keys/locked')).toEqual([]);
    const query = `consent=${id}&at=transit&item=keys/locked`;
    expect((await node.api.as(token).send(`GET sys/export/protected?${query}`)).status).toBe(403);
  });

  it('withholds a key that a rule denies under another of its names', async () => {
    await node.api.write('sys/mounts/ca', { type: 'pki' });
    const generate = (key_name: string) =>
      node.api.write('ca/keys/generate/internal', { key_name, key_type: 'ec' });
    const [crown, open] = [await generate('crown'), await generate('open')];
    await node.api.write('sys/mounts/hosts', { type: 'ssh' });
    await node.api.write('hosts/config/ca', { key_type: 'ed25519' });
    const issuer = (await node.api.read('hosts/config/issuers')).default;
    await node.api.write('sys/auth/people', { type: 'userpass' });
    await node.api.write('auth/people/users/boss', { password: 'right' });
    const denied = ['ca/key/crown', 'hosts/issuer/default', 'auth/people/users/boss'];
    const rules = denied.map((path) => rule(path, 'deny')).join('');
    const api = node.api.as(
      await node.tokenFor('named', rule('*', 'read', 'update', 'sudo') + rules),
    );
    const { id } = await api.write('sys/export/consent', { to: 'archive', recipient });
    await node.agree(id);
    const statusOf = async (mount: string, item: string) =>
      (await api.send(`GET sys/export/protected?consent=${id}&at=${mount}&item=${item}`)).status;
    expect(await statusOf('ca', `key/${open.key_id}`)).toBe(200);
    expect(await statusOf('ca', `key/${crown.key_id}`)).toBe(403);
    expect(await statusOf('hosts', `issuer/${issuer}`)).toBe(403);
    expect(await statusOf('auth/people', 'users/BOSS')).toBe(403);
  });

  it('exports a folder with rights on it alone, and fails for each secret that is not fully readable', async () => {
    for (const name of ['open', 'denied', 'partial', 'closed/a'])
      await node.api.write(`secret/data/team/${name}`, { data: { user: 'u', password: name } });
    await node.api.write('secret/data/other', { data: { password: 'other' } });
    const token = await node.tokenFor(
      'team',
      `${rule('secret/+/team/*', 'read', 'list')}${rule('secret/data/team/*', 'read')}
      ${rule('secret/data/team/denied', 'deny')}${rule('secret/metadata/team/closed/*', 'deny')}
      path "secret/data/team/partial" { capabilities = ["read"] readable_fields = ["user"] }`,
    );
    const { file, line } = newArchive('secret/team');
    const { status, out } = await node.run(line, token);
    expect(status).toBe(2);
    for (const name of ['denied', 'partial', 'closed/']) expect(out).toContain(`team/${name}: `);
    const lines = linesOf(file);
    expect(lines.filter(({ kind }) => kind === 'secret').map(({ path }) => path)).toEqual([
      'secret/team/open',
    ]);
    expect(lines.at(-1).faults).toBe(3);
    for (const rest of ['secret', '', 'secret/team --with-keys'])
      expect((await node.run(newArchive(rest).line, token)).err).toContain('permission-denied');
  });

  it('refuses a private key as the recipient without printing it', async () => {
    const key = /AGE-SECRET-KEY-\S+/.exec(readFileSync(identity, 'utf8'))?.[0] ?? '';
    const { status, err } = await node.run(`export to-archive ${node.home}/no --recipient ${key}`);
    expect(status).not.toBe(0);
    expect(err).toContain('Invalid recipient');
    expect(err).not.toContain(key);
  });

  it('leaves "export PATH" as the short form of "kv export"', async () => {
    expect((await node.run('export plain/a/b --format env')).out).toMatch(/old=.?value/i);
    expect((await node.run(newArchive('--mount plain').line)).err).toContain('--mount is only');
  });

  it("has a database's password in its own field, and no mask in the address", async () => {
    await node.api.write('sys/mounts/masked', { type: 'database' });
    await node.api.write('masked/config/main', {
      plugin_name: 'redis-database-plugin',
      connection_url: ' rediss://ana:orchard7@db.example',
      verify_connection: false,
    });
    const { file, line } = newArchive('masked --with-keys');
    await node.runAgreed(line);
    const connection_url = 'rediss://{{username}}:{{password}}@db.example';
    expect(at(linesOf(file), 'masked/config/main')).toMatchObject([
      {
        data: { connection_details: { connection_url, username: 'ana' } },
        protected: { password: 'orchard7' },
      },
    ]);
  });
});
