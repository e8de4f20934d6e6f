import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  databaseEngine,
  kmipEngine,
  pkiEngine,
  sshEngine,
  transitEngine,
} from '../../src/plugins/engines/index.ts';
import { managedKeys, noHsms } from '../../src/vault/index.ts';
import { chromiumPath } from '../harness/chromium.ts';
import { type ConsoleFixture, startConsole, timeout } from './browser.ts';

const WIZARDS = [
  {
    address: 'certificates',
    button: 'Create a CA',
    typed: { Domain: 'example.com' },
    operation: 'pki.putRole',
    path: 'pki/roles/server',
    other: { allowed_domains: 'other.example' },
  },
  {
    address: 'ssh',
    button: 'Set up',
    typed: { 'Users on your servers': 'ubuntu' },
    operation: 'ssh.putRole',
    path: 'ssh/roles/login',
    other: { key_type: 'ca', allow_user_certificates: true, allowed_users: 'other' },
  },
  {
    address: 'kmip',
    button: 'New scope',
    typed: { Scope: 'shop' },
    operation: 'kmip.putRole',
    path: 'kmip/scope/shop/role/mongodb',
    other: { operation_get: true },
  },
  {
    address: 'databases',
    button: 'Connect a database',
    typed: { 'Connection URL': 'postgresql://admin@127.0.0.1:1/shop', Password: 'secret' },
    operation: 'database.putConnection',
    path: 'database/config/shop',
    other: {
      plugin_name: 'postgresql-database-plugin',
      connection_url: 'postgresql://127.0.0.1:1/other',
      verify_connection: false,
    },
  },
];

describe.skipIf(chromiumPath === undefined)('a wizard of the console', { timeout }, () => {
  let fixture: ConsoleFixture;
  beforeAll(async () => {
    const keys = managedKeys(noHsms);
    fixture = await startConsole([
      databaseEngine(),
      kmipEngine(),
      pkiEngine(keys),
      sshEngine(keys),
      transitEngine(keys),
    ]);
    fixture.tls.vault.clock.nowMs = Date.now();
  }, timeout);
  afterAll(() => fixture?.[Symbol.asyncDispose]());

  it.each(WIZARDS)('does not replace $path if somebody creates it meanwhile', async (wizard) => {
    const { ask, vault } = fixture.tls;
    const read = async () => (await ask(`GET ${wizard.path}`)).json.data;
    const visitor = await fixture.visitor(vault.rootToken);
    const { page } = visitor;
    let created: unknown;
    await page.route(`**/${wizard.operation}`, async (route) => {
      await ask(`POST ${wizard.path}`, wizard.other);
      created = await read();
      await route.continue();
    });
    await visitor.open(`/ui/${wizard.address}`);
    await page.getByRole('button', { name: wizard.button, exact: true }).click();
    for (const [label, text] of Object.entries(wizard.typed))
      await page.getByRole('dialog').getByLabel(label, { exact: true }).fill(text);
    await page.keyboard.press('Enter');
    await page.getByText('Somebody else has changed this, or created it already').waitFor();
    expect(created).toBeDefined();
    expect(await read()).toEqual(created);
  });

  it('keeps the key of an SSH engine that has one', async () => {
    const { ask, vault } = fixture.tls;
    await ask('DELETE ssh/roles/login');
    await ask('POST sys/mounts/ssh', { type: 'ssh' });
    const { public_key: key } = (await ask('POST ssh/config/ca', { key_type: 'ed25519' })).json
      .data;
    const visitor = await fixture.visitor(vault.rootToken);
    const { page } = visitor;
    await visitor.open('/ui/ssh');
    await page.getByRole('button', { name: 'Set up', exact: true }).click();
    await page.getByLabel('Users on your servers').fill('ubuntu');
    await page.keyboard.press('Enter');
    await page.getByText(key.trim()).waitFor();
    expect((await ask('GET ssh/config/ca')).json.data.public_key).toBe(key);
  });

  it('refuses the name of an existing encryption key', async () => {
    const { ask, vault } = fixture.tls;
    await ask('POST sys/mounts/transit', { type: 'transit' });
    await ask('POST transit/keys/orders', { type: 'ed25519' });
    const visitor = await fixture.visitor(vault.rootToken);
    const { page } = visitor;
    await visitor.open('/ui/keys');
    await page.getByRole('button', { name: 'New key' }).click();
    await page.getByLabel('Name').fill('orders');
    await page.keyboard.press('Enter');
    await expect.poll(() => page.getByRole('dialog').innerText()).toContain('already exists');
  });
});
