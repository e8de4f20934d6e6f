import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { policyFor } from '../../console/src/access/folder-policy.ts';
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
    await page.getByText('Linked from').click();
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

  it('are allowed, made, renamed, rolled back, withdrawn and ended by a team member', async () => {
    const { vault } = fixture.tls;
    await fixture.tls.ask('POST secret/data/shop/db', { data: { host: 'db1', admin: 'top' } });
    await fixture.tls.ask('POST secret/data/shop/api', { data: { host: 'copy' } });
    await vault.call('kv.putMetadata', { ...at('shop/api'), casRequired: true });
    const folders = [{ path: 'secret/shop/', may: 'change', mayManage: true }] as const;
    const visitor = await fixture.visitor(
      await vault.tokenWith(policyFor({ folders }, [{ path: 'secret', type: 'kv' }])),
    );
    const { page } = visitor;
    const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
    const links = async () =>
      (await vault.call('kv.get', { ...at('shop/api'), skipBrokenLinks: true })).links ?? {};
    const check = async (name: string) => {
      expect(await visitor.faults()).toEqual([]);
      const folder = process.env['SCREENSHOTS'];
      if (folder !== undefined) await page.screenshot({ path: `${folder}/links-${name}.png` });
    };

    await visitor.open('/ui/secret/secret/shop/db');
    await press('Linked from');
    await press('Allow a link');
    await page.getByLabel('Linking secret').fill('secret/shop/api');
    await page.getByRole('checkbox', { name: 'host' }).check();
    await check('allow');
    await press('Allow');
    await page.getByRole('row', { name: 'shop/api host No' }).getByRole('link').click();
    await page.getByRole('heading', { name: 'api' }).waitFor();
    await press('Links');
    await press('Link a field');
    await page.getByLabel('Source secret').fill('secret/shop/db');
    await page.getByLabel('Source field').fill('admin');
    await press('Link');
    await page.getByText('does not allow').waitFor();
    await check('refused');
    await page.getByLabel('Source field').fill('host');
    await press('Link');
    await page.getByRole('row', { name: 'host shop/db#host Works' }).waitFor();
    await check('linked');

    await page.getByRole('link', { name: 'Edit' }).click();
    await page.getByLabel('Name of host').fill('server');
    await press('Save as version 3');
    await press('Versions');
    expect(await links()).toEqual({ server: 'shop/db#host' });
    await press('Roll back version 1');
    await press('Roll back');
    await page.getByText('Still linked, although this write omits them: "server"').waitFor();
    await check('warning');
    await press('Dismiss');
    await vault.call('kv.rollback', { ...at('shop/api'), version: 3, cas: 4 });

    await visitor.open('/ui/secret/secret/shop/db');
    await press('Linked from');
    await press('Withdraw the permission of shop/api');
    await check('withdraw');
    await press('Withdraw');
    await page.getByText('1 secret links to this one').waitFor();
    await visitor.open('/ui/secret/secret/shop/api');
    await press('Links');
    await press('Unlink server');
    await press('Unlink');
    await page.getByText('No field is linked').waitFor();
    expect(await links()).toEqual({});
  });
});
