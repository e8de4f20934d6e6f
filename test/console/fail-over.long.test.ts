import { readFile } from 'node:fs/promises';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { chromiumPath } from '../harness/chromium.ts';
import { TestCluster } from '../harness/cluster.ts';
import { startBrowser, visit } from './browser.ts';

const PATIENCE_MS = 120_000;

describe.skipIf(chromiumPath === undefined)('the console of a cluster', () => {
  let cluster: TestCluster;
  let browser: Browser;
  const visitorAt = async (node: number) => {
    const { port } = new URL(`https://${cluster.node(node).ready.apiAddress}`);
    const origin = `https://localhost:${port}`;
    const visitor = await visit(browser, { origin, token: cluster.rootToken });
    // Shorter than a test, so that a failure names the step that waited.
    visitor.page.setDefaultTimeout(PATIENCE_MS / 2);
    return { ...visitor, port };
  };
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([
      TestCluster.start({ voters: 3, hasQuickElections: true }),
      startBrowser(),
    ]);
    const client = await cluster.client();
    await client.kv.put('team/db', { password: 'one' });
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.[Symbol.asyncDispose]();
  });

  it('answers "who read this?", and saves the answer', { timeout: PATIENCE_MS }, async () => {
    const client = await cluster.client();
    const policy = 'path "secret/data/team/*" { capabilities = ["read"] }';
    await client.call('policy.put', { name: 'team', policy });
    const ana = { policies: ['team'], displayName: 'ana' };
    const { token } = await client.call('token.create', ana);
    await client.call('kv.get', { mount: 'secret', path: 'team/db' }, { token });
    await client.call('kv.delete', { mount: 'secret', path: 'team/db' }, { token }).catch(() => {});
    const visitor = await visitorAt(2);
    const { page } = visitor;
    await visitor.open('/ui/secret/secret/team/db');
    await page.getByText('Recent requests').click();
    await page.getByRole('link', { name: 'Search the audit log' }).click();
    await page.getByLabel('What').selectOption('reads');
    const table = page.getByRole('table', { name: 'Audit log' });
    await table.getByRole('row', { name: 'ana Read secret/team/db' }).waitFor();
    expect(await table.getByText('Denied').count()).toBe(0);
    await page.getByLabel('What').selectOption('refused');
    await table.getByRole('row', { name: 'ana Denied' }).waitFor();
    expect(await visitor.faults()).toEqual([]);
    const [file] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('button', { name: 'Export as CSV' }).click(),
    ]);
    const lines = (await readFile(await file.path(), 'utf8')).split('\r\n');
    expect(lines[1]).toMatch(
      /"token-ana","Deleted","secret\/team\/db",.*"auth.permission-denied"$/,
    );
    // A file has all records, and not only those of the first answer.
    await client.kv.put('team/busy', { password: 'one' });
    const read = () => client.call('kv.get', { mount: 'secret', path: 'team/busy' }, { token });
    for (let count = 0; count < 520; count += 20)
      await Promise.all(Array.from({ length: 20 }, read));
    await page.getByLabel('Path').fill('secret/team/busy');
    await page.getByLabel('What').selectOption('reads');
    await page.getByRole('button', { name: 'Show more' }).waitFor();
    await page.getByRole('button', { name: 'Export full records' }).click();
    await page.getByText('520 records exported').waitFor();
    expect(visitor.complaints).toEqual([]);
  });

  it('names what a person read, and rotates it when they leave', {
    timeout: PATIENCE_MS,
  }, async () => {
    const client = await cluster.client();
    const db = { mount: 'secret', path: 'shop/prod/db' };
    for (const path of [db.path, 'shop/mail']) await client.kv.put(path, { password: 'one' });
    await client.call('kv.putRotation', { ...db, rotationPeriodMs: 86_400_000 });
    const policy = `path "secret/data/shop/*" {
      capabilities = ["read", "update"]
      control_group = { factor "leads" {
        controlled_capabilities = ["update"]
        identity { group_names = ["leads"] } } } }`;
    await client.call('policy.put', { name: 'shop', policy });
    await client.call('namespace.enableAuth', { path: 'people', type: 'userpass' });
    const bea = { mount: 'people', user: 'bea', password: 'a horse in the rain' };
    await client.call('userpass.putUser', bea);
    const { token, entityId } = await client.call('userpass.login', bea);
    await client.call('identity.putEntityById', {
      id: entityId,
      name: 'bea',
      policies: { items: ['shop'] },
    });
    for (const path of [db.path, 'shop/mail'])
      await client.call('kv.get', { ...db, path }, { token });
    const visitor = await visitorAt(2);
    const { page } = visitor;
    const row = (name: string | RegExp) => page.getByRole('row', { name }).first().waitFor();

    await visitor.open('/ui/audit');
    await page.getByLabel('Path').fill('secret/shop/');
    await page.getByLabel('What').selectOption('reads');
    await row('bea Read secret/shop/prod/db');
    await visitor.move('/ui/access/secret/shop/mail');
    await row('bea Read and change (needs approval)');
    await page.getByRole('link', { name: 'bea', exact: true }).click();
    await page.getByRole('button', { name: 'Offboard', exact: true }).click();
    await row(/secret\/shop\/prod\/db.*Can be rotated/);
    await row(/secret\/shop\/mail.*Change by hand/);
    expect(await page.getByRole('button', { name: 'Rotate' }).count()).toBe(0);
    expect(await visitor.faults()).toEqual([]);
    await page.getByRole('button', { name: 'Offboard bea' }).click();
    await page.getByRole('button', { name: 'Rotate 1 secret' }).click();
    await row(/secret\/shop\/prod\/db.*Rotated/);
    expect((await client.call('kv.getMetadata', db)).currentVersion).toBe(2);
    expect(await visitor.faults()).toEqual([]);
    expect(visitor.complaints).toEqual([]);
  });

  it('receives changes after the leader was lost, and continues on another node if its own is lost', {
    timeout: 5 * PATIENCE_MS,
  }, async () => {
    const client = await cluster.client();
    const { members } = await client.call('cluster.status', {});
    const leader = members.find(({ role }) => role === 'leader')?.node ?? 0;
    const [near = 0] = members.filter(({ node }) => node !== leader).map(({ node }) => node);
    const visitor = await visitorAt(near);
    const { page, port } = visitor;
    const requests: string[] = [];
    page.on('request', (request) => requests.push(request.url()));
    await visitor.open('/ui/secret/secret/team/db');
    await page.getByRole('button', { name: 'Show password' }).waitFor();
    // The page knows who wrote it, whichever node got the request.
    await page.getByText('Recent requests').click();
    await page.getByRole('cell', { name: 'Written' }).waitFor();
    await cluster.node(leader).stop('SIGKILL');
    await client.kv.put('team/db', { password: 'two' });
    await page.getByText('Version 2 was saved while you had this page open').waitFor();
    await cluster.node(leader).start();
    // Changes just before a node stops aren't reported, and after its restart it doesn't know them any more.
    await client.kv.put('team/other', { password: 'one' });
    // With an open dialog, the page waits for its node, because the user would lose what they do.
    await page.keyboard.press('Control+k');
    await page.getByRole('dialog', { name: 'Search' }).waitFor();
    await cluster.node(near).stop();
    await client.kv.put('team/db', { password: 'three' });
    await page.getByText('This node is unreachable, but another one is available').waitFor();
    await cluster.node(near).start();
    await page.getByText('Version 3 was saved while you had this page open').waitFor();
    await page.getByText('This node is unreachable').waitFor({ state: 'detached' });
    // The page is notified, and doesn't poll.
    const from = requests.length;
    await client.kv.put('team/db', { password: 'four' });
    await page.getByText('Version 4 was saved while you had this page open').waitFor();
    expect(requests.slice(from).filter((one) => one.endsWith('/ui/api/changes'))).toEqual([]);
    await page.keyboard.press('Escape');
    // The others have the same host name, so the page continues there, and the user is still logged in.
    await cluster.node(near).stop('SIGKILL');
    await page.waitForURL((url) => url.port !== port);
    expect(page.url()).toMatch(/\/ui\/secret\/secret\/team\/db$/);
    await page.getByRole('button', { name: 'Show password' }).click();
    await page.getByText('four', { exact: true }).waitFor();
  });
});
