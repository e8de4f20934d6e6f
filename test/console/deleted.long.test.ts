import { expect, it } from 'vitest';
import { utf8Bytes } from '../../src/lib/index.ts';
import { chromiumPath } from '../harness/chromium.ts';
import { startConsole, timeout } from './browser.ts';

it.skipIf(chromiumPath === undefined)(
  'undeletes an engine, under another name if its path is taken',
  { timeout: 3 * timeout },
  async () => {
    await using fixture = await startConsole();
    const { vault } = fixture.tls;
    await vault.call('kv.put', { mount: 'secret', path: 'db', data: utf8Bytes('{"a":1}') });
    await vault.call('namespace.unmount', { path: 'secret' });
    await vault.call('namespace.mount', { path: 'secret', type: 'kv' });
    const visitor = await fixture.visitor(vault.rootToken);
    const { page } = visitor;
    const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
    await visitor.open('/ui/deleted');
    await press('Undelete secret');
    expect(await visitor.faults()).toEqual([]);
    await press('Undelete');
    await page.getByText('another mount exists').waitFor();
    await page.getByLabel('New name').fill('old');
    await press('Undelete');
    await page.getByText('No deleted items').waitFor();
    expect(await vault.call('kv.get', { mount: 'old', path: 'db' })).toHaveProperty('data');
  },
);
