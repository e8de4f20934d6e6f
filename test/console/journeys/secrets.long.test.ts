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
