import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { chromiumPath } from '../harness/chromium.ts';
import { type ConsoleFixture, startConsole, timeout } from './browser.ts';

let fixture: ConsoleFixture;
const at = (path: string) => ({ mount: 'secret', path });

describe.skipIf(chromiumPath === undefined)('links in the console', { timeout }, () => {
  beforeAll(async () => {
    fixture = await startConsole();
    fixture.tls.vault.clock.nowMs = Date.now();
  });
  afterAll(() => fixture?.[Symbol.asyncDispose]());

  it('are shown at both ends, and stay when the secret is edited, even broken ones', async () => {
    const { vault } = fixture.tls;
    await fixture.tls.ask('POST secret/data/db', { data: { host: 'db1', port: '1' } });
    await vault.call('kv.allowLink', { ...at('db'), to: ['api'] });
    const links = { host: 'db#host', port: 'db#port' };
    await fixture.tls.ask('POST secret/data/api', { data: { name: 'shop' }, links });
    await vault.call('kv.allowLink', { ...at('db'), to: ['api'], fields: ['host'] });
    const visitor = await fixture.visitor(vault.rootToken);
    const { page } = visitor;
    await visitor.open('/ui/secret/secret/api');
    await page.getByText('The link is broken').waitFor();
    expect(await visitor.faults()).toEqual([]);
    await page.getByRole('link', { name: 'db#host' }).click();
    await page.getByText('Secrets that may link to it').click();
    await page.getByRole('link', { name: 'api', exact: true }).click();
    await page.getByRole('link', { name: 'Edit' }).click();
    await page.getByLabel('Value of name').fill('new');
    await page.getByRole('button', { name: /^Save/ }).click();
    await expect
      .poll(async () => (await vault.call('kv.getMetadata', at('api'))).currentVersion)
      .toBe(3);
    expect((await vault.call('kv.get', { ...at('api'), skipBrokenLinks: true })).links).toEqual(
      links,
    );
  });
});
