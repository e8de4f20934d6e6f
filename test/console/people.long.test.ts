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

  it('get one folder and a link, choose a password, read, and are shut out when they leave', async () => {
    const { page } = root;
    await root.goTo('People and access');
    await page.getByRole('link', { name: 'Add a person' }).click();
    await page.getByLabel('Name', { exact: true }).fill('ana');
    await choose(page, 'Access to secrets', 'team', 'secret/team/');
    await page.getByText('Resulting policy').click();
    await page.getByText('deny update on secret/data/team/example').last().waitFor();
    expect(await root.faults()).toEqual([]);
    await page.getByRole('button', { name: 'Add ana' }).click();
    await page.getByRole('button', { name: 'Copy link' }).click();
    await page.getByText('The link was copied').waitFor();
    const link = await root.clipboard();

    const ana = await fixture.visitor();
    await ana.page.goto(link);
    await ana.page.getByLabel('New password').fill('a horse in the rain');
    const stored =
      'location.href + document.cookie + JSON.stringify([localStorage, history.state])';
    expect(await ana.page.evaluate(stored)).not.toContain(link.split('#')[1]);
    expect(await ana.faults()).toEqual([]);
    await ana.page.getByRole('button', { name: 'Set password' }).click();
    await ana.page.getByRole('link', { name: 'secret/team/' }).click();
    await ana.page.getByRole('link', { name: 'db' }).click();
    await ana.page.getByRole('button', { name: 'Show password' }).click();
    await ana.page.getByText('canary').waitFor();
    expect(await ana.page.getByRole('link', { name: 'Access', exact: true }).count()).toBe(0);

    // Somebody else who has the link, too, can't use it.
    const other = await fixture.visitor();
    await other.page.goto(link);
    await other.page.getByLabel('New password').fill('a horse in the rain');
    await other.page.getByRole('button', { name: 'Set password' }).click();
    await other.page.getByText('This link has expired or was already used').waitFor();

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
    expect([...ana.complaints, ...other.complaints]).toEqual([]);
    await Promise.all([ana.context.close(), other.context.close()]);
  });

  it('and programs get more folders, even beside hand-written rules', async () => {
    const { page } = root;
    const { ask } = fixture.tls;
    await root.move('/ui/add/program');
    await page.getByLabel('Name', { exact: true }).fill('shop');
    await choose(page, 'Access to secrets', 'secret/new', 'secret/new/');
    await page.getByLabel('Permission for secret/new/').selectOption('change');
    await page.getByRole('button', { name: 'Add shop' }).click();
    await page.getByRole('button', { name: 'Copy a new secret ID' }).click();
    await page.getByText('The secret ID was copied').waitFor();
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
