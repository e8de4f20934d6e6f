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
