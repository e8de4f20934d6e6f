import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  databaseEngine,
  kmipEngine,
  pkiEngine,
  sshEngine,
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
    ]);
    fixture.tls.vault.clock.nowMs = Date.now();
  }, timeout);
  afterAll(() => fixture?.[Symbol.asyncDispose]());

  it.each(WIZARDS)('does not replace $path if somebody creates it meanwhile', async (wizard) => {
    const { ask, vault } = fixture.tls;
    const read = async () => (await ask(`GET ${wizard.path}`)).json.data;
    const { page, open } = await fixture.visitor(vault.rootToken);
    let created: unknown;
    await page.route(`**/${wizard.operation}`, async (route) => {
      await ask(`POST ${wizard.path}`, wizard.other);
      created = await read();
      await route.continue();
    });
    await open(`/ui/${wizard.address}`);
    await page.getByRole('button', { name: wizard.button, exact: true }).click();
    for (const [label, text] of Object.entries(wizard.typed))
      await page.getByRole('dialog').getByLabel(label, { exact: true }).fill(text);
    await page.keyboard.press('Enter');
    await page.getByText('Somebody else has changed this, or created it already').waitFor();
    expect(created).toBeDefined();
    expect(await read()).toEqual(created);
  });
});
