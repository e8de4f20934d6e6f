import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Networks } from '../../src/lib/index.ts';
import { chromiumPath } from '../harness/chromium.ts';
import { type GitlabVariables, startGitlabVariables } from '../harness/gitlab-variables.ts';
import { type ConsoleFixture, choose, startConsole, timeout, type Visitor } from './browser.ts';

const PROJECT = 'projects/acme/shop';

let fixture: ConsoleFixture;
let root: Visitor;
let gitlab: GitlabVariables;
let passing: NodeJS.Timeout;

/** Files for somebody who wants to look at the pages. */
async function show(name: string): Promise<void> {
  const folder = process.env['SCREENSHOTS'];
  if (folder === undefined) return;
  for (const width of [1280, 400])
    for (const colorScheme of ['light', 'dark'] as const) {
      await root.page.setViewportSize({ width, height: 800 });
      await root.page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
      const path = `${folder}/${name}-${width}-${colorScheme}.png`;
      await root.page.screenshot({ path, fullPage: true });
    }
  await root.page.setViewportSize({ width: 1280, height: 800 });
}

describe.skipIf(chromiumPath === undefined)('the pages for copies', { timeout }, () => {
  beforeAll(async () => {
    const allowAddresses = new Networks(['127.0.0.1']);
    gitlab = await startGitlabVariables([PROJECT]);
    fixture = await startConsole([], { allowAddresses });
    const { vault, ask } = fixture.tls;
    vault.clock.nowMs = Date.now();
    passing = setInterval(() => vault.clock.advance(100), 20);
    vault.vault.start();
    await ask('POST secret/data/shop/ci', { data: { token: 'first-value', user: 'deploy-bot' } });
    await ask('POST secret/data/shop/mail', { data: { password: 'of-the-mail' } });
    root = await fixture.visitor(vault.rootToken);
    await root.open('/ui/');
  });
  afterAll(async () => {
    await fixture?.[Symbol.asyncDispose]();
    clearInterval(passing);
    await gitlab?.[Symbol.asyncDispose]();
  });

  it('add a store once its settings work', async () => {
    const { page } = root;
    await root.goTo('Secret sync');
    await page.getByRole('heading', { name: 'Where do your programs' }).waitFor();
    await show('copies-first');
    await page.getByRole('link', { name: 'GitLab project' }).click();
    await page.getByLabel('Name', { exact: true }).fill('shop');
    await page.getByLabel('Project').fill('acme/shop');
    await page.getByLabel('Self-hosted server URL').fill(gitlab.url);
    await page.getByLabel('Access token').fill('wrong');
    const save = page.getByRole('button', { name: 'Create' });
    await save.click();
    await page.getByRole('alert').getByText('GitLab responded with status 401').waitFor();
    const { json } = await fixture.tls.ask('GET sys/sync/states');
    expect(json.data.destinations).toEqual([]);
    expect(gitlab.requests.filter((line) => !line.startsWith('GET'))).toEqual([]);
    await page.getByText('As a command or YAML').click();
    const command = await page.locator('.same-action code').first().innerText();
    expect(command).toMatch(/sys\/sync\/destinations\/gitlab\/shop .*"project_id": "acme\/shop"/s);
    expect(await page.locator('.same-action').innerText()).not.toContain('wrong');
    await show('copies-add');
    await page.getByLabel('Access token').fill(gitlab.token);
    expect(await root.faults()).toEqual([]);
    await save.click();
    await page.getByRole('link', { name: 'Sync secrets' }).click();
    await page.getByText('No secrets are synced to this destination yet').waitFor();
  });

  it('copy secrets there, and show who has changed them', async () => {
    const { page } = root;
    gitlab.variables.set(`${PROJECT} * PASSWORD`, {
      value: 'of-somebody-else',
      description: null,
      masked: false,
      raw: true,
    });
    await page.getByRole('button', { name: 'Sync secrets' }).click();
    for (const path of ['secret/shop/ci', 'secret/shop/mail']) {
      await choose(page, 'Secrets', path);
    }
    await show('copies-choose');
    await page.getByRole('button', { name: 'Sync', exact: true }).click();
    const ci = page.getByRole('row', { name: 'secret/shop/ci' });
    const mail = page.getByRole('row', { name: 'secret/shop/mail' });
    await ci.getByText('Synced', { exact: true }).waitFor();
    expect(gitlab.variables.get(`${PROJECT} * TOKEN`)?.value).toBe('first-value');
    await mail.getByText('Somebody else created PASSWORD there').waitFor();
    await mail.getByRole('button', { name: 'Overwrite' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Overwrite', exact: true }).click();
    await mail.getByText('Synced', { exact: true }).waitFor();
    expect(gitlab.variables.get(`${PROJECT} * PASSWORD`)?.value).toBe('of-the-mail');

    const token = gitlab.variables.get(`${PROJECT} * TOKEN`);
    if (token !== undefined) token.value = 'edited';
    fixture.tls.vault.clock.advance(3_600_000);
    await ci.getByText('Somebody changed or deleted TOKEN there').waitFor();
    await show('copies-store');
    expect(await root.faults()).toEqual([]);
    await ci.getByRole('button', { name: 'Sync again' }).click();
    await ci.getByText('Synced', { exact: true }).waitFor();
    expect(token && gitlab.variables.get(`${PROJECT} * TOKEN`)?.value).toBe('first-value');
  });

  it('compare the versions while the store does not answer', async () => {
    const { page } = root;
    gitlab.fault = () => ({ status: 500 });
    await fixture.tls.ask('POST secret/data/shop/ci', { data: { token: 'second-value' } });
    const ci = page.getByRole('row', { name: 'secret/shop/ci' });
    await ci.getByText('GitLab responded with status 500').waitFor();
    expect(await ci.getByRole('cell').allInnerTexts()).toEqual(
      expect.arrayContaining(['1', '2', expect.stringContaining('Unavailable')]),
    );
    await root.move('/ui/copies');
    await page.getByRole('row', { name: 'shop' }).getByText('Unavailable').waitFor();
    await show('copies');
    expect(await root.faults()).toEqual([]);
    gitlab.fault = undefined;
    await root.move('/ui/access/secret/shop/ci');
    await page.getByText('Anyone who can read secrets there can read it').waitFor();
    await show('copies-access');
    await root.move('/ui/secret/secret/shop/ci');
    await page.getByRole('button', { name: 'Sync destinations' }).click();
    await page.getByRole('link', { name: 'shop', exact: true }).last().waitFor();
    await show('copies-secret');
    await page.getByRole('table', { name: 'Sync destinations' }).getByRole('link').click();
    await ci.getByText('Synced', { exact: true }).waitFor();
  });

  it('remove a secret, and a store with or without its copies', async () => {
    const { page } = root;
    const mail = page.getByRole('row', { name: 'secret/shop/mail' });
    await mail.getByRole('button', { name: 'Stop' }).click();
    await page.getByRole('button', { name: 'Stop syncing and delete' }).click();
    await mail.waitFor({ state: 'detached' });
    expect([...gitlab.variables.keys()]).toEqual([`${PROJECT} * TOKEN`]);
    await page.getByRole('button', { name: 'Remove shop' }).click();
    await page.getByText('The vault deletes 1 secret from shop').waitFor();
    await show('copies-remove');
    await page.getByRole('button', { name: 'Remove and delete synced secrets' }).click();
    await page.getByText('shop was removed').waitFor();
    expect(gitlab.variables.size).toBe(0);
    expect(root.complaints).toEqual([]);
  });

  it('offer only what the reader may do', async () => {
    const { tls } = fixture;
    const at = 'sys/sync/destinations/gitlab/other';
    const settings = { endpoint: gitlab.url, access_token: gitlab.token, project_id: 'acme/shop' };
    expect((await tls.ask(`POST ${at}`, settings)).status).toBe(200);
    const token = await tls.vault.tokenWith('path "sys/sync/*" { capabilities = ["read"] }');
    const reader = await fixture.visitor(token);
    await reader.open('/ui/copies');
    await reader.page.getByRole('link', { name: 'other' }).click();
    await reader.page.getByText('No secrets are synced to this destination yet').waitFor();
    await reader.page.waitForLoadState('networkidle');
    expect(await reader.page.locator('#page').getByRole('button').count()).toBe(0);
    expect(reader.complaints).toEqual([]);
    await reader.context.close();
  });
});
