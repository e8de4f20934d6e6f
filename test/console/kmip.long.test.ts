import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { kmipEngine } from '../../src/plugins/engines/index.ts';
import { chromiumPath } from '../harness/chromium.ts';
import { startConsole, timeout } from './browser.ts';

it.skipIf(chromiumPath === undefined)(
  'manages a KMIP scope, its role and its certificates',
  { timeout: 3 * timeout },
  async () => {
    await using fixture = await startConsole([kmipEngine()]);
    const { vault } = fixture.tls;
    vault.clock.nowMs = Date.now();
    const at = { mount: 'kmip', scope: 'shop', role: 'ceph' };
    const visitor = await fixture.visitor(vault.rootToken);
    const { page } = visitor;
    const press = (name: string | RegExp) =>
      page.getByRole('button', { name, exact: true }).click();
    const download = async (name: string) => {
      const [file] = await Promise.all([page.waitForEvent('download'), press(`Save ${name}`)]);
      return readFileSync(await file.path(), 'utf8');
    };
    await visitor.open('/ui/kmip');
    await press('New scope');
    await page.getByRole('textbox', { name: 'Scope' }).fill('shop');
    await page.getByLabel('Client').selectOption('ceph');
    await press('Create');
    await press('New certificate: ceph');
    const certificate = await download('cert.pem');
    const key = createPrivateKey(await download('key.pem'));
    expect(new X509Certificate(certificate).checkPrivateKey(key)).toBe(true);
    expect(await visitor.faults()).toEqual([]);
    await press('Done');
    await page.getByText('in 12 months').waitFor();
    await press(/^Download/);
    expect(await download('cert.pem')).toBe(certificate);
    expect(await page.getByText('key.pem').count()).toBe(0);
    await press('Done');

    await page.getByRole('link', { name: 'Settings of ceph' }).click();
    await page.getByRole('link', { name: 'Edit' }).click();
    await page.getByText('More settings').click();
    await page.getByLabel('Allow query').uncheck();
    await page.getByLabel('Allow locate').uncheck();
    await page.getByLabel('Allow activate').check();
    await press('Save');
    await page.getByText('ceph was saved').waitFor();
    await visitor.move('/ui/kmip/kmip/shop');
    await page
      .getByText('Allows DiscoverVersions, Get, GetAttributes, GetAttributeList, Activate.')
      .waitFor();
    expect(await visitor.faults()).toEqual([]);

    const reader = await fixture.visitor(
      await vault.tokenWith('path "kmip/*" { capabilities = ["read", "list"] }'),
    );
    await reader.open('/ui/kmip');
    await reader.page.getByRole('link', { name: 'Open shop' }).click();
    await expect
      .poll(() => reader.page.locator('.panel button').allInnerTexts())
      .toEqual(['Download']);

    await visitor.open('/ui/kmip');
    await press('New scope');
    await page.getByRole('textbox', { name: 'Scope' }).fill('shop');
    await press('Create');
    await page.getByText('This scope already exists').waitFor();
    await visitor.open('/ui/kmip/kmip/shop');
    await press(/^Revoke/);
    await press('Revoke');
    await page.getByText('No certificates').waitFor();
    expect((await vault.call('kmip.listCredentials', at)).keys).toEqual([]);
    await page.getByRole('link', { name: 'Settings of the scope' }).click();
    await press('Delete');
    await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
    await page.getByText('shop was deleted').waitFor();
    await visitor.move('/ui/kmip');
    await page.getByText('Hold the keys of databases').waitFor();
    expect(visitor.complaints).toEqual([]);

    const creator = await fixture.visitor(
      await vault.tokenWith('path "kmip/*" { capabilities = ["create", "read", "list"] }'),
    );
    await creator.open('/ui/kmip');
    await creator.page.getByRole('button', { name: 'New scope' }).click();
    await creator.page.getByRole('textbox', { name: 'Scope' }).fill('shop');
    await creator.page.getByLabel('Client').selectOption('ceph');
    await creator.page.getByRole('button', { name: 'Create', exact: true }).click();
    await creator.page.getByRole('dialog').waitFor({ state: 'detached' });
    expect(await vault.call('kmip.getScope', { mount: 'kmip', scope: 'shop' })).toMatchObject({
      uniqueNames: true,
    });
    expect(await vault.call('kmip.getRole', at)).toMatchObject({ operationLocate: true });
  },
);
