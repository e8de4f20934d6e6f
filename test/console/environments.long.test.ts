import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { chromiumPath } from '../harness/chromium.ts';
import { approvalFor, rule, secretsOf } from '../plugins/engines/kv/environments/shop.ts';
import { type ConsoleFixture, startConsole, timeout } from './browser.ts';

const FILES = {
  dev: 'DB_URL=canary-dev\nLOG_LEVEL=canary-info\nNEW_CHECKOUT=canary-on\nPORT=80\n',
  staging: 'DB_URL=canary-staging\nLOG_LEVEL=canary-info\nNEW_CHECKOUT=canary-on\nPORT=80\n',
  prod: 'DB_URL=canary-prod\nLOG_LEVEL=canary-warn\nPORT=80\n',
};

let fixture: ConsoleFixture;
const { put, data } = secretsOf(() => fixture.tls.vault);

const press = (page: Page, name: string) =>
  page.getByRole('dialog').getByRole('button', { name, exact: true }).click();
const row = (page: Page, name: string) => page.getByRole('row', { name }).waitFor();

/** Saves a file for somebody who wants to look at the page. */
async function screenshot(page: Page, name: string) {
  const folder = process.env['SCREENSHOTS'];
  if (folder !== undefined)
    await page.screenshot({ path: `${folder}/approval-${name}.png`, fullPage: true });
}

describe.skipIf(chromiumPath === undefined)('environments in the console', { timeout }, () => {
  beforeAll(async () => {
    fixture = await startConsole();
    fixture.tls.vault.clock.nowMs = Date.now();
  }, timeout);
  afterAll(() => fixture?.[Symbol.asyncDispose]());

  it('lead from three .env files to a promoted change and a rollback', async () => {
    const visitor = await fixture.visitor(fixture.tls.vault.rootToken);
    const { page } = visitor;
    await visitor.open('/ui/folder/secret/shop/');
    for (const [name, text] of Object.entries(FILES)) {
      await page.getByRole('button', { name: 'Import', exact: true }).first().click();
      const file = { name: `${name}.env`, mimeType: 'text/plain', buffer: Buffer.from(text) };
      await page.getByLabel('File', { exact: true }).setInputFiles(file);
      await page.getByLabel('Name of the secret').fill(`${name}/app`);
      await press(page, 'Preview');
      await press(page, 'Import');
      await page.getByRole('link', { name }).waitFor();
    }
    const before = await data('shop/prod/app');
    const responses: Promise<string>[] = [];
    page.on('response', (response) => void responses.push(response.text().catch(() => '')));
    await page.getByRole('link', { name: 'Compare' }).click();
    await row(page, 'app DB_URL A B C Different');
    await row(page, 'app NEW_CHECKOUT A A Missing Missing');
    await row(page, 'app PORT A A A Same');
    expect(await visitor.faults()).toEqual([]);

    await page.getByRole('button', { name: 'Keep separate: app DB_URL' }).click();
    await press(page, 'Keep separate');
    await row(page, 'app DB_URL A B C Per environment');
    await page.getByRole('button', { name: 'Promote' }).click();
    await row(page, 'app DB_URL Kept separate');
    await page.getByLabel('Select all').check();
    expect(await visitor.faults()).toEqual([]);
    await press(page, 'Promote to prod');
    await row(page, 'app NEW_CHECKOUT A A A Same');
    expect(await data('shop/prod/app')).toEqual({
      DB_URL: 'canary-prod',
      LOG_LEVEL: 'canary-info',
      NEW_CHECKOUT: 'canary-on',
      PORT: '80',
    });
    const received = (await Promise.all(responses)).join();
    expect(received).toContain('NEW_CHECKOUT');
    expect(received).not.toContain('canary');

    await page.getByTitle('Open secret/shop/prod/app').first().click();
    await page.getByRole('button', { name: 'Versions' }).click();
    await page.getByRole('button', { name: 'Roll back version 1' }).click();
    await press(page, 'Roll back');
    await page.getByText('Version 3, written').waitFor();
    expect(await data('shop/prod/app')).toEqual(before);
    expect(visitor.complaints).toEqual([]);
  });

  it('promote only the selected fields, and nothing that has changed since the preview', async () => {
    await put('race/staging', { A: '1', B: '1' });
    await put('race/prod', { A: '0', B: '0' });
    const visitor = await fixture.visitor(fixture.tls.vault.rootToken, { isDark: true });
    const { page } = visitor;
    await visitor.open('/ui/compare/secret/race/');
    await row(page, 'B A B Different');
    expect(await visitor.faults()).toEqual([]);
    await page.getByRole('button', { name: 'Promote' }).click();
    await page.getByLabel('Promote A').check();
    await put('race/prod', { A: 'hotfix' });
    await press(page, 'Promote to prod');
    await page.getByText('has changed since the preview').waitFor();
    await row(page, 'B Add');
    expect(await page.getByLabel('Promote A').isChecked()).toBe(false);
    expect(await visitor.faults()).toEqual([]);
    await page.getByLabel('Promote B').check();
    await press(page, 'Promote to prod');
    await row(page, 'B A A Same');
    expect(await data('race/prod')).toEqual({ A: 'hotfix', B: '1' });
    await page.getByRole('button', { name: 'Undo promotion' }).click();
    await press(page, 'Undo');
    await row(page, 'B A Missing Missing');
    expect(visitor.complaints).toEqual([]);
  });

  it('say what the user may not see, and request approval where a policy requires it', async () => {
    const { vault } = fixture.tls;
    for (const name of ['dev', 'staging', 'prod']) await put(`bank/${name}/app`, { KEY: name });
    const entityAliases = { items: ['*'] };
    await vault.call('token.putRole', { role: 'people', allowedEntityAliases: entityAliases });
    const person = (entityAlias: string, policy: string) =>
      vault.tokenWith(policy, { role: 'people', entityAlias });
    const lead = await person(
      'lea',
      `${rule('data/bank/staging/*', 'read')}path "sys/control-group/*" { capabilities = ["update", "list"] }`,
    );
    const { entityId } = await vault.call('token.lookup', { token: lead });
    const memberEntityIds = { items: [entityId] };
    await vault.call('identity.putGroupByName', { name: 'leads', memberEntityIds });
    const rules = [
      rule('metadata/bank/*', 'list'),
      rule('data/bank/staging/*', 'read'),
      rule('data/bank/prod/*', 'read update', approvalFor('update')),
      'path "sys/control-group/request" { capabilities = ["update"] }',
    ];
    const visitor = await fixture.visitor(await person('ana', rules.join('')));
    const { page } = visitor;
    await visitor.open('/ui/compare/secret/bank/');
    await row(page, 'app KEY No access A B Different');
    await page.getByText('The comparison is incomplete').waitFor();
    await page.getByText('Choose the environments').click();
    await page.getByLabel('Folders or secrets').fill('staging/, prod/');
    await page.keyboard.press('Enter');
    await row(page, 'app KEY A B Different');
    await page.getByRole('button', { name: 'Promote' }).click();
    await page.getByLabel('Select all').check();
    await press(page, 'Promote to prod');
    await page.getByLabel('Reason').fill('Release');
    await press(page, 'Send request');
    await page.getByText('Waiting for approval').waitFor();
    expect(await data('bank/prod/app')).toEqual({ KEY: 'prod' });
    const approver = await fixture.visitor(lead);
    const approve = async (reason: string, change: string) => {
      await approver.open('/ui/approvals');
      await approver.page.getByRole('link', { name: reason }).click();
      await approver.page.getByRole('button', { name: 'Show values' }).click();
      await row(approver.page, change);
      await screenshot(approver.page, reason);
      expect(await approver.faults()).toEqual([]);
      await approver.page.getByRole('button', { name: 'Approve', exact: true }).click();
      await page.getByText('The request was approved').waitFor();
    };
    await approve('Release', 'KEY Set Hidden "staging"');
    await screenshot(page, 'approved');
    await page.getByRole('link', { name: 'the page of the request' }).click();
    await page.getByRole('dialog').first().waitFor({ state: 'detached' });
    await page.getByRole('button', { name: 'Apply' }).click();
    await page.getByRole('button', { name: 'Undo promotion' }).waitFor();
    await screenshot(page, 'applied');
    expect(await data('bank/prod/app')).toEqual({ KEY: 'staging' });

    await page.getByRole('button', { name: 'Undo promotion' }).click();
    await press(page, 'Undo');
    await page.getByLabel('Reason').fill('Regression');
    await press(page, 'Send request');
    await page.getByRole('link', { name: 'the page of the request' }).click();
    await page.reload();
    await approve('Regression', 'Restore version 1');
    await row(page, 'KEY Change');
    await screenshot(page, 'undo');
    await page.getByRole('button', { name: 'Apply' }).click();
    await page.getByText('The change was applied').waitFor();
    expect(await data('bank/prod/app')).toEqual({ KEY: 'prod' });
    expect([...visitor.complaints, ...approver.complaints]).toEqual([]);
  });
});
