import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { systemClock } from '../../src/lib/index.ts';
import { jwt, userpass } from '../../src/plugins/auth/index.ts';
import { chromiumPath } from '../harness/chromium.ts';
import { type IdentityProvider, startIdentityProvider } from '../harness/identity-provider.ts';
import { type ConsoleFixture, startConsole, timeout, type Visitor } from './browser.ts';

const POLICY = 'path "secret/*" { capabilities = ["create", "read", "update", "list"] }';
/** Only readable with the approval of others. */
const GATED = `
  path "secret/data/gated" {
    capabilities = ["read"]
    control_group = { factor "f" { identity { group_names = ["managers"] } } }
  }
  path "sys/control-group/authorize" { capabilities = ["update"] }`;
const MINUTE_MS = 60_000;
const KIB = 1024;
let fixture: ConsoleFixture;
let company: IdentityProvider;

async function logIn({ page }: Visitor, name: string): Promise<void> {
  await page.getByLabel('Name', { exact: true }).fill(name);
  await page.getByLabel('Password').fill('ink');
  await page.getByRole('button', { name: 'Log in', exact: true }).click();
}

async function logOut({ page }: Visitor, name: string): Promise<void> {
  await page.getByRole('button', { name }).click();
  await page.getByRole('button', { name: 'Log out' }).click();
  await page.getByRole('heading', { name: 'Log in' }).waitFor();
}

describe.skipIf(chromiumPath === undefined)('logging in to the console', { timeout }, () => {
  beforeAll(async () => {
    fixture = await startConsole([userpass(), jwt('oidc')]);
    const { tls, origin } = fixture;
    const { clock } = tls.vault;
    clock.nowMs = Date.now();
    const client = { clientId: 'vault', clientSecret: 'canary' };
    company = await startIdentityProvider({ ...client, nowMs: () => clock.nowMs });
    const config = { listing_visibility: 'unauth' };
    await tls.ask('POST sys/policies/acl/team', { policy: POLICY });
    await tls.ask('POST secret/data/db', { data: { password: 'canary' } });
    await tls.ask('POST sys/auth/people', { type: 'userpass', config });
    for (const name of ['ana', 'ben'])
      await tls.ask(`POST auth/people/users/${name}`, { password: 'ink', token_policies: 'team' });
    await tls.ask('POST sys/auth/company', { type: 'oidc', description: 'the company', config });
    await tls.ask('POST auth/company/config', {
      oidc_discovery_url: company.issuer,
      oidc_discovery_ca_pem: company.ca,
      oidc_client_id: client.clientId,
      oidc_client_secret: client.clientSecret,
      default_role: 'staff',
    });
    const back = `${origin}/ui/vault/auth/company/oidc/callback`;
    const role = { user_claim: 'sub', allowed_redirect_uris: back, token_policies: 'team' };
    await tls.ask('POST auth/company/role/staff', role);
  });
  afterAll(async () => {
    await company?.[Symbol.asyncDispose]();
    await fixture?.[Symbol.asyncDispose]();
  });

  it('leads to the requested page, with little to load', async () => {
    const ana = await fixture.visitor();
    let bytes = 0;
    ana.page.on('response', (response) => {
      bytes += Number(response.headers()['content-length'] ?? 0);
    });
    await ana.open('/ui/secret/secret/db?version=1');
    await ana.page.getByLabel('Name').waitFor();
    expect(await ana.faults()).toEqual([]);
    await ana.page.getByLabel('Name').fill('ana');
    await ana.page.getByLabel('Password').fill('wrong');
    await ana.page.getByRole('button', { name: 'Log in', exact: true }).click();
    await ana.page.getByText('Login failed').waitFor();
    await logIn(ana, 'ana');
    await ana.page.getByRole('button', { name: 'Copy password' }).waitFor();
    expect(bytes).toBeGreaterThan(10 * KIB);
    // The limit of every first page, with the font.
    expect(bytes).toBeLessThan(80_000);
    // Scripts can't read the token, and the browser stores it nowhere else.
    const stored =
      'document.cookie + JSON.stringify([localStorage, sessionStorage, history.state])';
    expect(await ana.page.evaluate(stored)).not.toMatch(/srt\.|hvs\.|canary/);
    expect(ana.complaints).toEqual([]);
    await ana.context.close();
  });

  it('uses the identity provider in the same tab, and returns to the page', async () => {
    const visitor = await fixture.visitor();
    await visitor.open('/ui/secret/secret/db');
    await visitor.page.getByRole('button', { name: 'Continue with the company' }).click();
    await visitor.page.getByRole('button', { name: 'Copy password' }).waitFor();
    expect(visitor.page.url()).toBe(`${fixture.origin}/ui/secret/secret/db`);
    expect(visitor.complaints).toEqual([]);
    company.isDown = true;
    await logOut(visitor, 'u1');
    company.isDown = false;
    await visitor.context.close();
  });

  it('again keeps what was typed if the session has ended meanwhile', async () => {
    const ana = await fixture.visitor();
    await ana.open('/ui/new/secret/typed');
    await logIn(ana, 'ana');
    await ana.page.getByLabel('Name of new field').fill('note');
    await ana.page.getByLabel('Value of note').fill('typed for an hour');
    const { accessor } = await ownToken(ana);
    await fixture.tls.ask('POST auth/token/revoke-accessor', { accessor });
    await ana.page.getByRole('button', { name: 'Save' }).click();
    await ana.page.getByRole('dialog', { name: 'Log in again' }).waitFor();
    expect(await ana.faults()).toEqual([]);
    // The rest of a secret that is being typed reaches no field or button.
    const name = ana.page.getByRole('dialog').getByLabel('Name', { exact: true });
    await name.waitFor();
    await ana.page.keyboard.type('rest of it\n');
    expect(await name.inputValue()).toBe('');
    // If the node stops in the middle, the session isn't lost.
    await ana.page.route('**/ui/api/session', (route) => route.abort());
    await logIn(ana, 'ana');
    await ana.page.getByText('This node is unreachable').waitFor();
    await ana.page.unroute('**/ui/api/session');
    await logIn(ana, 'ana');
    await ana.page.getByText('Version 1, written').waitFor();
    const shown = await fixture.tls.ask('GET secret/data/typed');
    expect(shown.json.data.data).toEqual({ note: 'typed for an hour' });
    // A page with unsaved changes asks before it is left.
    await ana.page.getByRole('link', { name: 'Edit' }).click();
    await ana.page.getByLabel('Value of note').fill('more');
    await ana.goTo('Secrets');
    await ana.page.getByRole('button', { name: 'Stay' }).click();
    expect(await ana.page.getByLabel('Value of note').inputValue()).toBe('more');
    await ana.page.goBack();
    await ana.page.getByRole('button', { name: 'Leave without saving' }).click();
    await ana.page.getByText('Version 1, written').waitFor();
    expect(ana.complaints).toEqual([]);
    await ana.context.close();
  });

  it('lets people request approval for what they may not read alone', async () => {
    const { tls } = fixture;
    await tls.ask('POST sys/policies/acl/gated', { policy: GATED });
    await tls.ask('POST secret/data/gated', { data: { card: 'canary-4242' } });
    for (const name of ['cleo', 'dora'])
      await tls.ask(`POST auth/people/users/${name}`, {
        password: 'ink',
        token_policies: 'team,gated',
      });
    const { auth: dora } = (await tls.ask('POST auth/people/login/dora', { password: 'ink' })).json;
    const group = { name: 'managers', member_entity_ids: [dora.entity_id] };
    await tls.ask('POST identity/group', group);
    const cleo = await fixture.visitor();
    const { page } = cleo;
    await cleo.open('/ui/secret/secret/gated');
    await logIn(cleo, 'cleo');
    await page.getByRole('button', { name: 'Show card' }).click();
    await page.getByRole('button', { name: 'Request approval' }).click();
    await page.getByLabel('Reason').fill('A chargeback');
    await page.getByRole('button', { name: 'Send request', exact: true }).click();
    await page.getByRole('button', { name: 'Copy link' }).click();
    await page.getByText('The link was copied').waitFor();
    const [, accessor] = (await cleo.clipboard()).split(`${fixture.origin}/ui/approvals/`);
    const asked = { accessor };
    const shown = await tls.ask('POST sys/control-group/authorize', asked, {
      token: dora.client_token,
    });
    expect(shown.json.data).toMatchObject({ approved: true });
    await page.getByRole('button', { name: 'Copy key' }).click();
    await page.getByText('The key was copied').waitFor();
    const key = await cleo.clipboard();
    await page.getByRole('dialog').getByRole('link', { name: 'this page' }).click();
    await page.getByLabel('One-time key').fill(key);
    await page.getByRole('button', { name: 'Open' }).click();
    await page.getByRole('button', { name: 'Show card' }).click();
    await page.getByText('canary-4242').waitFor();
    expect(cleo.complaints).toEqual([]);
    await cleo.context.close();
  });

  it('as another user shows nothing of the previous one, and clears the clipboard', async () => {
    const visitor = await fixture.visitor();
    const { page } = visitor;
    await visitor.open('/ui/secret/secret/db');
    await logIn(visitor, 'ana');
    await page.getByRole('button', { name: 'Show password' }).click();
    await page.getByText('canary', { exact: true }).waitFor();
    await page.getByRole('button', { name: 'Copy password' }).click();
    await page.getByText('password was copied').waitFor();
    await logOut(visitor, 'ana');
    expect(await visitor.clipboard()).toBe('');
    await page.goBack();
    await page.getByRole('heading', { name: 'Log in' }).waitFor();
    expect(await page.content()).not.toMatch(/canary|ana/);
    await logIn(visitor, 'ben');
    await page.getByRole('button', { name: 'ben', exact: true }).waitFor();
    expect(await page.content()).not.toMatch(/canary|\bana\b/);
    await visitor.context.close();
  });

  it('is needed again after 30 idle minutes, also if the page was closed', async () => {
    const { vault, ask } = fixture.tls;
    using _time = vi.spyOn(systemClock, 'wallMs').mockImplementation(() => vault.clock.nowMs);
    const ana = await fixture.visitor();
    const { page } = ana;
    const pass = async (minutes: number) => {
      vault.clock.nowMs += minutes * MINUTE_MS;
      await page.clock.setFixedTime(vault.clock.nowMs);
    };
    await ana.open('/ui/secret/secret/db');
    await logIn(ana, 'ana');
    await page.getByRole('button', { name: 'Show password' }).waitFor();
    for (const minutes of [20, 20]) {
      await pass(minutes);
      await Promise.all([page.waitForResponse('**/ui/api/active'), page.keyboard.press('Shift')]);
    }
    const { accessor } = await ownToken(ana);
    expect((await ask('POST auth/token/lookup-accessor', { accessor })).status).toBe(200);
    await page.goto('about:blank');
    await pass(31);
    await ana.open('/ui/secret/secret/db');
    await page.getByRole('heading', { name: 'Log in to Strongroom' }).waitFor();
    expect((await ask('POST auth/token/lookup-accessor', { accessor })).status).not.toBe(200);

    // A machine that has slept may get a key press before any timer runs.
    await logIn(ana, 'ana');
    await page.getByRole('button', { name: 'Show password' }).waitFor();
    await pass(31);
    await page.keyboard.press('Shift');
    await page.getByRole('dialog', { name: 'Log in again' }).waitFor();
    await ana.context.close();
  });

  it('as somebody else in another tab clears an open page when it renews its session', async () => {
    const create = async (policy: string): Promise<string> =>
      (await fixture.tls.ask('POST auth/token/create', { policies: [policy], ttl: '10m' })).json
        .auth.client_token;
    const visitor = await fixture.visitor(await create('team'));
    const { page } = visitor;
    await page.clock.install();
    await visitor.open('/ui/secret/secret/db');
    await page.getByRole('link', { name: 'Edit' }).click();
    await page.getByLabel('Value of password').fill('canary draft');
    const other = await fixture.visitor(await create('default'));
    await visitor.context.addCookies(await other.context.cookies());
    await Promise.all([page.waitForEvent('load'), page.clock.fastForward(6 * MINUTE_MS)]);
    await page.locator('h1').waitFor();
    expect(await page.getByLabel('Value of password').count()).toBe(0);
    await Promise.all([visitor.context.close(), other.context.close()]);
  });

  it.each(['another token of the same name', 'a weaker token of the same person'])(
    'with %s shows no value or draft of the previous one',
    async (kind) => {
      const { ask, vault } = fixture.tls;
      await ask('POST sys/policies/acl/parent', {
        policy: 'path "auth/token/create" { capabilities = ["update"] }',
      });
      await ask('POST auth/people/users/eva', { password: 'ink', token_policies: 'team,parent' });
      const { auth } = (await ask('POST auth/people/login/eva', { password: 'ink' })).json;
      const parent = { token: kind.includes('person') ? auth.client_token : vault.rootToken };
      const create = async (policy: string): Promise<string> =>
        (await ask('POST auth/token/create', { policies: [policy] }, parent)).json.auth
          .client_token;
      const token = await create('team');
      const visitor = await fixture.visitor(token);
      const { page } = visitor;
      page.on('dialog', (question) => void question.dismiss());
      await visitor.open('/ui/secret/secret/db');
      await page.getByRole('link', { name: 'Edit' }).click();
      await page.getByLabel('Value of password').fill('canary draft');
      await ask('POST auth/token/revoke', { token });
      await page.keyboard.press('Control+Enter');
      const dialog = page.getByRole('dialog', { name: 'Log in again' });
      await dialog.getByRole('button', { name: /token/i }).click();
      await dialog.getByLabel('Token').fill(await create('default'));
      await Promise.all([page.waitForEvent('load'), page.keyboard.press('Enter')]);
      await page.locator('h1').waitFor();
      expect(await page.getByLabel('Value of password').count()).toBe(0);
      expect(await page.content()).not.toContain('canary');
      await visitor.context.close();
    },
  );
});

/** Looks up the token of the page's session. */
async function ownToken({ page }: Visitor): Promise<{ readonly accessor: string }> {
  return await page.evaluate(
    `fetch('/ui/api/call/token.lookupSelf', {
       method: 'POST', body: '{}',
       headers: { 'content-type': 'application/json', 'x-strongroom-console': '1' },
     }).then((response) => response.json())`,
  );
}
