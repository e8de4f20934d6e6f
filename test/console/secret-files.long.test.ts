import { readFileSync } from 'node:fs';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { utf8Text } from '../../src/lib/index.ts';
import { chromiumPath } from '../harness/chromium.ts';
import { type ConsoleFixture, startConsole, timeout } from './browser.ts';

let fixture: ConsoleFixture;

const put = (path: string, data: object) => fixture.tls.ask(`POST secret/data/${path}`, { data });
async function stored(path: string): Promise<unknown> {
  const { data } = await fixture.tls.vault.call('kv.get', { mount: 'secret', path, version: 0 });
  return data && JSON.parse(utf8Text(data));
}

const press = (page: Page, name: string) =>
  page.getByRole('dialog').getByRole('button', { name, exact: true }).click();
const choose = (page: Page, name: string, buffer: Buffer) =>
  page.getByLabel('File', { exact: true }).setInputFiles({ name, mimeType: 'text/plain', buffer });

async function downloaded(page: Page) {
  const [file] = await Promise.all([page.waitForEvent('download'), press(page, 'Download')]);
  return { name: file.suggestedFilename(), text: readFileSync(await file.path(), 'utf8') };
}

describe.skipIf(chromiumPath === undefined)('files in the console', { timeout }, () => {
  beforeAll(async () => {
    fixture = await startConsole();
    fixture.tls.vault.clock.nowMs = Date.now();
  });
  afterAll(() => fixture?.[Symbol.asyncDispose]());

  it('imports a .env file from Windows into a folder, and downloads it again', async () => {
    const visitor = await fixture.visitor(fixture.tls.vault.rootToken);
    const { page } = visitor;
    await visitor.open('/ui/folder/secret/shop/');
    await page.getByRole('button', { name: 'Import' }).click();
    await choose(page, '.env', Buffer.from('KEY=canäry', 'latin1'));
    await press(page, 'Preview');
    await page.getByText('save it as UTF-8').waitFor();
    await choose(page, '.env', Buffer.from('\ufeffKEY="canäry 1"\r\nPORT=80\r\n', 'utf16le'));
    await press(page, 'Preview');
    await page.getByText('name a secret').waitFor();
    await page.getByLabel('Name of the secret').fill('app');
    await press(page, 'Preview');
    await page.getByText('New KEY').waitFor();
    expect(await page.content()).not.toContain('canäry');
    expect(await visitor.faults()).toEqual([]);
    await press(page, 'Import');
    await page.getByRole('link', { name: 'app', exact: true }).click();
    await page.getByRole('button', { name: 'Show KEY' }).waitFor();
    await page.getByRole('button', { name: 'Download' }).click();
    expect(await downloaded(page)).toEqual({ name: 'app.env', text: "KEY='canäry 1'\nPORT=80\n" });
    expect(visitor.complaints).toEqual([]);
  });

  it('writes only what the preview has shown', async () => {
    await put('race', { A: '1', B: '2' });
    const visitor = await fixture.visitor(fixture.tls.vault.rootToken, { isDark: true });
    const { page } = visitor;
    await visitor.open('/ui/secret/secret/race');
    await page.getByRole('button', { name: 'Import' }).click();
    await choose(page, 'race.yaml', Buffer.from('A: new'));
    await press(page, 'Preview');
    await page.getByText('Unchanged B').waitFor();
    await page.getByLabel('Remove the fields').check();
    await press(page, 'Preview');
    await page.getByText('Removed B').waitFor();
    expect(await visitor.faults()).toEqual([]);
    await put('race', { A: '1', B: '2', C: '3' });
    await press(page, 'Import');
    await page.getByText('has changed since the preview').waitFor();
    expect(await stored('race')).toEqual({ A: '1', B: '2', C: '3' });
    await press(page, 'Preview');
    await page.getByText('Removed C').waitFor();
    await press(page, 'Import');
    await page.getByText('Imported 1 secret').waitFor();
    expect(await stored('race')).toEqual({ A: 'new' });
    expect(visitor.complaints).toEqual([]);
  });

  it('carries a folder to another one, but no secret that is read only in part', async () => {
    await put('tls/shop', { certificate: 'public', key: 'private' });
    await put('tls/sub/open', { port: 443 });
    const token = await fixture.tls.vault.tokenWith(`
      path "secret/*" { capabilities = ["read", "list", "create", "update"] }
      path "secret/data/tls/shop" {
        capabilities = ["read", "update"]
        readable_fields = ["certificate"]
      }`);
    const visitor = await fixture.visitor(token);
    const { page } = visitor;
    await visitor.open('/ui/folder/secret/tls/');
    await page.getByRole('button', { name: 'Download' }).click();
    await press(page, 'Download');
    await page.getByText('you may not read shop').waitFor();
    expect(await visitor.faults()).toEqual([]);
    await page.getByLabel('Leave out').check();
    const { name, text } = await downloaded(page);
    await page.getByText('Downloaded secret/tls/ without shop').waitFor();
    await page.getByRole('button', { name: 'Import' }).click();
    await choose(page, 'x.json', Buffer.from('{"shop": {"certificate": "public"}}'));
    await press(page, 'Preview');
    await page.getByRole('alert').getByText('secret/data/tls/shop').first().waitFor();
    await visitor.open('/ui/folder/secret/copy/');
    await page.getByRole('button', { name: 'Import' }).click();
    await choose(page, name, Buffer.from(text));
    await press(page, 'Preview');
    await press(page, 'Import');
    await page.getByRole('link', { name: 'sub/' }).waitFor();
    expect(await stored('copy/sub/open')).toEqual({ port: 443 });
    expect(visitor.complaints).toEqual([]);
  });
});
