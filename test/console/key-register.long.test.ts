import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { transitEngine } from '../../src/plugins/engines/index.ts';
import { managedKeys, noHsms } from '../../src/vault/index.ts';
import { chromiumPath } from '../harness/chromium.ts';
import { startConsole, timeout } from './browser.ts';

it.skipIf(chromiumPath === undefined)(
  'shows flagged keys first, and exports the register',
  { timeout },
  async () => {
    await using fixture = await startConsole([transitEngine(managedKeys(noHsms))]);
    const { vault } = fixture.tls;
    vault.clock.nowMs = Date.now();
    await vault.call('namespace.mount', { path: 'transit', type: 'transit' });
    await vault.call('transit.createKey', { mount: 'transit', name: 'cards' });
    await vault.call('transit.rotateKey', { mount: 'transit', name: 'cards' });
    await vault.call('transit.getWrappingKey', { mount: 'transit' });
    const visitor = await fixture.visitor(vault.rootToken);
    const { page } = visitor;
    await visitor.open('/ui/key-register');
    expect(await page.getByRole('row').nth(1).innerText()).toContain('weaker wrapping');
    const saved = page.waitForEvent('download');
    await page.getByRole('button', { name: 'Export as CSV' }).click();
    expect(readFileSync(await (await saved).path(), 'utf8')).toContain(
      'transit/keys/cards,2,aes256-gcm96,256',
    );
    expect([...(await visitor.faults()), ...visitor.complaints]).toEqual([]);
  },
);
