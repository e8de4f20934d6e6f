import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type CliSession, startCliSession } from '../harness/cli-session.ts';
import { rootToken } from '../harness/development-node.ts';
import { rule } from '../plugins/engines/kv/environments/shop.ts';

const home = mkdtempSync(join(tmpdir(), 'strongroom-links-'));
let s: CliSession;
beforeAll(async () => {
  s = await startCliSession(home);
}, 120_000);
afterAll(async () => {
  await s?.[Symbol.asyncDispose]();
  rmSync(home, { recursive: true });
});

/** Creates `TOP/db`, and `TOP/api` with a link to its password. */
async function link(top: string): Promise<void> {
  await s.http(`POST secret/data/${top}/db`, { data: { password: 'canary-old' } });
  for (const line of [
    `kv allow-link secret/${top}/db secret/${top}/api --fields password`,
    `kv link secret/${top}/api password=${top}/db#password`,
  ])
    expect(await s.run(line)).toMatchObject({ status: 0 });
}

describe('leaked', { timeout: 120_000 }, () => {
  it('waits for a program that reads the source through a link', async () => {
    await link('shop');
    const token = await s.login('billing', rule('data/shop/api', 'read'));
    const read = async () =>
      (await s.run('kv get secret/shop/api --field password', { STRONGROOM_TOKEN: token })).out;
    const drift = async () => await s.run('drift secret/shop/api');
    expect(await read()).toContain('canary-old');
    await expect.poll(async () => (await drift()).out, { timeout: 60_000 }).toContain('billing');

    const { status, out } = await s.run('leaked secret/shop/db password=canary-new --wait 1s');
    expect(out).toMatch(/still have the leaked value: .*billing/);
    expect(status).toBe(3);

    expect(await read()).toContain('canary-new');
    await expect.poll(async () => (await drift()).status, { timeout: 60_000 }).toBe(0);
  });

  it('names the source of a linking secret', async () => {
    await link('blog');
    const { out, err } = await s.run('leaked secret/blog/api key=canary-new --wait 1s');
    expect(err).toContain('strongroom leaked secret/blog/db');
    expect(out + err).not.toContain('canary');
  });
});

it('"vault kv rollback" warns that it turns a link into a copy', { timeout: 120_000 }, async () => {
  await link('wiki');
  await s.http('POST secret/data/wiki/api', { data: { port: 1 }, links: { password: '' } });
  const variables = { VAULT_ADDR: `http://${s.address}`, VAULT_TOKEN: rootToken };
  const { status, err } = await s.run('vault kv rollback -version=1 secret/wiki/api', variables);
  expect([status, err]).toEqual([0, expect.stringContaining('No longer linked: "password"')]);
});
