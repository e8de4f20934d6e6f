import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { jwt, kubernetes, ldap } from '../../src/plugins/auth/index.ts';
import { chromiumPath } from '../harness/chromium.ts';
import { hasDirectory, startDirectory } from '../harness/directory.ts';
import { startIdentityProvider } from '../harness/identity-provider.ts';
import { startKubernetesApi } from '../harness/kubernetes-api.ts';
import { type ConsoleFixture, startConsole, timeout, type Visitor } from './browser.ts';

let fixture: ConsoleFixture;
let root: Visitor;

describe.skipIf(chromiumPath === undefined)('a form for logins', { timeout }, () => {
  beforeAll(async () => {
    fixture = await startConsole([jwt('oidc'), jwt('jwt'), kubernetes(), ldap()]);
    const { vault } = fixture.tls;
    vault.clock.nowMs = Date.now();
    root = await fixture.visitor(vault.rootToken);
    await root.open('/ui/');
  });
  afterAll(() => fixture?.[Symbol.asyncDispose]());

  /** Presses the button, and expects this at the field with the focus. */
  async function refused(label: string, why: string | RegExp): Promise<void> {
    const { page } = root;
    await page.getByRole('button', { name: 'Test and save' }).click();
    await page.getByRole('alert').getByText(why).waitFor();
    expect(await page.getByLabel(label).getAttribute('aria-invalid')).toBe('true');
    // Nothing is there before the settings work.
    const { json } = await fixture.tls.ask('GET sys/auth');
    expect(Object.keys(json.data)).toEqual(['token/']);
  }

  async function addProgram(
    method: string,
    fields: Readonly<Record<string, string>>,
  ): Promise<void> {
    const { page } = root;
    await root.move('/ui/add/program');
    await page.getByLabel('Where it runs').selectOption(method);
    for (const [label, text] of Object.entries({ Name: 'shop', ...fields }))
      await page.getByLabel(label, { exact: true }).fill(text);
    await page.getByRole('button', { name: 'Add shop' }).click();
    await page.getByText('To pass secrets to a command there').waitFor();
  }

  it('tests an identity provider, and people can log in there at once', async () => {
    const { clock } = fixture.tls.vault;
    const client = { clientId: 'vault', clientSecret: 'right' };
    await using company = await startIdentityProvider({ ...client, nowMs: () => clock.nowMs });
    company.person = { sub: 'u1', email: 'ben@example.com' };
    const { page } = root;
    await root.move('/ui/logins');
    await page.getByRole('link', { name: 'Single sign-on' }).click();
    await page.getByLabel('Name on the login page').fill('Example account');
    await page.getByLabel('Identity provider URL').fill(company.issuer);
    await page.getByLabel('Client ID').fill('vault');
    await page.getByLabel('Client secret').fill('wrong');
    await refused('Identity provider URL', 'its certificate is not issued by a trusted CA');
    await page.getByLabel('CA certificate').fill(company.ca);
    await refused('Client secret', 'The identity provider rejects this client id');
    await page.getByLabel('Client secret').fill('right');
    await page.getByRole('button', { name: 'Test and save' }).click();
    await page.getByText('Single sign-on was tested and saved').waitFor();
    const ben = await fixture.visitor();
    await ben.open('/ui/');
    await ben.page.getByRole('button', { name: 'Continue with Example account' }).click();
    await ben.page.getByRole('button', { name: 'ben@example.com' }).waitFor();
    // An administrator finds him by the name that he logs in with.
    await root.move('/ui/people');
    await page.getByRole('link', { name: 'ben@example.com' }).click();
    await page.getByRole('heading', { name: 'Login methods' }).waitFor();
    expect([...root.complaints, ...ben.complaints]).toEqual([]);
    await ben.context.close();
    // An existing method is edited on its settings page.
    await root.open('/ui/logins/oidc');
    await page.waitForURL('**/ui/settings/sys/auth/oidc');
    await fixture.tls.ask('DELETE sys/auth/oidc');
  });

  it('tests a Kubernetes cluster, whose pods then log in as a program', async () => {
    await using api = await startKubernetesApi();
    const audiences = ['https://kubernetes.default.svc'];
    api.pods.set('of-the-pod', {
      username: 'system:serviceaccount:prod:shop',
      uid: '1',
      audiences,
    });
    const { page } = root;
    await root.move('/ui/logins/kubernetes');
    await page.getByLabel('API server URL').fill(api.host);
    await refused('API server URL', /certificate/);
    await page.getByLabel('CA certificate').fill(api.ca);
    await page.getByRole('button', { name: 'Test and save' }).click();
    await page.getByText('Kubernetes was tested and saved').waitFor();
    await addProgram('kubernetes', {
      'Service account': 'shop',
      'Kubernetes namespace': 'prod',
    });
    const login = { role: 'shop', jwt: 'of-the-pod' };
    expect((await fixture.tls.ask('POST auth/kubernetes/login', login)).status).toBe(200);
    await fixture.tls.ask('DELETE sys/auth/kubernetes');
  });

  it('tests a GitHub server, and only the jobs of one repository log in', async () => {
    const { ask, vault } = fixture.tls;
    const nowMs = () => vault.clock.nowMs;
    await using github = await startIdentityProvider({ clientId: '', clientSecret: '', nowMs });
    const { page } = root;
    await root.move('/ui/logins/github');
    await page.getByLabel('Issuer URL').fill(github.issuer);
    await refused('Issuer URL', /certificate/);
    await page.getByLabel('CA certificate').fill(github.ca);
    await page.getByRole('button', { name: 'Test and save' }).click();
    await page.getByText('GitHub Actions was tested and saved').waitFor();
    await addProgram('github', { Repository: 'acme/shop' });
    const statusOf = async (repository: string) => {
      const token = await github.sign({ sub: 'job', aud: 'strongroom', repository });
      return (await ask('POST auth/github/login', { role: 'shop', jwt: token })).status;
    };
    expect([await statusOf('acme/shop'), await statusOf('acme/other')]).toEqual([200, 400]);
    await ask('DELETE sys/auth/github');
  });

  it.skipIf(!hasDirectory)('tests a directory, and looks somebody up in it', async () => {
    await using directory = await startDirectory();
    const { admin, base } = directory;
    const people = `ou=people,${base}`;
    await admin.add(people, { objectClass: 'organizationalUnit', ou: 'people' });
    const ana = { objectClass: 'inetOrgPerson', uid: 'ana', cn: 'ana', sn: 'ana' };
    await admin.add(`uid=ana,${people}`, { ...ana, userPassword: 'ink' });
    const { page } = root;
    await root.move('/ui/logins/ldap');
    await page.getByLabel('Server URL').fill(directory.secureUrl);
    await page.getByLabel('CA certificate').fill(directory.ca);
    await page.getByLabel('Bind DN').fill(directory.root);
    await page.getByLabel('Bind password').fill('wrong');
    await page.getByLabel('User base DN').fill(`ou=persons,${base}`);
    await page.getByLabel('Username to test').fill('anna');
    await refused('Bind password', 'The directory rejects this account');
    await page.getByLabel('Bind password').fill(directory.rootPassword);
    await refused('User base DN', 'The directory has no such entry');
    await page.getByLabel('User base DN').fill(people);
    await refused('Username to test', 'The directory has no user with this name');
    await page.getByLabel('Username to test').fill('ana');
    expect(await root.faults()).toEqual([]);
    await page.getByRole('button', { name: 'Test and save' }).click();
    await page.getByText('LDAP was tested and saved').waitFor();
    const { status } = await fixture.tls.ask('POST auth/ldap/login/ana', { password: 'ink' });
    expect(status).toBe(200);
  });
});
