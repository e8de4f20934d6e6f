import { expect } from 'vitest';
import { journey } from './journey.ts';

journey('A developer stores a secret, and changes it', {
  rights: { 'secret/data/shop/*': 'create read update', 'secret/metadata/shop/*': 'read list' },
  setUp: ({ api }) => api('POST sys/mounts/secret', { type: 'kv-v2' }),
  async steps({ open, press, fill, see }) {
    await open('/ui/new/secret/shop/');
    await fill('Path', 'secret/shop/db');
    await fill('Name of new field', 'password');
    await fill('Value of password', 'first');
    await press('Save');
    await see('Version 1, written');
    await press('Edit');
    await fill('Value of password', 'second');
    await press('Save as version 2');
    await see('Version 2, written');
  },
  async check({ api }) {
    expect((await api('GET secret/data/shop/db?version=1')).data.data).toEqual({
      password: 'first',
    });
    expect((await api('GET secret/data/shop/db')).data.data).toEqual({ password: 'second' });
  },
});

journey('A developer tags several secrets at once', {
  rights: { 'secret/metadata/shop/*': 'read list update patch' },
  async setUp({ api }) {
    await api('POST sys/mounts/secret', { type: 'kv-v2' });
    for (const name of ['db', 'mail']) await api(`POST secret/data/shop/${name}`, { data: {} });
  },
  async steps({ page, open, press, fill, see }) {
    await open('/ui/vault/secrets/secret/kv/list/shop%2F');
    for (const name of ['db', 'mail']) await page.getByLabel(`Select ${name}`).click();
    await press('Tag');
    await fill('Value', 'payments');
    await page.keyboard.press('Enter');
    await see('2 secrets were');
  },
  async check({ api }) {
    for (const name of ['db', 'mail'])
      expect((await api(`GET secret/metadata/shop/${name}`)).data.custom_metadata).toEqual({
        owner: 'payments',
      });
  },
});

journey('A developer edits a KV 1 secret that a colleague changes meanwhile', {
  rights: { 'old/*': 'read update' },
  async setUp({ api }) {
    await api('POST sys/mounts/old', { type: 'kv' });
    await api('POST old/db', { a: '1', b: '1' });
  },
  async steps({ page, open, press, fill, see, api, conditions }) {
    const change = () => api('POST old/db', { a: '1', b: '2' });
    await open('/ui/edit/old/db');
    await fill('Value of a', 'mine');
    if (conditions.has('approvals'))
      await page.route('**/approval.ask', (route) => change().then(() => route.continue()));
    else await change();
    await press('Save');
    await see('Your changes are now based on it');
    await press('Save');
    await see(/^Saved$/);
  },
  async check({ api }) {
    expect((await api('GET old/db')).data).toEqual({ a: 'mine', b: '2' });
  },
});

journey('An import leaves a KV 1 secret alone that a colleague changes meanwhile', {
  rights: { 'old/*': 'read update' },
  async setUp({ api }) {
    await api('POST sys/mounts/old', { type: 'kv' });
    await api('POST old/db', { A: '1' });
  },
  async steps({ page, open, press, see, api, conditions }) {
    const change = () => api('POST old/db', { A: '1', B: '2' });
    await open('/ui/secret/old/db');
    await press('Import');
    const file = { name: '.env', mimeType: 'text/plain', buffer: Buffer.from('A=mine') };
    await page.getByLabel('File', { exact: true }).setInputFiles(file);
    await press('Preview');
    await see('Changed A');
    if (conditions.has('approvals'))
      await page.route('**/approval.ask', (route) => change().then(() => route.continue()));
    else await change();
    await press('Import');
    await see('has changed since the preview');
    await press('Preview');
    await see('Unchanged B');
    await press('Import');
    await see('Imported 1 secret');
  },
  async check({ api }) {
    expect((await api('GET old/db')).data).toEqual({ A: 'mine', B: '2' });
  },
});
