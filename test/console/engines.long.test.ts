import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  databaseEngine,
  pkiEngine,
  sshEngine,
  transitEngine,
} from '../../src/plugins/engines/index.ts';
import { managedKeys, noHsms } from '../../src/vault/index.ts';
import { chromiumPath } from '../harness/chromium.ts';
import { hasPostgres, type Postgres, startPostgres } from '../harness/servers/postgres.ts';
import { type ConsoleFixture, startConsole, timeout, type Visitor } from './browser.ts';

const EVIL = '<img src=x onerror=alert(1)>';
const keys = managedKeys(noHsms);

let fixture: ConsoleFixture;
let admin: Visitor;

/** Clicks this button, and returns the content of the file that the browser saves. */
async function saved({ page }: Visitor, button: string): Promise<string> {
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: button }).click(),
  ]);
  return await readFile(await download.path(), 'utf8');
}

describe.skipIf(chromiumPath === undefined)('the engines in the console', { timeout }, () => {
  beforeAll(async () => {
    fixture = await startConsole([
      databaseEngine(),
      pkiEngine(keys),
      sshEngine(keys),
      transitEngine(keys),
    ]);
    fixture.tls.vault.clock.nowMs = Date.now();
    admin = await fixture.visitor(fixture.tls.vault.rootToken);
  });
  afterAll(() => fixture?.[Symbol.asyncDispose]());

  it('issue a certificate for a web server in a new vault, and revoke it', async () => {
    const { page } = admin;
    await admin.open('/ui/certificates');
    await page.getByRole('button', { name: 'Create a CA' }).click();
    await page.getByLabel('Domain').fill('example.com');
    await page.keyboard.press('Enter');
    await page.getByRole('button', { name: 'New certificate' }).click();
    expect(await admin.faults()).toEqual([]);
    await page.getByLabel('Host name').fill('www.example.com, example.com');
    await page.keyboard.press('Enter');
    await page.getByText('Download its private key now').waitFor();
    const [key, chain] = [
      await saved(admin, 'Download key'),
      await saved(admin, 'Download certificate'),
    ];
    const certificate = new X509Certificate(chain);
    expect(certificate.subjectAltName).toBe('DNS:www.example.com, DNS:example.com');
    expect(certificate.checkPrivateKey(createPrivateKey(key))).toBe(true);
    await page.getByRole('button', { name: 'Done' }).click();
    await page.getByRole('button', { name: 'Show calendar' }).click();
    await page.getByRole('listitem').getByRole('button', { name: 'www.example.com' }).click();
    expect(await admin.faults()).toEqual([]);
    const table = page.getByRole('table', { name: 'Certificates' });
    await table.getByRole('button', { name: 'www.example.com' }).click();
    await page.getByRole('button', { name: 'Revoke', exact: true }).click();
    await page.getByRole('button', { name: 'Revoke permanently' }).click();
    await page.getByText('No certificate expires within a year').waitFor();
    const { json } = await fixture.tls.ask(`GET pki/cert/${certificate.serialNumber}`);
    expect(json.data.revocation_time).toBeGreaterThan(0);
    expect(admin.complaints).toEqual([]);
  });

  it('encrypt and decrypt a text with a new key, also after its rotation', async () => {
    const { page } = admin;
    await admin.open('/ui/keys');
    await page.getByRole('button', { name: 'New key' }).click();
    await page.getByLabel('Name').fill('orders');
    await page.keyboard.press('Enter');
    await page.getByLabel('Plaintext', { exact: true }).fill(EVIL);
    await page.getByRole('button', { name: 'Encrypt text' }).click();
    const sealed = await page.getByText(/^vault:v1:/).innerText();
    await page.getByRole('button', { name: 'Rotate' }).click();
    await page.getByRole('cell', { name: 'New and existing data' }).waitFor();
    await page.getByLabel('Ciphertext').fill(sealed);
    await page.getByRole('button', { name: 'Decrypt text' }).click();
    await page.getByRole('button', { name: 'Show Result' }).click();
    await page.getByText(EVIL, { exact: true }).waitFor();
    expect(await admin.faults()).toEqual([]);
    expect(admin.complaints).toEqual([]);
  });

  it('sign the key of somebody who logs in with SSH', async () => {
    const { page } = admin;
    await admin.open('/ui/ssh');
    await page.getByRole('button', { name: 'Set up' }).click();
    await page.getByLabel('Users on your servers').fill('deploy');
    await page.keyboard.press('Enter');
    await page.getByText('TrustedUserCAKeys').waitFor();
    await page.getByRole('button', { name: 'Done' }).click();
    await page.getByRole('button', { name: 'Get a certificate: login' }).click();
    const { json } = await fixture.tls.ask('GET ssh/config/ca');
    await page.getByLabel('Public key').fill(json.data.public_key);
    await page.keyboard.press('Enter');
    await page.getByText('It is valid for deploy').waitFor();
    expect(await saved(admin, 'Download')).toMatch(/^ssh-ed25519-cert-v01@openssh.com /);
    expect(admin.complaints).toEqual([]);
  });

  it('show what rotates, and change it now by keyboard', async () => {
    const { page } = admin;
    const { ask } = fixture.tls;
    await ask('POST secret/data/shop/db', { data: { password: 'first' } });
    await ask('POST secret/rotation/shop/db', { rotation_period: '30d' });
    await admin.open('/ui/rotation');
    await page.getByRole('row', { name: 'secret/shop/db On schedule Not yet' }).waitFor();
    for (const key of ['ArrowDown', 'Tab', 'Enter']) await page.keyboard.press(key);
    await page.getByRole('dialog').waitFor();
    await page.keyboard.press('Control+Enter');
    await page.getByText('The secret has a new value').waitFor();
    expect((await ask('GET secret/data/shop/db')).json.data.data.password).not.toBe('first');
  });

  describe.skipIf(!hasPostgres)('with a database', () => {
    let db: Postgres;
    beforeAll(async () => {
      db = await startPostgres();
    });
    afterAll(() => db?.[Symbol.asyncDispose]());

    it('give a developer a login in two clicks, once an administrator has connected it', async () => {
      const { page } = admin;
      await admin.open('/ui/databases');
      await page.getByRole('button', { name: 'Connect a database' }).click();
      // The password moves to its own field, where nobody can read it.
      const address = `127.0.0.1:${db.port}/postgres?sslmode=disable`;
      const whole = `postgresql://${db.username}:${db.password}@${address}`;
      await page.getByLabel('Connection URL').fill(whole);
      expect(await page.getByLabel('Connection URL').inputValue()).not.toContain(db.password);
      await page.getByLabel('Name', { exact: true }).fill('shop');
      await page.keyboard.press('Enter');
      await page.getByRole('button', { name: 'Get credentials: shop-write' }).waitFor();
      expect(await admin.faults()).toEqual([]);
      // Only the vault knows the password now.
      await expect(db.queryAs(db, 'SELECT 1')).rejects.toThrow('password');

      const token = await fixture.tls.vault.tokenWith(
        'path "database/creds/shop-read" { capabilities = ["read"] }',
      );
      const developer = await fixture.visitor(token);
      await developer.open('/ui/');
      await developer.goTo('Databases');
      // This is the only role that they may use.
      await developer.page.getByRole('button', { name: /^Get credentials/ }).waitFor();
      for (const key of ['ArrowDown', 'Enter']) await developer.page.keyboard.press(key);
      const username = await developer.page.getByText(/^v-/).innerText();
      await developer.page.getByRole('button', { name: 'Copy Password' }).click();
      await developer.page.getByText('Password was copied').waitFor();
      const login = { username, password: await developer.clipboard() };
      expect(await db.queryAs(login, 'SELECT 1 AS one')).toEqual([{ one: 1 }]);
      await developer.page.getByRole('button', { name: 'Done' }).click();
      expect(await developer.faults()).toEqual([]);
      expect([...admin.complaints, ...developer.complaints]).toEqual([]);
    });

    it('refuse to connect another database under a name that is taken', async () => {
      await using other = await startPostgres();
      const { page } = admin;
      const { ask } = fixture.tls;
      await ask('POST database/roles/books-read', {
        db_name: 'shop',
        creation_statements: 'SELECT 1',
      });
      await admin.open('/ui/databases');
      await page.getByRole('button', { name: 'Connect a database' }).click();
      const address = `postgresql://${other.username}:${other.password}@127.0.0.1:${other.port}/postgres`;
      await page.getByLabel('Connection URL').fill(address);
      for (const [name, result] of [
        ['shop', 'A database called "shop" is already connected'],
        ['books', 'The role "books-read" already exists'],
        ['other', 'other is connected'],
      ] as const) {
        await page.locator('dialog input[name="name"]').fill(name);
        await page.getByRole('button', { name: 'Connect', exact: true }).click();
        await page.getByText(result).waitFor();
      }
      const { connection_details } = (await ask('GET database/config/shop')).json.data;
      expect(connection_details.connection_url).toContain(`:${db.port}/`);
    });
  });
});
