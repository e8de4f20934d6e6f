import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { chromiumPath } from '../harness/chromium.ts';
import { type ConsoleFixture, startConsole, timeout, type Visitor } from './browser.ts';

const DAY_MS = 86_400_000;

let fixture: ConsoleFixture;
let visitor: Visitor;

async function stored(path: string): Promise<Readonly<Record<string, string>>> {
  const { json } = await fixture.tls.ask(`GET secret/data/${path}`);
  return json.data.data;
}

describe.skipIf(chromiumPath === undefined)('somebody who is new to the vault', { timeout }, () => {
  beforeAll(async () => {
    fixture = await startConsole();
    fixture.tls.vault.clock.nowMs = Date.now();
    visitor = await fixture.visitor();
  });
  // In this order, because each person continues where the last one stopped.
  afterAll(() => fixture?.[Symbol.asyncDispose]());

  it('is led from the first token to the first secret', async () => {
    const { page } = visitor;
    await visitor.open('/ui/');
    await page.getByText('This vault is new').waitFor();
    expect(await visitor.faults()).toEqual([]);
    await page.getByLabel('Token').fill(fixture.tls.vault.rootToken);
    await page.keyboard.press('Enter');
    await page.getByText('First steps').waitFor();
    expect(await visitor.faults()).toEqual([]);
    await page.getByRole('listitem').getByRole('link', { name: 'New secret' }).click();
    await page.getByLabel('Path').fill('secret/shop/db');
    await page.getByLabel('Name of new field').fill('password');
    await page.getByRole('button', { name: 'Generate a value for password' }).click();
    await page.getByRole('button', { name: 'Use password' }).click();
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByText(/Version 1, written .* by root/).waitFor();
    expect((await stored('shop/db'))['password']).toMatch(/^[A-Za-z0-9]{24}$/);
    // The star appears once the vault has noted the visit.
    await page.getByRole('button', { name: 'Favourite' }).waitFor();
    await visitor.goTo('Secrets');
    await page.getByText('Store a secret: done').waitFor();
    // The secret is among the recent ones, which the browser doesn't store.
    await page.getByRole('link', { name: 'db secret/shop/' }).waitFor();
    const kept = 'JSON.stringify([localStorage, sessionStorage, history.state])';
    expect(await page.evaluate(kept)).not.toContain('shop');
    expect(visitor.complaints).toEqual([]);
  });

  it('finds, changes, selects and deletes secrets without a mouse', async () => {
    const { page } = visitor;
    const { keyboard } = page;
    for (const name of ['mail', 'redis'])
      await fixture.tls.ask(`POST secret/data/shop/${name}`, { data: { port: '1' } });
    await visitor.open('/ui/nodes');
    await page.getByRole('heading', { name: 'Nodes' }).waitFor();
    await keyboard.press('Control+k');
    await page.getByRole('dialog', { name: 'Search' }).waitFor();
    await keyboard.type('mail');
    await page.getByRole('option', { name: 'secret/shop/mail' }).waitFor();
    expect(await visitor.faults()).toEqual([]);
    await keyboard.press('Enter');
    await page.getByText('Version 1, written').waitFor();
    // The search also finds what can be done on the page.
    await keyboard.press('/');
    await page.getByRole('dialog', { name: 'Search' }).waitFor();
    await keyboard.type('edit');
    await page.getByRole('option', { name: 'Edit Action' }).waitFor();
    await keyboard.press('Enter');
    await page.getByRole('button', { name: 'Edit as JSON' }).press('Enter');
    const json = page.getByLabel('The secret as JSON');
    await json.press('Control+End');
    await json.press('Backspace');
    await page.getByText('Line 2: } is missing').waitFor();
    await json.pressSequentially(',"host":"db"}');
    await keyboard.press('Control+Enter');
    await page.getByText('Version 2, written').waitFor();
    expect(await stored('shop/mail')).toEqual({ port: '1', host: 'db' });
    await keyboard.press('Escape');
    await page.getByRole('link', { name: 'redis' }).waitFor();
    for (const key of ['ArrowDown', 'ArrowDown', 'Space', 'ArrowDown', 'Space'])
      await keyboard.press(key);
    await page.getByText('2 secrets').waitFor();
    expect(await visitor.faults()).toEqual([]);
    await keyboard.press('/');
    await page.getByRole('dialog', { name: 'Search' }).waitFor();
    await keyboard.type('delete');
    await page.getByRole('option', { name: 'Delete Action' }).waitFor();
    await keyboard.press('Enter');
    await page.getByText('Programs can no longer read them').waitFor();
    await keyboard.press('Control+Enter');
    await page.getByText('2 secrets were deleted').waitFor();
    await page.getByRole('link', { name: 'redis' }).waitFor({ state: 'detached' });
    await page.getByRole('button', { name: 'Undo' }).press('Enter');
    await page.getByRole('link', { name: 'redis' }).waitFor();
    expect(visitor.complaints).toEqual([]);
  });

  it('gives secrets an owner, and finds favourites and expiring items on the home page', async () => {
    const { page } = visitor;
    const { ask, vault } = fixture.tls;
    await ask(`POST secret/data/shop/${'a-long-name-'.repeat(10)}`, { data: {} });
    await visitor.open('/ui/folder/secret/shop/');
    await page.getByRole('button', { name: 'Favourite' }).click();
    await page.getByRole('button', { name: 'Favourite', pressed: true }).waitFor();
    for (const name of ['db', 'mail']) await page.getByLabel(`Select ${name}`).click();
    await page.getByRole('button', { name: 'Tag' }).click();
    await page.getByLabel('Value').fill('payments');
    await page.keyboard.press('Enter');
    // The long name doesn't squeeze the owner onto two lines.
    const owner = await page.getByText('payments').nth(1).boundingBox();
    expect(owner?.height).toBeLessThan(30);
    await ask('POST secret/metadata/shop/trial', { delete_version_after: '240h' });
    await ask('POST secret/data/shop/trial', { data: {} });
    vault.clock.advance(9 * DAY_MS);
    await page.clock.setFixedTime(vault.clock.nowMs);
    await vault.inventory.lookAhead(new AbortController().signal);
    await visitor.goTo('Secrets');
    await page.locator('section', { hasText: 'Favourites' }).getByText('shop/').waitFor();
    await page.locator('section', { hasText: 'Expiring this week' }).getByText('trial').waitFor();
    expect(visitor.complaints).toEqual([]);
  });
});
