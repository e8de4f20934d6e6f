import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { chromiumPath } from '../harness/chromium.ts';
import {
  type DevelopmentNode,
  rootToken,
  startDevelopmentNode,
} from '../harness/development-node.ts';
import { hasPostgres, startPostgres } from '../harness/servers/postgres.ts';
import { systemProgram } from '../harness/system-files.ts';
import { choose, startBrowser, timeout, type Visitor, visit } from './browser.ts';

const MAIN = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url));
const PASSWORD = 'a horse in the rain';
const run = promisify(execFile);

let home: string;
let node: DevelopmentNode;
let browser: Browser;
let origin: string;
/** The first administrator, who does everything once the root token has added her. */
let ada: Visitor;
const visitors: Visitor[] = [];

async function ask(line: string, body?: object, token = rootToken) {
  const [method = '', path = ''] = line.split(' ');
  const response = await fetch(`${origin}/v1/${path}`, {
    method,
    headers: { 'x-vault-token': token, 'x-strongroom-reason': 'A test' },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
  const text = await response.text();
  return { status: response.status, json: text === '' ? undefined : JSON.parse(text) };
}

async function tokenOf(user: string): Promise<string> {
  return (await ask(`POST auth/userpass/login/${user}`, { password: PASSWORD })).json.auth
    .client_token;
}

async function policyOf(name: string): Promise<string> {
  return (await ask(`GET sys/policies/acl/${name}`)).json.data.policy;
}

async function newVisitor(): Promise<Visitor> {
  const visitor = await visit(browser, { origin, token: undefined });
  visitors.push(visitor);
  return visitor;
}

/** Sends the form "Add a person", and lets the person choose a password. */
async function welcome(by: Visitor, name: string): Promise<Visitor> {
  await by.page.getByLabel('Name', { exact: true }).fill(name);
  await by.page.getByRole('button', { name: `Add ${name}` }).click();
  await by.page.getByRole('button', { name: 'Copy link' }).click();
  await by.page.getByText('The link was copied').waitFor();
  const link = await by.clipboard();
  const person = await newVisitor();
  await person.page.goto(link);
  await person.page.getByLabel('New password').fill(PASSWORD);
  await person.page.getByRole('button', { name: 'Set password' }).click();
  await person.page.getByRole('searchbox').first().waitFor();
  return person;
}

/** Requests the approval that the page asks for, has it approved, and opens the response. */
async function haveApproved({ page }: Visitor, approver: Visitor, reason: string) {
  await page.getByLabel('Reason').fill(reason);
  await page.getByRole('button', { name: 'Send request' }).click();
  await page.getByText('Waiting for approval').waitFor();
  await approver.open('/ui/approvals');
  await approver.page.getByRole('link', { name: reason }).click();
  await approver.page.getByRole('button', { name: 'Approve', exact: true }).click();
  await page.getByRole('button', { name: /^(?:Apply|Open the response)$/ }).click();
}

async function search({ page }: Visitor, text: string) {
  await page.keyboard.press('Control+k');
  await page.getByRole('dialog', { name: 'Search' }).getByRole('combobox').fill(text);
}

// In this order, because each test continues with the people of the earlier ones.
describe.skipIf(chromiumPath === undefined)('the forms of the built program', { timeout }, () => {
  let ben: Visitor;
  let cleo: Visitor;
  beforeAll(async () => {
    home = mkdtempSync(join(tmpdir(), 'strongroom-forms-'));
    [node, browser] = await Promise.all([startDevelopmentNode([MAIN], home), startBrowser()]);
    origin = `http://${node.address}`;
    for (const path of ['shop/prod/app', 'bank/app'])
      await ask(`POST secret/data/${path}`, { data: { DB_PASSWORD: 'canary' } });
  }, timeout);
  afterAll(async () => {
    await browser?.close();
    await node?.[Symbol.asyncDispose]();
    rmSync(home, { recursive: true, force: true });
  });

  it('make the first person an administrator, who then needs no root token', async () => {
    const root = await newVisitor();
    await root.open('/ui/');
    await root.page.getByLabel('Token').fill(rootToken);
    await root.page.keyboard.press('Enter');
    await root.page.getByRole('link', { name: 'Add a person' }).click();
    expect(await root.page.getByLabel('Administrator').isChecked()).toBe(true);
    ada = await welcome(root, 'ada');
    await root.context.close();
    const token = await tokenOf('ada');
    const { id } = (await ask('GET identity/entity/name/ada')).json.data;
    for (const line of ['GET secret/data/bank/app', 'GET sys/audit', 'GET sys/auth'])
      expect((await ask(line, undefined, token)).status).toBe(200);
    // The policy "default" would only let her read her own entity.
    await ada.open(`/ui/person/${id}`);
    await ada.page.getByRole('row', { name: 'Everything Administrator' }).waitFor();
    await ada.page.getByRole('button', { name: 'Change', exact: true }).click();
    expect(await ada.page.getByLabel('Administrator').isChecked()).toBe(true);
    await ada.page.getByText('Resulting policy').click();
    const tested = await ask('POST sys/policies/acl/x/test', {
      policy: await policyOf('person-ada'),
    });
    expect(tested.json.data.warnings ?? []).toEqual([]);
    expect(await ada.faults()).toEqual([]);
  });

  it('are not sent while a field has text that was not chosen', async () => {
    const { page } = ada;
    await ada.open('/ui/add/person');
    expect(await page.getByLabel('Administrator').isChecked()).toBe(false);
    await page.getByLabel('Name', { exact: true }).fill('cleo');
    for (const field of ['Access to secrets', 'Teams']) {
      const combo = page.getByRole('combobox', { name: field });
      await combo.fill('no-such-role');
      await page.getByRole('button', { name: 'Add cleo' }).click();
      await page.getByText('“no-such-role” was not added').waitFor();
      await combo.press('Enter');
      await page.getByText('Nothing to add was found').waitFor();
      expect(await ada.faults()).toEqual([]);
      await combo.fill('');
    }
    expect((await ask('GET identity/entity/name/cleo')).status).toBe(404);
    cleo = await welcome(ada, 'cleo');
    expect((await ask('GET sys/auth', undefined, await tokenOf('cleo'))).status).toBe(403);
  });

  it('set who must approve, and the request is then approved and read', async () => {
    const { page } = ada;
    await ada.open('/ui/add/team');
    await page.getByLabel('Name', { exact: true }).fill('leads');
    await choose(page, 'Members', 'cleo');
    await page.getByRole('button', { name: 'Add leads' }).click();
    await page.getByRole('heading', { name: 'leads' }).waitFor();

    await ada.open('/ui/add/person');
    // Enter does not wait for the suggestions.
    await page.getByRole('combobox', { name: 'Access to secrets' }).fill('secret/shop/');
    await page.keyboard.press('Enter');
    await page.getByLabel('Require approval').check();
    await page.getByLabel('Name', { exact: true }).fill('ben');
    await page.getByRole('button', { name: 'Add ben' }).click();
    await page.getByText('Choose at least one').waitFor();
    // Not even one frame may count the members of the teams that were chosen before.
    await page.evaluate(`window.texts = [];
      new MutationObserver(() => texts.push(document.body.textContent))
        .observe(document.body, { subtree: true, childList: true })`);
    await choose(page, 'Approved by', 'leads');
    await page.getByLabel('Approvals needed').selectOption('2');
    await page.getByText('because leads has 1 member').waitFor();
    expect(await page.evaluate('texts.join()')).not.toContain('has 0 members');
    await page.getByLabel('Approvals needed').selectOption('1');
    expect(await ada.faults()).toEqual([]);
    ben = await welcome(ada, 'ben');

    await ben.open('/ui/secret/secret/shop/prod/app');
    await ben.page.getByRole('button', { name: 'Show all values' }).click();
    await ben.page.getByRole('button', { name: 'Request approval' }).click();
    await haveApproved(ben, cleo, 'Ticket 4711');
    await ben.page.getByRole('button', { name: 'Open', exact: true }).click();
    await ben.page.getByRole('button', { name: 'Show DB_PASSWORD' }).click();
    await ben.page.getByText('canary').waitFor();
  });

  it('require approval for changes only, and keep it when access is granted again', async () => {
    const { page } = ada;
    const { id } = (await ask('GET identity/entity/name/ben')).json.data;
    await ada.open(`/ui/person/${id}`);
    await page.getByRole('row', { name: 'secret/shop/ Read (needs approval by leads)' }).waitFor();
    await page.getByRole('button', { name: 'Change', exact: true }).click();
    await page.getByLabel('Permission for secret/shop/').selectOption('change');
    await page.getByLabel('Required for').selectOption('changes');
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByRole('row', { name: 'changes need approval by leads' }).waitFor();
    await ada.open('/ui/access/secret/shop/');
    await page.getByRole('button', { name: 'Grant access' }).click();
    await choose(page, 'Person or team', 'ben');
    await page.getByLabel('Permission', { exact: true }).selectOption('change');
    await page.getByRole('button', { name: 'Grant ben access' }).click();
    await page.getByText('Access granted').waitFor();

    const stored = async () => (await ask('GET secret/data/shop/prod/app')).json.data.data;
    await ben.open('/ui/edit/secret/shop/prod/app');
    await ben.page.getByLabel('Value of DB_PASSWORD').fill('next');
    await ben.page.getByRole('button', { name: /^Save/ }).click();
    await ben.page.getByText('This requires approval').waitFor();
    expect(await stored()).toEqual({ DB_PASSWORD: 'canary' });
    await haveApproved(ben, cleo, 'Ticket 4712');
    await ben.page.getByText('Version 2, written').waitFor();
    expect(await stored()).toEqual({ DB_PASSWORD: 'next' });
  });

  it('never overwrite text that they cannot show, or a change by somebody else', async () => {
    const { page } = ada;
    const own = 'path "transit/encrypt/x" { capabilities = ["update"] }';
    await ada.open('/ui/add/person');
    await page.getByLabel('Name', { exact: true }).fill('ben');
    await page.getByText('Resulting policy').click();
    const text = page.getByLabel('Policy person-');
    await text.fill(`${await text.inputValue()}\n${own}\n`);
    await page.getByText('can only be edited as text').waitFor();
    expect(await page.getByRole('combobox', { name: 'Access to secrets' }).count()).toBe(0);
    await page.getByLabel('Name', { exact: true }).fill('dan');
    await page.getByRole('button', { name: 'Add dan' }).click();
    await page.getByRole('link', { name: 'Open dan' }).click();
    const saved = await policyOf('person-dan');
    expect(saved).toContain(own);
    expect(saved.match(/users\/\w+/g)).toEqual(['users/dan']);

    await page.getByRole('button', { name: 'Change', exact: true }).click();
    await page.getByText('can only be edited as text').waitFor();
    await ask('POST sys/policies/acl/person-dan', { policy: own });
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByText('Somebody else has changed the policy').waitFor();
    expect(await policyOf('person-dan')).toBe(own);
  });

  it('complete the path of a new secret, or ask for its engine', async () => {
    const { page } = ada;
    await ada.open('/ui/new');
    await page.getByLabel('Path').fill('shop/dev/app');
    await page.getByText('It will be saved as secret/shop/dev/app').waitFor();
    await page.getByLabel('Name of new field').fill('API_KEY');
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByText(/Version 1, written/).waitFor();
    expect((await ask('GET secret/data/shop/dev/app')).status).toBe(200);

    await ask('POST sys/mounts/plain', { type: 'kv' });
    await ada.open('/ui/new');
    await page.getByLabel('Path').fill('shop/dev/app');
    await page.getByRole('button', { name: 'secret/shop/dev/app' }).waitFor();
    expect(await ada.faults()).toEqual([]);
    await page.getByRole('button', { name: 'plain/shop/dev/app' }).click();
    expect(await page.getByLabel('Path').inputValue()).toBe('plain/shop/dev/app');
  });

  it('find pages by common words, and secrets by the fields that one may read', async () => {
    const { page } = ada;
    const pages = { agent: 'services', mcp: 'services', pki: 'certificates', sso: 'logins' };
    for (const [word, name] of Object.entries(pages)) {
      await ada.open('/ui/inventory');
      await search(ada, word);
      await page.getByRole('option', { name: /Page$/ }).first().click();
      await page.waitForURL(`**/ui/${name}`);
    }
    await search(ada, 'db_pass');
    await page.getByRole('option', { name: 'secret/bank/app: DB_PASSWORD' }).waitFor();
    expect(await ada.faults()).toEqual([]);
    await page.keyboard.press('Escape');
    await search(ada, 'secret/shop/ DB_PASSWORD');
    await page.getByRole('option', { name: 'secret/shop/prod/app: DB_PASSWORD' }).waitFor();
    expect(await page.getByRole('dialog').getByRole('option').count()).toBe(1);

    await ben.open('/ui/inventory');
    await search(ben, 'DB_PASSWORD');
    await ben.page.getByRole('option', { name: 'secret/shop/prod/app: DB_PASSWORD' }).waitFor();
    expect(await ben.page.getByRole('dialog').getByRole('option').count()).toBe(1);
    await ben.page.keyboard.press('Enter');
    await ben.page.waitForURL('**/ui/secret/secret/shop/prod/app');

    const env = { HOME: home, STRONGROOM_ADDR: origin, STRONGROOM_TOKEN: await tokenOf('ben') };
    const { stdout } = await run(
      process.execPath,
      [MAIN, 'search', '--fields', 'db_pass', '--insecure-plaintext'],
      {
        env,
      },
    );
    expect(stdout.match(/^secret\S+ +\w+/gm)).toEqual([
      expect.stringMatching(/prod\/app +DB_PASSWORD/),
    ]);
  });

  it("edit a service's rules, which then decide its requests", async () => {
    const { page } = ada;
    await ask('POST secret/data/shop/github', { data: { token: 't0p' } });
    await ask('POST sys/broker/services/github', { secret: 'secret/shop/github#token' });
    const before = (await ask('GET sys/broker/services/github')).json.data;
    await ask('POST identity/group', { name: 'security' });
    await ada.open('/ui/services');
    await page.getByRole('button', { name: 'Edit rules: github' }).click();
    const add = async (nth: number, methods: string, paths: string, effect: string) => {
      await page.getByRole('button', { name: 'Add a rule' }).click();
      const rule = page.getByRole('group', { name: `Rule ${nth}` });
      await rule.getByLabel('Methods').fill(methods);
      await rule.getByLabel('Paths').fill(paths);
      await rule.getByLabel('Effect').selectOption(effect);
    };
    await add(1, 'get, head', '', 'allow');
    await add(2, '', '/admin/*,/orgs/*, /keys', 'deny');
    await page.getByRole('button', { name: 'Move up: rule 2' }).click();
    await add(3, 'POST', '/repos/*', 'approve');
    await choose(page, 'Approved by', 'security');
    expect(await ada.faults()).toEqual([]);
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByText('Some requests, others with approval').waitFor();
    const after = (await ask('GET sys/broker/services/github')).json.data;
    expect({ ...after, rules: [] }).toEqual({ ...before, rules: [] });

    const token = await tokenOf('ben');
    const use = (method: string, path: string) =>
      ask('POST sys/broker/use/github', { method, host: 'api.github.com:443', path }, token);
    expect((await use('GET', '/user')).status).toBe(200);
    for (const path of ['/admin/x', '/orgs/x', '/keys'])
      expect((await use('GET', path)).status).toBe(403);
    expect((await use('DELETE', '/user')).status).toBe(403);
    const { accessor } = (await use('POST', '/repos/x')).json.wrap_info;
    const { id } = (await ask('GET identity/entity/name/ada')).json.data;
    await ask('POST identity/group/name/security', { member_entity_ids: [id] });
    const approved = await ask(
      'POST sys/control-group/authorize',
      { accessor },
      await tokenOf('ada'),
    );
    expect(approved.json.data.approved).toBe(true);
    expect(await policyOf('team-security')).toContain('sys/control-group/authorize');

    // An approval rule for the use of the secret also stops what the service allows.
    await ada.open('/ui/access/secret/shop/github');
    await page.getByRole('button', { name: 'Grant access' }).click();
    await choose(page, 'Person or team', 'ben');
    await page.getByLabel('Permission', { exact: true }).selectOption('use');
    await page.getByLabel('Require approval').check();
    await choose(page, 'Approved by', 'security');
    await page.getByRole('button', { name: 'Grant ben access' }).click();
    await page.getByText('Access granted').waitFor();
    expect((await use('GET', '/user')).json).toMatchObject({
      wrap_info: { token: expect.any(String) },
    });

    await ada.open('/ui/services');
    // Adding it again would remove its rules.
    await page.getByRole('button', { name: 'Add a service' }).click();
    await page.getByLabel('Secret', { exact: true }).fill('secret/shop/github#token');
    await page.getByRole('button', { name: 'Add', exact: true }).click();
    await page.getByText('A service called "github" already exists').waitFor();
  });

  it.skipIf(!hasPostgres)(
    'grant dynamic and static database roles, whose commands connect',
    async () => {
      await using db = await startPostgres();
      await db.query("CREATE ROLE billing LOGIN PASSWORD 'first'");
      await ask('POST sys/mounts/database', { type: 'database' });
      await ask('POST database/config/shop', {
        plugin_name: 'postgresql-database-plugin',
        connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${db.port}/postgres?sslmode=disable`,
        username: db.username,
        password: db.password,
        allowed_roles: '*',
      });
      const creation_statements = `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`;
      for (const name of ['shop-read', 'shop-write'])
        await ask(`POST database/roles/${name}`, { db_name: 'shop', creation_statements });
      const account = { db_name: 'shop', username: 'billing', rotation_period: '24h' };
      await ask('POST database/static-roles/billing', account);

      const { page } = ada;
      await ada.open('/ui/team/leads');
      await page.getByRole('button', { name: 'Change', exact: true }).click();
      await choose(page, 'Access to secrets', 'shop-read', 'database/creds/shop-read');
      await page.getByRole('button', { name: 'Save' }).click();
      await page.getByRole('row', { name: 'database/creds/shop-read Get credentials' }).waitFor();
      await ada.open('/ui/databases');
      await page.getByRole('button', { name: 'Grant access: billing' }).click();
      await choose(page, 'Person or team', 'cleo');
      await page.getByRole('button', { name: 'Grant cleo access' }).click();
      await page.getByText('Access granted').waitFor();

      await cleo.open('/ui/databases');
      for (const [role, user] of Object.entries({ 'shop-read': /^v-/, billing: /^billing/ })) {
        await cleo.page.getByRole('button', { name: `Get credentials: ${role}` }).click();
        await cleo.page.getByText(`127.0.0.1:${db.port}`).waitFor();
        const command = await cleo.page.getByText(/^psql /).innerText();
        await cleo.page.getByRole('button', { name: 'Copy Password' }).click();
        await cleo.page.getByText('Password was copied').last().waitFor();
        const password = await cleo.clipboard();
        expect(command).not.toContain(password);
        const env = {
          PATH: `${dirname(systemProgram('/usr/bin/psql'))}:/usr/bin`,
          PGPASSWORD: password,
        };
        const { stdout } = await run('sh', ['-c', `${command} -Atc 'SELECT current_user'`], {
          env,
        });
        expect(stdout).toMatch(user);
        expect(await cleo.faults()).toEqual([]);
        await cleo.page.getByRole('button', { name: 'Done' }).click();
      }
      expect(await cleo.page.getByRole('button', { name: /shop-write|^Grant/ }).count()).toBe(0);
      const token = await tokenOf('cleo');
      for (const path of ['creds/shop-write', 'address/shop-write', 'config/shop'])
        expect((await ask(`GET database/${path}`, undefined, token)).status).toBe(403);

      await page.getByRole('button', { name: 'Grant access: shop-write' }).click();
      await choose(page, 'Person or team', 'ben');
      await page.getByLabel('Require approval').check();
      await choose(page, 'Approved by', 'leads');
      await page.getByRole('button', { name: 'Grant ben access' }).click();
      await page.getByRole('dialog').waitFor({ state: 'detached' });
      await ben.open('/ui/databases');
      await ben.page.getByRole('button', { name: 'Get credentials: shop-write' }).click();
      await haveApproved(ben, cleo, 'Ticket 4713');
      await ben.page
        .getByText(/^v-.*shop-wri/)
        .first()
        .waitFor();
    },
  );

  it('open Certificates on the list, and the calendar on the first expiry', async () => {
    const { page } = ada;
    await ada.open('/ui/certificates');
    await page.getByRole('button', { name: 'Create a CA' }).click();
    await page.getByLabel('Domain').fill('example.com');
    await page.keyboard.press('Enter');
    await page.getByRole('button', { name: 'New certificate' }).click();
    await page.getByLabel('Host name').fill('www.example.com');
    await page.keyboard.press('Enter');
    await page.getByRole('button', { name: 'Done' }).click();
    await page.getByRole('row', { name: 'www.example.com' }).waitFor();
    await page.getByText('None expires within 30 days').waitFor();
    expect(await page.getByRole('button', { name: 'Next month' }).count()).toBe(0);
    await page.getByRole('button', { name: 'Show calendar' }).click();
    await page.getByRole('listitem').getByRole('button', { name: 'www.example.com' }).waitFor();
    expect(await ada.faults()).toEqual([]);
  });

  it('make no browser complain', () => {
    expect(visitors.flatMap(({ complaints }) => complaints)).toEqual([]);
  });
});
