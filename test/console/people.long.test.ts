import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { approle, userpass } from '../../src/plugins/auth/index.ts';
import { chromiumPath } from '../harness/chromium.ts';
import { type ConsoleFixture, choose, startConsole, timeout, type Visitor } from './browser.ts';

let fixture: ConsoleFixture;
let root: Visitor;

describe.skipIf(chromiumPath === undefined)('people in the console', { timeout }, () => {
  beforeAll(async () => {
    fixture = await startConsole([userpass(), approle()]);
    const { ask, vault } = fixture.tls;
    vault.clock.nowMs = Date.now();
    for (const path of ['team/db', 'ops/root'])
      await ask(`POST secret/data/${path}`, { data: { password: 'canary' } });
    root = await fixture.visitor(vault.rootToken);
    await root.open('/ui/');
  });
  // oxlint-disable-next-line vitest/no-standalone-expect
  afterEach(() => expect(root.complaints).toEqual([]));
  afterAll(() => fixture?.[Symbol.asyncDispose]());

  it('accept the invitation of an earlier release, and are shut out when they leave', async () => {
    const { page } = root;
    const { ask, vault } = fixture.tls;
    await root.move('/ui/add/person?folder=secret/team/');
    await page.getByLabel('Name', { exact: true }).fill('ana');
    await page.getByRole('button', { name: 'Add ana' }).click();
    await page.getByText('ana was added').waitFor();
    await ask('POST auth/userpass/users/ana/password', { password: 'first' });
    const body = JSON.stringify({ user: 'ana', password: 'first' });
    const { token } = await vault.call('wrapping.wrap', {
      body,
      ttlMs: 60_000,
      path: 'console/welcome',
    });
    const ana = await fixture.visitor();
    await ana.open(`/ui/welcome?method=userpass#${token}`);
    await ana.page.getByLabel('New password').fill('a horse in the rain');
    expect(await ana.faults()).toEqual([]);
    await ana.page.getByRole('button', { name: 'Set password' }).click();
    await ana.page.getByRole('link', { name: 'secret/team/' }).click();
    await ana.page.getByRole('link', { name: 'db' }).click();
    await ana.page.getByRole('button', { name: 'Show password' }).waitFor();
    expect((await ask('POST auth/userpass/login/ana', { password: 'first' })).status).toBe(400);

    await root.move('/ui/folder/secret/team/');
    await page.getByRole('link', { name: 'Who has access' }).click();
    await page.getByRole('link', { name: 'ana', exact: true }).click();
    await page.getByRole('link', { name: 'person-ana' }).waitFor();
    await page.getByRole('button', { name: 'Offboard', exact: true }).click();
    await page.getByText('Sessions and tokens').waitFor();
    await page.getByRole('button', { name: 'Offboard ana' }).click();
    await page.getByText('Access was blocked in').waitFor();
    await ana.page.getByRole('dialog', { name: 'Log in again' }).waitFor();
    await root.move('/ui/access/secret/team/');
    await page.getByText('Only root tokens have access').waitFor();
    expect(ana.complaints).toEqual([]);
    await ana.context.close();
  });

  it('and programs get more folders, even beside hand-written rules', async () => {
    const { page } = root;
    const { ask } = fixture.tls;
    await root.move('/ui/add/program');
    await page.getByLabel('Name', { exact: true }).fill('shop');
    await choose(page, 'Access to secrets', 'secret/new', 'secret/new/');
    await page.getByLabel('Permission for secret/new/').selectOption('change');
    await page.getByRole('button', { name: 'Add shop' }).click();
    await page.getByRole('button', { name: 'Create a secret ID' }).click();
    await page.getByRole('button', { name: 'Copy Secret ID' }).click();
    await page.getByText('Secret ID was copied').waitFor();
    const { json } = await ask('GET auth/approle/role/shop/role-id');
    const ids = { role_id: json.data.role_id, secret_id: await root.clipboard() };
    const login = await ask('POST auth/approle/login', ids);
    const token = String(login.json.auth.client_token);
    expect((await ask('POST secret/data/new/a', { data: {} }, { token })).status).toBe(200);
    expect((await ask('GET secret/data/team/db', undefined, { token })).status).toBe(403);

    const before = 'path "secret/data/ops/root" { capabilities = ["read"] }';
    await ask('POST sys/policies/acl/team-web', { policy: before });
    await ask('POST identity/group', { name: 'web', policies: ['team-web'] });
    await root.move('/ui/access/secret/new/');
    await page.getByRole('button', { name: 'Grant access' }).click();
    await choose(page, 'Person or team', 'we', 'web');
    await page.getByRole('button', { name: 'Grant web access' }).click();
    await page.getByRole('link', { name: 'web', exact: true }).click();
    await page.getByRole('rowheader', { name: 'secret/ops/root' }).waitFor();
    await page.getByRole('rowheader', { name: 'secret/new/' }).waitFor();
    expect(await root.faults()).toEqual([]);
  });

  it('who were added by other means are shown by their names, with all their rights', async () => {
    const { page } = root;
    const { ask } = fixture.tls;
    await ask('POST sys/policies/acl/all', { policy: 'path "*" { capabilities = ["read"] }' });
    await ask('POST auth/userpass/users/mira', { password: 'ink', token_policies: 'all' });
    await ask('POST auth/userpass/login/mira', { password: 'ink' });
    await root.move('/ui/add/team');
    await page.getByLabel('Name', { exact: true }).fill('ops');
    await choose(page, 'Members', 'mira');
    await page.getByRole('button', { name: 'Add ops' }).click();
    await page.getByRole('link', { name: 'mira' }).click();
    await page.getByRole('row', { name: 'secret/ Read login mira, policy all' }).waitFor();
    await root.move('/ui/access/secret/ops/root');
    await page.getByRole('table', { name: 'Logins' }).getByText('mira at userpass').waitFor();
    expect(await page.getByRole('table', { name: 'Programs' }).count()).toBe(0);
  });

  it('keep their policy if somebody gives a new one the same name', async () => {
    const { page } = root;
    await root.move('/ui/policy');
    await page.getByLabel('Name', { exact: true }).fill('all');
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByText('The policy "all" already exists').waitFor();
    const { json } = await fixture.tls.ask('GET sys/policies/acl/all');
    expect(json.data.policy).toContain('path "*"');
  });
});
