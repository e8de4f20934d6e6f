import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type CliSession, startCliSession } from '../../harness/cli-session.ts';

const home = mkdtempSync(join(tmpdir(), 'strongroom-files-'));
let s: CliSession;

beforeAll(async () => {
  s = await startCliSession(home);
  await s.http('POST sys/mounts/old/plain', { type: 'kv', options: { version: '1' } });
}, 120_000);
afterAll(async () => {
  await s?.[Symbol.asyncDispose]();
  rmSync(home, { recursive: true });
});

function saved(name: string, content: string | Buffer): string {
  writeFileSync(join(home, name), content);
  return join(home, name);
}
const put = (path: string, data: object) => s.http(`POST secret/data/${path}`, { data });
const stored = async (path: string) => (await s.http(`GET secret/data/${path}`)).data['data'];

describe('kv import', { timeout: 120_000 }, () => {
  it('shows names but no values, merges, and writes only if something changes', async () => {
    await put('app', { KEPT: 'canary', PORT: 5432, KEY: 'canary' });
    const file = saved('.env.prod', 'PORT=5432\nKEY=canary2\nNEW=canary\n');
    const preview =
      'secret/app (version 1)\n  added      NEW\n  changed    KEY\n  unchanged  KEPT\n  unchanged  PORT\n';
    expect(await s.run(`kv import secret/app ${file} --dry-run`)).toMatchObject({
      out: `${preview}Nothing was written, because of --dry-run.\n`,
      err: '',
    });
    expect((await s.run(`kv import secret/app ${file} --cas 1`)).out).toBe(
      `${preview}Written as version 2.\n`,
    );
    expect(await stored('app')).toEqual({
      KEPT: 'canary',
      PORT: 5432,
      KEY: 'canary2',
      NEW: 'canary',
    });
    expect((await s.run(`kv import secret/app ${file}`)).out).toContain('Nothing changes');
    expect((await s.run(`kv import secret/app ${file} --replace --cas 1`)).err).toContain(
      'changed since the preview',
    );
    const { out } = await s.run(`kv import secret/app ${file} --replace --format json`);
    expect(JSON.parse(out).secrets).toMatchObject([{ removed: ['KEPT'], version: 3 }]);
    expect(await stored('app')).not.toHaveProperty('KEPT');
  });

  it('reads the UTF-16 of Windows, and names the line of an unknown encoding', async () => {
    const wide = saved('wide.txt', Buffer.from('\ufeffA=pä\r\n\r\nB=2\r\n', 'utf16le'));
    await s.run(`kv import secret/wide ${wide}`);
    expect(await stored('wide')).toEqual({ A: 'pä', B: '2' });
    const latin = saved('latin.env', Buffer.from('B=3\nA=pä\n', 'latin1'));
    expect((await s.run(`kv import secret/wide ${latin}`)).err).toMatch(/line 2.* is not UTF-8/);
  });

  it('writes a deleted secret again, without its old fields', async () => {
    await put('gone', { OLD: '1' });
    await s.http('DELETE secret/data/gone');
    expect((await s.run('kv export secret/gone')).err).toContain('version 1 is deleted');
    await s.run(`kv import secret/gone ${saved('a.env', 'A=1')}`);
    expect(await stored('gone')).toEqual({ A: '1' });
  });

  it('says how much of a folder was written if a write is refused', async () => {
    const policy = `path "secret/data/half/*" { capabilities = ["read"] }
      path "secret/data/half/a" { capabilities = ["read", "create"] }`;
    const as = { STRONGROOM_TOKEN: await s.login('half', policy) };
    const file = saved('half.yaml', 'a: {x: 1}\nb: {x: 2}');
    const { out, err, status } = await s.run(`kv import secret/half/ ${file}`, as);
    expect(out).toContain('only 1 of 2 secrets');
    expect(err).toContain('half/b');
    expect(status).not.toBe(0);
  });
});

describe('kv export', { timeout: 120_000 }, () => {
  it('carries a folder to a mount without versions and back, in a private file', async () => {
    await put('shop/db', { port: 5432, hosts: ['a', 'b'] });
    await put('shop/api/key', { key: 'two\nlines' });
    const file = join(home, 'shop.yaml');
    await s.run(`export secret/shop/ --out ${file}`);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect((await s.run(`export secret/shop/db --out ${file}`)).err).toContain('exists');
    expect((await s.run(`kv import old/plain/shop/ ${file}`)).out).toContain('2 secrets');
    expect((await s.run(`kv export old/plain/shop/ --format yaml`)).out).toBe(
      readFileSync(file, 'utf8'),
    );
    expect((await s.run('kv get old/plain/shop/db --format shell')).out).toBe(
      `export port='5432'\nexport hosts='["a","b"]'\n`,
    );
  });

  it.each(['export', 'get'])(
    'kv %s gives a shell or program no variable that makes it run other code',
    async (verb) => {
      await put('risky', { KEY: 'a', PROMPT_COMMAND: 'b', LD_PRELOAD: 'c' });
      expect(await s.run(`kv ${verb} secret/risky --format shell`)).toMatchObject({
        out: "export KEY='a'\n",
        err: expect.stringMatching(/left out: .*LD_PRELOAD/),
      });
      expect((await s.run(`kv ${verb} secret/risky --format env`)).out).toBe('KEY=a\n');
      expect((await s.run(`kv ${verb} secret/risky --format json`)).out).toContain('LD_PRELOAD');
    },
  );

  it('refuses variables of a folder whose secrets disagree', async () => {
    await put('two/a', { KEY: 'canary1' });
    await put('two/b', { KEY: 'canary2' });
    expect(await s.run('kv export secret/two/ --format env')).toMatchObject({
      out: '',
      err: expect.stringContaining('a and b have different values for the field "KEY"'),
    });
  });

  it('works with the policy that --show-policy prints', async () => {
    await put('own/db', { A: '1' });
    for (const line of [
      'kv export secret/own/',
      `kv import secret/own/db ${saved('b.env', 'B=2')}`,
    ]) {
      const as = {
        STRONGROOM_TOKEN: await s.login('own', (await s.run(`${line} --show-policy`)).out),
      };
      expect(await s.run(line, as)).toMatchObject({ status: 0, err: '' });
    }
  });
});

describe('a token that may read only some fields', { timeout: 120_000 }, () => {
  let as: Record<string, string>;
  beforeAll(async () => {
    await put('tls/shop', { certificate: 'public', key: 'private' });
    await put('tls/open', { note: 'hello' });
    const policy = `path "secret/*" { capabilities = ["read", "list", "create", "update"] }
      path "secret/data/tls/shop" {
        capabilities = ["read", "update"]
        readable_fields = ["certificate"]
      }`;
    as = { STRONGROOM_TOKEN: await s.login('monitor', policy) };
  });

  it('neither exports the secret nor imports into it', async () => {
    const [file, out] = [saved('c.env', 'certificate=public'), join(home, 'tls.json')];
    for (const line of [
      'kv export secret/tls/shop',
      'kv get secret/tls/shop --format env',
      `kv export secret/tls/ --out ${out}`,
      `kv import secret/tls/shop ${file} --replace`,
    ])
      expect(await s.run(line, as)).toMatchObject({
        out: '',
        err: expect.stringMatching(/Permission denied|may not read secret.tls.shop/),
      });
    expect(existsSync(out)).toBe(false);
  });

  it('exports the rest of the folder on request, and is told what is missing', async () => {
    const { out, err } = await s.run('kv export secret/tls/ --skip-unreadable', as);
    expect(JSON.parse(out)).toEqual({ open: { note: 'hello' } });
    expect(err).toContain('left out secret/tls/shop');
  });

  it('cannot pass off its part as a copy', async () => {
    const file = saved('part.json', (await s.run('kv get secret/tls/shop --format json', as)).out);
    expect((await s.run(`kv put secret/copy @${file}`)).err).toContain('only some fields');
  });
});

it('kv put and kv patch take files, and only the fields of what kv get printed', {
  timeout: 120_000,
}, async () => {
  await s.run(`kv put secret/first @${saved('d.env', 'A=1')}`);
  await s.run(`kv patch secret/first @${saved('d.yaml', 'B: two')}`);
  const printed = saved('get.json', (await s.run('kv get secret/first --format json')).out);
  await s.run(`kv put secret/second @${printed}`);
  expect(await stored('second')).toEqual({ A: '1', B: 'two' });
});
