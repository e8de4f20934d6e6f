import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { chromiumPath } from '../harness/chromium.ts';
import { type ConsoleFixture, startConsole, timeout, type Visitor } from './browser.ts';

const rule = (capability: string) =>
  `path "secret/data/team/*" {\n  capabilities = ["${capability}"]\n}\n`;

let fixture: ConsoleFixture;
let root: Visitor;

describe.skipIf(chromiumPath === undefined)('the page of a policy', { timeout }, () => {
  beforeAll(async () => {
    fixture = await startConsole([]);
    const { ask, vault } = fixture.tls;
    vault.clock.nowMs = Date.now();
    await ask('PUT sys/policies/acl/team', { policy: rule('read') });
    await ask('POST identity/entity', { name: 'ana', policies: ['team'] });
    root = await fixture.visitor(vault.rootToken);
  });
  afterAll(() => fixture?.[Symbol.asyncDispose]());

  const stored = async () => (await fixture.tls.ask('GET sys/policies/acl/team')).json.data.policy;

  it('shows who is affected, and never replaces a version that the user has not seen', async () => {
    const { page } = root;
    await root.open('/ui/policy/team');
    await page.getByLabel('Policy team').fill(rule('update'));
    await page.getByRole('button', { name: 'Review and save' }).click();
    const dialog = page.getByRole('dialog');
    const row = dialog.getByRole('table', { name: 'People: ana' }).getByRole('row').last();
    expect(await row.innerText()).toMatch(/update\s+read/);
    expect(await root.faults()).toEqual([]);
    await fixture.tls.ask('PUT sys/policies/acl/team', { policy: rule('list') });
    await dialog.getByRole('button', { name: 'Save' }).click();
    await dialog.getByText('Somebody else has changed this policy').waitFor();
    await dialog.locator('del', { hasText: '"list"' }).waitFor();
    expect(await stored()).toBe(rule('list'));
    await dialog.getByRole('button', { name: 'Save' }).click();
    await page.getByRole('rowheader', { name: 'Version 3' }).waitFor();
    expect(await stored()).toBe(rule('update'));
  });

  it('brings a deleted policy back', async () => {
    const { page } = root;
    await fixture.tls.ask('DELETE sys/policies/acl/team');
    await root.open('/ui/policy/team');
    await page.getByText('This policy was deleted').waitFor();
    await page.getByRole('button', { name: 'Roll back to version 1' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Roll back' }).click();
    await page.getByRole('rowheader', { name: 'Version 5' }).waitFor();
    expect(await stored()).toBe(rule('read'));
    expect(await page.getByLabel('Policy team').inputValue()).toBe(rule('read'));
    expect(await root.faults()).toEqual([]);
  });
});
