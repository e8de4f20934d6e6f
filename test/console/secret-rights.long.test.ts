import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { kv1Engine } from '../../src/plugins/engines/index.ts';
import { chromiumPath } from '../harness/chromium.ts';
import { type ConsoleFixture, startConsole, timeout } from './browser.ts';
import { policyOf, type Rights } from './journeys/site.ts';

let fixture: ConsoleFixture;

const read = async (path: string) => (await fixture.tls.ask(`GET ${path}`)).json.data;

async function open(address: string, rights: Rights) {
  const visitor = await fixture.visitor(await fixture.tls.vault.tokenWith(policyOf(rights)));
  await visitor.open(address);
  const { page } = visitor;
  const front = page.locator('body, dialog[open]').last();
  const button = (name: string) => front.getByRole('button', { name, exact: true });
  return { page, button, press: (name: string) => button(name).click() };
}

describe.skipIf(chromiumPath === undefined)('changing secrets in the console', { timeout }, () => {
  beforeAll(async () => {
    fixture = await startConsole([kv1Engine()]);
    fixture.tls.vault.clock.nowMs = Date.now();
    await fixture.tls.ask('POST sys/mounts/old', { type: 'kv' });
  }, timeout);
  afterAll(() => fixture?.[Symbol.asyncDispose]());

  it('deletes with only delete on the data, and then offers no undo', async () => {
    for (const name of ['a', 'b'])
      await fixture.tls.ask(`POST secret/data/gone/${name}`, { data: { name } });
    const rights = { 'secret/data/gone/*': 'read delete' };
    const one = await open('/ui/secret/secret/gone/a', rights);
    const many = await open('/ui/folder/secret/gone/', {
      ...rights,
      'secret/metadata/gone/*': 'read list',
    });
    await many.page.getByLabel('Select b').check();
    for (const { page, press, button } of [many, one]) {
      await press('Delete');
      await press('Delete');
      await page.getByText('was deleted').waitFor();
      expect(await button('Undo').or(button('Restore')).count()).toBe(0);
    }
    for (const name of ['a', 'b']) expect((await read(`secret/data/gone/${name}`)).data).toBeNull();
  });

  it('erases all versions only after the name was typed', async () => {
    await fixture.tls.ask('POST secret/data/erased', { data: { a: '1' } });
    const { page, press, button } = await open('/ui/secret/secret/erased', {
      'secret/*': 'read delete',
    });
    await press('Delete');
    await page.getByLabel('Erase all versions').check();
    expect(await button('Delete permanently').isDisabled()).toBe(true);
    await page.getByLabel('Type the name').fill('erased');
    await press('Delete permanently');
    await page.getByText('erased was deleted').waitFor();
    expect(await read('secret/metadata/erased')).toBeUndefined();
  });

  it.each(['read patch', 'read update', 'update'])(
    'keeps the tags that others change meanwhile, with %s on the metadata',
    async (right) => {
      const name = `tagged-${right.replace(' ', '-')}`;
      const path = `secret/metadata/${name}`;
      await fixture.tls.ask(`POST secret/data/${name}`, { data: { a: '1' } });
      await fixture.tls.ask(`POST ${path}`, { custom_metadata: { team: 'shop' } });
      const { page, press } = await open(`/ui/secret/secret/${name}`, {
        'secret/data/*': 'read',
        'secret/metadata/*': right,
      });
      await press('Edit tags');
      await page.getByLabel('Name').fill('owner');
      await fixture.tls.ask(`POST ${path}`, { custom_metadata: { team: 'shop', tier: 'gold' } });
      await press('Save');
      await page.getByRole('dialog').waitFor({ state: 'detached' });
      expect((await read(path)).custom_metadata).toEqual({ owner: 'shop', tier: 'gold' });
    },
  );

  it('edits fields and tags with only patch', async () => {
    await fixture.tls.ask('POST secret/data/patched', { data: { a: '1', b: '2', c: { d: null } } });
    await fixture.tls.ask('POST secret/metadata/patched', { custom_metadata: { team: 'shop' } });
    const { page, press } = await open('/ui/secret/secret/patched', { 'secret/*': 'read patch' });
    await press('Edit tags');
    await page.getByLabel('Name').fill('owner');
    await press('Save');
    await page.getByRole('link', { name: 'Edit' }).click();
    await page.getByLabel('Value of a').fill('new');
    await page.getByLabel('Value of c').fill('{}');
    await press('Remove b');
    await press('Save as version 2');
    await page.getByText('cannot be an object or null').waitFor();
    await press('Undo c');
    await press('Save as version 2');
    await page.getByText('Version 2, written').waitFor();
    const { data, metadata } = await read('secret/data/patched');
    expect(data).toEqual({ a: 'new', c: { d: null } });
    expect(metadata.custom_metadata).toEqual({ owner: 'shop' });
  });

  it('offers no promotion to a reader, and leads a writer to a rotation', async () => {
    for (const name of ['dev', 'prod'])
      await fixture.tls.ask(`POST secret/data/app/${name}`, { data: { password: name } });
    const reader = await open('/ui/compare/secret/app/', { 'secret/*': 'read list' });
    await reader.page.getByText('Different').waitFor();
    const { page, press } = await open('/ui/secret/secret/app/dev', {
      'secret/*': 'create read update',
    });
    await press('Rotation');
    await page.getByRole('link', { name: 'Set up rotation' }).click();
    await page.getByRole('button', { name: 'Create', exact: true }).waitFor();
    expect(await reader.page.getByRole('button', { name: /Promote|Keep separate/ }).count()).toBe(
      0,
    );
  });

  it('asks for a login if the token has ended before a large file is saved', async () => {
    const { vault, ask } = fixture.tls;
    const token = await vault.tokenWith(policyOf({ 'old/*': 'read update' }));
    await ask('POST old/large', { a: '1', file: 'x'.repeat(900_000) });
    const visitor = await fixture.visitor(token);
    const { page } = visitor;
    await visitor.open('/ui/edit/old/large');
    await page.getByLabel('Value of a').fill('2');
    await page.route('**/kv1.put', async (route) => {
      await ask('POST auth/token/revoke', { token });
      await route.continue();
    });
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByRole('dialog', { name: 'Log in again' }).waitFor();
    expect(await page.getByText('ithout a token').count()).toBe(0);
  });

  it('merges each change that others make to a KV 1 secret meanwhile', async () => {
    await fixture.tls.ask('POST old/db', { a: '1', b: '1' });
    const { page, press } = await open('/ui/edit/old/db', { 'old/*': 'read update' });
    await page.getByLabel('Value of a').fill('mine');
    for (const b of ['2', '3']) {
      await fixture.tls.ask('POST old/db', { a: '1', b });
      await press('Save');
      await expect.poll(() => page.getByLabel('Value of b').inputValue()).toBe(b);
    }
    await press('Save');
    await page.getByText('Saved', { exact: true }).waitFor();
    expect(await read('old/db')).toEqual({ a: 'mine', b: '3' });
  });

  it('keeps all fields when a .env file is pasted while a value has no name', async () => {
    await fixture.tls.ask('POST old/env', { A: '1', B: '1' });
    const { page, press } = await open('/ui/edit/old/env', { 'old/*': 'read update' });
    await page.getByLabel('Name of B').fill('');
    await press('Paste a .env file');
    await page.getByLabel('Lines of the form').fill('C=2\nD=2');
    await press('Import 2 fields');
    await page.getByLabel('Name of new field').fill('E');
    await press('Save');
    await page.getByText('Saved', { exact: true }).waitFor();
    expect(await read('old/env')).toEqual({ A: '1', E: '1', C: '2', D: '2' });
  });
});
