import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { downloaded } from '../downloaded.ts';
import { journey } from './journey.ts';
import type { Site } from './site.ts';

const DB = '/ui/secret/secret/shop/db';
const BROWSE = { 'secret/metadata/shop/*': 'read list' };

async function setUp({ api }: Site): Promise<void> {
  await api('POST sys/mounts/secret', { type: 'kv-v2' });
  for (const password of ['first', 'second'])
    await api('POST secret/data/shop/db', { data: { password } });
}

async function stored({ api }: Site, path: string) {
  return (await api(`GET secret/data/shop/${path}`)).data.data;
}

const BINARY = Buffer.from(Array.from({ length: 100_000 }, (_, at) => at % 256));
const TEXT = '\ufeffgrüße\r\nline\n'.repeat(30);

journey('A developer stores files, and gets the same bytes back', {
  rights: { ...BROWSE, 'secret/data/shop/*': 'read update' },
  setUp,
  async steps({ page, open, press, see, inspect }) {
    const upload = async (name: string, buffer: Buffer) => {
      const [chooser] = await Promise.all([
        page.waitForEvent('filechooser'),
        press('Upload a file as new field'),
      ]);
      await chooser.setFiles({ name, mimeType: 'application/octet-stream', buffer });
    };
    await open('/ui/edit/secret/shop/db');
    await press('Add a field');
    await upload('large', Buffer.alloc(800 * 1024));
    await see('This file is too large');
    await upload('store.p12', BINARY);
    await see('store.p12 is binary');
    await press('Add a field');
    await upload('notes.txt', Buffer.from(TEXT));
    await see('notes.txt');
    await inspect('files-editor');
    await press('Save as version 3');
    await see('Version 3, written');
    const text = await downloaded(page, () => press('Get notes.txt as a file'));
    expect(readFileSync(text, 'utf8')).toBe(TEXT);
    await press('Show notes.txt');
    await see('Hide');
    await press('Get store.p12 as a file');
    await see('Decode it');
    await inspect('files-download');
    expect(readFileSync(await downloaded(page, () => press('Download'))).equals(BINARY)).toBe(true);
  },
  async check(site) {
    expect(await stored(site, 'db')).toEqual({
      password: 'second',
      'store.p12': BINARY.toString('base64'),
      'notes.txt': TEXT,
    });
  },
});

journey('A developer compares versions, rolls back, deletes and undeletes', {
  rights: {
    ...BROWSE,
    'secret/data/shop/*': 'read update delete',
    'secret/undelete/shop/*': 'update',
  },
  setUp,
  async steps({ open, press, see, inspect }) {
    await open(DB);
    await press('Compare version 1');
    await see(/^Changed$/);
    await press('Close');
    await press('Roll back version 1');
    await press('Roll back');
    await see('Version 3, written');
    await press('Delete');
    await see('Programs that read it will fail');
    await inspect('secret-delete');
    await press('Delete');
    await see('This version is deleted');
    await press('Restore');
    await see('Show all values');
  },
  check: async (site) => expect(await stored(site, 'db')).toEqual({ password: 'first' }),
});

journey('A developer moves a secret', {
  rights: {
    'secret/data/shop/*': 'create read',
    'secret/metadata/shop/*': 'create read list delete',
    'secret/move/shop/*': 'update',
  },
  setUp,
  async steps({ page, open, press, fill, see }) {
    await open('/ui/folder/secret/shop/');
    await page.getByLabel('Select db').check();
    await press('Move');
    await fill('Target folder', 'secret/shop/prod');
    await press('Move');
    await see('1 secret was moved');
  },
  check: async (site) => expect(await stored(site, 'prod/db')).toEqual({ password: 'second' }),
});

journey('A developer imports an environment, and compares it with another', {
  rights: { ...BROWSE, 'secret/data/shop/*': 'create read update' },
  async setUp(site) {
    await setUp(site);
    await site.api('POST secret/data/shop/dev/app', { data: { HOST: 'dev' } });
  },
  async steps({ page, open, press, fill, see }) {
    await open('/ui/folder/secret/shop/');
    await press('Import');
    const file = { name: '.env', mimeType: 'text/plain', buffer: Buffer.from('HOST=prod') };
    await page.getByLabel('File', { exact: true }).setInputFiles(file);
    await fill('Name of the secret', 'prod/app');
    await press('Preview');
    await press('Import');
    await see(/^prod\/?$/);
    await press('Compare');
    await page.getByRole('row', { name: 'app HOST A B Different' }).waitFor();
  },
  check: async (site) => expect(await stored(site, 'prod/app')).toEqual({ HOST: 'prod' }),
});

journey('A developer shares a secret once', {
  rights: { 'secret/data/shop/*': 'read' },
  except: { approvals: 'Sharing is a read' },
  expiresBefore: 'kv.get',
  setUp,
  async steps({ open, press, see, clipboard, guest }) {
    await open(DB);
    await press('Share once');
    await press('Copy link');
    await see('The link was copied');
    const link = await clipboard();
    const colleague = await guest();
    await colleague.page.goto(link);
    await colleague.press('Open');
    await colleague.press('Show password');
    await colleague.see(/^second$/);
    return new URL(link).hash.slice(1);
  },
  check: ({ api }, token) =>
    expect(api('POST sys/wrapping/unwrap', { token })).rejects.toThrow('400'),
});
