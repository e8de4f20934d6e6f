import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type CliSession, startCliSession } from '../harness/cli-session.ts';
import { approvalFor, rule } from '../plugins/engines/kv/environments/shop.ts';

const home = mkdtempSync(join(tmpdir(), 'strongroom-environments-'));
let s: CliSession;
beforeAll(async () => {
  s = await startCliSession(home);
}, 120_000);
afterAll(async () => {
  await s?.[Symbol.asyncDispose]();
  rmSync(home, { recursive: true });
});

const put = (path: string, data: object) => s.http(`POST secret/data/${path}`, { data });
const stored = async (path: string) => (await s.http(`GET secret/data/${path}`)).data['data'];
const PROD = { DB: 'canary-prod', LOG: 'canary-warn' };
const PROMOTED = { DB: 'canary-prod', LOG: 'canary-info', NEW: 'canary-on' };

/** Creates staging and production in a folder. @returns both paths, as a command takes them. */
async function shop(top: string): Promise<string> {
  await put(`${top}/staging/app`, { ...PROMOTED, DB: 'canary-staging' });
  await put(`${top}/prod/app`, PROD);
  await s.http(`POST secret/metadata/${top}/prod/app`, {
    custom_metadata: { environment_fields: 'DB' },
  });
  return `secret/${top}/staging/ secret/${top}/prod/`;
}

/** Runs a command, and checks that it prints no value. */
async function run(line: string, token?: string) {
  const ended = await s.run(line, token === undefined ? {} : { STRONGROOM_TOKEN: token });
  expect(ended.out + ended.err).not.toContain('canary');
  return ended;
}

describe('kv diff', { timeout: 120_000 }, () => {
  it('exits with 3 while environments differ, and with 0 after a promotion', async () => {
    const both = await shop('ci');
    const before = await run('kv diff secret/ci/');
    expect(before.status).toBe(3);
    expect(before.out).toMatch(/^app +NEW +A +missing +missing$/m);
    expect((await run(`kv promote ${both} --field NEW --yes`)).status).toBe(0);
    expect((await run(`kv diff ${both} --names-only`)).status).toBe(0);
    const json = await run(`kv diff ${both} --format json`);
    expect([json.status, JSON.parse(json.out)]).toMatchObject([3, { differs: true }]);
    expect((await run(`kv promote ${both} --yes`)).status).toBe(0);
    expect(await stored('ci/prod/app')).toEqual(PROMOTED);
    expect(await run(`kv diff ${both}`)).toMatchObject({ status: 0, err: '' });
    const again = await run(`kv promote ${both} --yes`);
    expect([again.status, again.out]).toEqual([0, expect.stringContaining('Nothing to promote')]);
  });

  it('exits with 2 if it cannot compare everything, and prints a policy that can', async () => {
    const both = await shop('half');
    const half = await s.login('half', rule('+/half/staging/*', 'read list'));
    const partly = await run(`kv diff ${both}`, half);
    expect([partly.status, partly.err]).toEqual([2, expect.stringContaining('incomplete')]);
    expect((await run('kv diff secret/hlaf/a/ secret/hlaf/b/')).status).toBe(2);
    const reader = await s.login('reader', (await run('kv diff secret/half/ --show-policy')).out);
    expect((await run('kv diff secret/half/', reader)).status).toBe(3);
    const writer = await s.login('writer', (await run(`kv promote ${both} --show-policy`)).out);
    expect(await run(`kv promote ${both} --yes`, writer)).toMatchObject({ status: 0, err: '' });
  });
});

describe('kv promote', { timeout: 120_000 }, () => {
  it('changes nothing without --yes, with --dry-run, or with a misspelled field', async () => {
    const both = await shop('dry');
    const unasked = await run(`kv promote ${both}`);
    expect([unasked.status, unasked.err]).toEqual([1, expect.stringContaining('add --yes')]);
    const dry = await run(`kv promote ${both} --dry-run --yes --format json`);
    expect([dry.status, JSON.parse(dry.out)]).toMatchObject([0, { promoted: [] }]);
    expect(dry.out).not.toContain('check');
    expect((await run(`kv promote ${both} --field LOG,NWE --yes`)).status).toBe(1);
    expect(await stored('dry/prod/app')).toEqual(PROD);
  });

  it('promotes no part of a folder if one secret is blocked', async () => {
    const both = await shop('part');
    for (const name of ['staging', 'prod']) await put(`part/${name}/mail`, { name });
    await s.http('DELETE secret/data/part/prod/mail');
    const { status, err } = await run(`kv promote ${both} --yes`);
    expect([status, err]).toEqual([2, expect.stringMatching(/staging\/mail: .*undelete/)]);
    expect(await stored('part/prod/app')).toEqual(PROD);
  });

  it('is what kv copy advises if the target exists, and kv rollback undoes it', async () => {
    const folders = await shop('copy');
    const secrets = 'secret/copy/staging/app secret/copy/prod/app';
    for (const both of [folders, secrets]) {
      const { err } = await run(`kv copy ${both}`);
      expect(err).toContain(`strongroom kv promote ${both}`);
      expect(err).not.toContain('metadata');
    }
    const { out } = await run(`kv promote ${secrets} --yes`);
    expect(out).toContain('secret/copy/prod/app is now version 2');
    expect(await stored('copy/prod/app')).toEqual(PROMOTED);
    expect((await run('kv rollback secret/copy/prod/app')).status).toBe(0);
    expect(await stored('copy/prod/app')).toEqual(PROD);
  });

  it('writes 500 secrets at once, and says what helps with more', async () => {
    const fields = Array.from({ length: 10 }, (_, n) => [`SETTING_${n}`, 'x'.repeat(40)] as const);
    const add = (n: number) => put(`wide/staging/app-${n}`, Object.fromEntries(fields));
    for (let n = 0; n < 500; n += 50)
      await Promise.all(Array.from({ length: 50 }, (_, more) => add(n + more)));
    const both = 'secret/wide/staging/ secret/wide/prod/';
    expect(await run(`kv promote ${both} --yes`)).toMatchObject({ status: 0, err: '' });
    expect((await run(`kv diff ${both}`)).status).toBe(0);
    await add(500);
    const { status, err } = await run('kv promote secret/wide/staging/ secret/wide/new/ --yes');
    expect([status, err]).toEqual([2, expect.stringContaining('promote smaller folders')]);
  });

  it("works over Vault's HTTP API", async () => {
    await shop('http');
    const [from, to] = ['secret/http/staging/', 'secret/http/prod/'];
    const compared = await s.http('POST sys/kv/diff', { paths: [from, to], names_only: true });
    expect(compared.data).toMatchObject({ differs: true, complete: true });
    const { data } = await s.http('POST sys/kv/promotion-preview', { from, to });
    const fields = [{ name: 'NEW', action: 'add' }];
    const secrets = (data['secrets'] as object[]).map((secret) => ({ ...secret, fields }));
    await s.http('POST secret/promote/http/prod', { from, secrets });
    expect(await stored('http/prod/app')).toEqual({ ...PROD, NEW: PROMOTED.NEW });
  });
});

describe('a promotion that needs approval', { timeout: 120_000 }, () => {
  let ana: string;
  let lead: string;
  beforeAll(async () => {
    const prod = rule('data/+/prod/*', 'create read update', approvalFor('update'));
    const locked = ['data', 'metadata']
      .map((kind) =>
        rule(`${kind}/locked/*`, 'create read update patch', approvalFor('create update patch')),
      )
      .join('');
    ana = await s.login('ana', rule('*', 'read list') + rule('copy/*', 'update') + prod + locked);
    lead = await s.login('lea', 'path "sys/control-group/*" { capabilities = ["update"] }');
    const { data } = await s.http('GET auth/token/lookup-self', undefined, lead);
    await s.http('POST identity/group', { name: 'leads', member_entity_ids: [data['entity_id']] });
  });

  async function requested(both: string) {
    const { status, out } = await run(`kv promote ${both} --yes --reason release`, ana);
    expect(status).toBe(3);
    const [, token = '', accessor = ''] = /token +(\S+)\naccessor +(\S+)/.exec(out) ?? [];
    return { accessor, open: () => s.http('POST sys/wrapping/unwrap', undefined, token) };
  }

  /** Runs a command with a reason, has its requests approved, and runs the command that it has printed. */
  async function applied(line: string): Promise<string> {
    const asked = await run(`${line} --reason needed`, ana);
    expect(asked, `strongroom ${line}`).toMatchObject({ status: 3, err: '' });
    const [apply = '', accessors = ''] = /approval apply (.+)/.exec(asked.out) ?? [];
    for (const accessor of accessors.split(' '))
      await s.http('POST sys/control-group/authorize', { accessor }, lead);
    const ended = await run(apply, ana);
    expect(ended, `strongroom ${line}`).toMatchObject({ status: 0, err: '' });
    return ended.out;
  }

  it('is applied and undone with the printed commands', async () => {
    const out = await applied(`kv promote ${await shop('undo')} --yes`);
    expect(await stored('undo/prod/app')).toEqual(PROMOTED);
    await applied(/kv undo-promotion .+/.exec(out)?.[0] ?? '');
    expect(await stored('undo/prod/app')).toEqual(PROD);
  });

  it('is requested like every other write', async () => {
    const file = join(home, 'two.json');
    writeFileSync(file, JSON.stringify({ a: { n: '4' }, b: { n: '5' } }));
    await put('free', { n: '6' });
    expect((await run('kv put secret/locked/a n=1', ana)).err).toContain('--reason');
    for (const [line, name, n] of [
      ['kv put secret/locked/a n=1', 'a', '1'],
      ['kv patch secret/locked/a n=2', 'a', '2'],
      ['kv rollback secret/locked/a', 'a', '1'],
      [`kv import secret/locked/ ${file}`, 'b', '5'],
      ['write secret/metadata/locked/a max_versions=5', 'a', '4'],
      ['kv copy secret/free secret/locked/c', 'c', '6'],
    ] as const) {
      await applied(line);
      expect(await stored(`locked/${name}`), `strongroom ${line}`).toEqual({ n });
    }
  });

  it('shows approvers the fields, and is written only after they have approved', async () => {
    const both = await shop('asked');
    const refused = await run(`kv promote ${both} --yes`, ana);
    expect([refused.status, refused.err]).toEqual([2, expect.stringContaining('--reason')]);
    const { accessor, open } = await requested(both);
    await expect(open()).rejects.toThrow('needs further approval');
    const { out } = await run(`approval show -- ${accessor}`, lead);
    expect(out).toMatch(/secret\/asked\/staging\/.*LOG +set.*NEW +add/s);
    expect(await stored('asked/prod/app')).toEqual(PROD);
    await s.http('POST sys/control-group/authorize', { accessor }, lead);
    await open();
    expect(await stored('asked/prod/app')).toEqual(PROMOTED);
  });

  it.each(['staging', 'prod'])('is refused if %s has changed since the request', async (name) => {
    const { accessor, open } = await requested(await shop(`late-${name}`));
    await s.http('POST sys/control-group/authorize', { accessor }, lead);
    await put(`late-${name}/${name}/app`, { ...PROD, LOG: 'unapproved' });
    await expect(open()).rejects.toThrow('changed since the preview');
    expect(await stored(`late-${name}/prod/app`)).not.toHaveProperty('NEW');
  });

  it('says what helps if it is too large for a request', async () => {
    const many = Array.from({ length: 3000 }, (_, n) => [`${n}`.padStart(80, 'F'), n] as const);
    await put('large/staging/app', Object.fromEntries(many));
    const line = 'kv promote secret/large/staging/ secret/large/prod/ --yes --reason all';
    const { status, err } = await run(line, ana);
    expect([status, err]).toEqual([2, expect.stringContaining('promote smaller folders')]);
  });
});
