import { X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { startGitlabVariables } from '../../harness/gitlab-variables.ts';
import { startKubernetesCluster } from '../../harness/kubernetes-cluster.ts';
import { codeAt, keyIn } from '../../harness/second-factor.ts';
import { startPostgres } from '../../harness/servers/postgres.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { choose } from '../browser.ts';
import { journey, type Tour } from './journey.ts';
import { addUser, policyOf } from './site.ts';
import { follow, reachable, shell } from './steps.ts';

const MANAGE = 'create read update delete list';

/** Runs an action of the open setting, and returns one of its results. */
async function act(tour: Tour, title: string, fields: Record<string, string>, result: string) {
  await tour.press(title);
  await tour.page.getByRole('dialog', { name: title }).waitFor();
  for (const [label, text] of Object.entries(fields)) await tour.fill(label, text);
  await follow(tour, title, `Copy ${result}`);
  const copied = await tour.clipboard();
  await tour.inspect(`settings-${title}`);
  await tour.press('Done');
  return copied;
}

journey('An administrator onboards a service, starting from nothing', {
  rights: {
    'sys/mounts': 'read',
    'sys/mounts/*': 'read update',
    'sys/auth': 'read',
    'sys/auth/*': 'read update sudo',
    'sys/policies/acl/*': MANAGE,
    'auth/approle/role/*': MANAGE,
    'secret/*': MANAGE,
    'database/*': MANAGE,
    'pki/*': MANAGE,
  },
  expiresBefore: 'database.putRole',
  async setUp(site) {
    const db = await reachable(site, await startPostgres());
    await db.query('CREATE TABLE orders AS SELECT 7 AS id');
    return db;
  },
  async steps(tour, db) {
    const { page, open, goTo, press, fill, see, inspect } = tour;
    await follow(tour, 'Enable a secrets engine', 'Create', 'Open secrets', 'New secret');
    await fill('Path', 'secret/shop');
    await fill('Name of new field', 'key');
    await fill('Value of key', 'of-the-shop');
    await press('Save');
    await see('Version 1, written');

    await goTo('Secrets engines');
    await press('New secrets engine');
    await see('Short-lived credentials for AWS');
    await inspect('settings-types');
    await follow(tour, /^Databases Dynamic/, 'Create', 'Connections', 'New connection');
    await fill('Name', 'shop');
    await page.getByLabel('Database', { exact: true }).selectOption('PostgreSQL');
    await fill(
      'Connection URL',
      `postgresql://{{username}}:{{password}}@127.0.0.1:${db.port}/postgres?sslmode=disable`,
    );
    await fill('Username', db.username);
    await fill('Password', db.password);
    await choose(page, 'Allowed roles', 'shop');
    await press('Create');
    await see('The connection was created');
    // The client's credentials later prove that an untouched save has kept the password.
    await follow(tour, 'Edit', 'Save');
    await see('shop was saved');
    await follow(tour, 'database', 'Roles', 'New role');
    await fill('Name', 'shop');
    await page.getByLabel('Connection', { exact: true }).selectOption('shop');
    await press('Read PostgreSQL');
    await fill('Default lifetime', '1');
    await inspect('settings-database-role');
    await press('Create');
    await press('Edit');
    await fill('Default lifetime', '2');
    await press('Save');
    await see('Default lifetime: 1 hour → 2 hours');

    await goTo('Certificates');
    await press('Create a CA');
    await fill('Domain', 'shop.example');
    await press('Create');
    await see('The CA was created');

    await open('/ui/policy');
    await fill('Name', 'shop');
    await page.locator('main textarea').fill(
      policyOf({
        'secret/data/shop': 'read',
        'database/creds/shop': 'read',
        'pki/issue/server': 'update',
      }),
    );
    await follow(tour, 'Review and save', 'Save');
    await see('The change applies immediately');

    await goTo('Auth methods');
    await press(/^Another method/);
    await follow(tour, /^AppRole Logs/, 'Create', 'Roles', 'New role');
    await fill('Name', 'shop');
    await press('Create');
    await press('Edit');
    await choose(page, 'Policies', 'sh', 'shop');
    await press('Save');
    await see(/Policies: .* → shop/);
    const roleId = await act(tour, 'Show the role ID', {}, 'Role ID');
    return `role_id=${roleId} secret_id=${await act(tour, 'Create a secret ID', {}, 'Secret ID')}`;
  },
  async check(site, login, db) {
    const token = shell(site, `strongroom write --field token auth/approle/login ${login}`, '');
    const run = (words: string) => shell(site, `strongroom ${words}`, token);
    expect(run('kv get --field key secret/shop')).toBe('of-the-shop');
    const { data: account, lease_duration: seconds } = JSON.parse(
      run('read --format json database/creds/shop'),
    );
    expect(seconds).toBe(7200);
    expect(await db.queryAs(account, 'SELECT id FROM orders')).toEqual([{ id: 7 }]);
    const pem = run('write --field certificate pki/issue/server common_name=www.shop.example');
    expect(new X509Certificate(pem).checkHost('www.shop.example')).toBeDefined();
  },
});

journey('A role is edited, rolled back, deleted and brought back', {
  rights: { 'pki/roles/*': MANAGE },
  async setUp(site) {
    await site.api('POST sys/mounts/pki', { type: 'pki' });
    await site.api('POST pki/roles/web', {
      allowed_domains: 'a.example',
      allow_ip_sans: false,
      ou: ["It's, $odd"],
    });
  },
  async steps(tour) {
    const { page, goTo, press, fill, see, inspect, api } = tour;
    const role = async () => (await api('GET pki/roles/web')).data;
    const before = await role();
    await goTo('Certificates');
    await follow(tour, 'Manage pki/', 'Roles', 'web', 'Edit');
    await fill('Allowed domains', 'a.example\nb.example');
    await page.getByText('As a command or YAML').click();
    await see('strongroom ');
    await see('pki/roles/web:');
    const [command = '', , yaml = ''] = await page.locator('.same-action code').allTextContents();
    await inspect('settings-edit');
    await press('Save');
    await see('Allowed domains: a.example → a.example, b.example');
    const after = await role();
    expect(after).toEqual({ ...before, allowed_domains: ['a.example', 'b.example'] });
    await follow(tour, 'Undo', 'Restore');
    await see('Version 1 was restored');
    await see('Allowed domains: a.example, b.example → a.example');
    await inspect('settings-role');
    await press('Delete');
    await see('Delete web?');
    await press('Delete');
    await see('web was deleted');
    await follow(tour, 'Restore version 3', 'Restore');
    await see('Settings that have their defaults');
    expect(await role()).toEqual(before);
    return { command, yaml, after };
  },
  async check(site, { command, yaml, after }) {
    const file = join(temporaryFolder(), 'role.yaml');
    writeFileSync(file, yaml.replace('roles/web', 'roles/by-file'));
    shell(site, `strongroom config apply --yes ${file}`);
    await site.api('POST pki/roles/by-command');
    shell(site, command.replace('roles/web', 'roles/by-command'));
    for (const name of ['by-file', 'by-command'])
      expect((await site.api(`GET pki/roles/${name}`)).data).toEqual(after);
  },
});

journey('An intermediate CA is set up, and signs a CSR', {
  rights: {
    'root/root/sign-intermediate': 'update',
    'pki/intermediate/generate/internal': 'update',
    'pki/issuers/import/bundle': 'update',
    'pki/sign/web': 'update',
  },
  async setUp({ api }) {
    for (const path of ['root', 'pki']) await api(`POST sys/mounts/${path}`, { type: 'pki' });
    await api('POST pki/roles/web', { allow_any_name: true, key_type: 'any', ttl: '1h' });
    return (await api('POST root/root/generate/internal', { common_name: 'Root', key_type: 'ec' }))
      .data.certificate;
  },
  async steps(tour) {
    const openEngine = async (path: string) => {
      await tour.goTo('Certificates');
      await tour.press(`Manage ${path}/`);
    };
    await openEngine('pki');
    const CSR = await act(tour, 'Request an intermediate CA', { 'Common name': 'Shop' }, 'CSR');
    await tour.inspect('settings-mount');
    await openEngine('root');
    const signed = await act(
      tour,
      'Sign an intermediate CA',
      { CSR, 'Common name': 'Shop', Lifetime: '48' },
      'Certificate',
    );
    await openEngine('pki');
    await act(tour, 'Import a CA', { 'Certificates and keys': signed }, 'Imported issuers');
    await follow(tour, 'Roles', 'web');
    const request = shell(
      tour,
      'openssl req -new -newkey ed25519 -nodes -keyout "$HOME/key" -subj /CN=www.shop.example 2>/dev/null',
    );
    return [signed, await act(tour, 'Sign a CSR', { CSR: request }, 'Certificate')] as const;
  },
  async check(_, [intermediate, leaf], root) {
    expect(new X509Certificate(intermediate).verify(new X509Certificate(root).publicKey)).toBe(
      true,
    );
    expect(new X509Certificate(leaf).verify(new X509Certificate(intermediate).publicKey)).toBe(
      true,
    );
  },
});

journey('A person gets one-time passwords and Kubernetes credentials', {
  rights: {
    'totp/keys/*': 'create read list',
    'totp/code/*': 'read update',
    'kubernetes/creds/shop': 'update',
  },
  async setUp(site) {
    const { api } = site;
    const cluster = await reachable(site, await startKubernetesCluster());
    for (const type of ['totp', 'kubernetes']) await api(`POST sys/mounts/${type}`, { type });
    await api('POST kubernetes/config', {
      kubernetes_host: cluster.host,
      kubernetes_ca_cert: cluster.ca,
      service_account_jwt: cluster.token,
    });
    await api('POST kubernetes/roles/shop', {
      allowed_kubernetes_namespaces: 'shop',
      kubernetes_role_name: 'view',
    });
    return cluster;
  },
  async steps(tour) {
    const { page, goTo, fill, press } = tour;
    await goTo('Settings');
    await tour.see('Engines and logins');
    await tour.inspect('settings-index');
    await follow(tour, 'Secrets engines', /^totp/, 'Keys', 'New key');
    await fill('Name', 'shop');
    await page.getByLabel('Generate a new key').check();
    await fill('Issuer', 'Shop');
    await fill('Account name', 'robin');
    await follow(tour, 'Create', 'Copy URL');
    const key = keyIn(await tour.clipboard());
    await press('Done');
    const startMs = Date.now();
    const code = await act(tour, 'Show the code', {}, 'Code');
    expect([
      codeAt(key, startMs),
      codeAt(key, startMs + 30_000),
      codeAt(key, Date.now()),
    ]).toContain(code);
    await follow(tour, 'Secrets engines', /^kubernetes/, 'Roles', 'shop');
    return await act(
      tour,
      'Get credentials',
      { 'Kubernetes namespace': 'shop' },
      'Service account name',
    );
  },
  async check(_, name, cluster) {
    expect([...cluster.objects.keys()]).toContain(
      `/api/v1/namespaces/shop/serviceaccounts/${name}`,
    );
  },
});

journey('An administrator requires a second factor', {
  rights: {
    'identity/mfa/method/totp': 'update list',
    'identity/mfa/method/totp/*': 'read list',
    'identity/mfa/login-enforcement/*': MANAGE,
    'sys/auth': 'read',
  },
  async setUp({ api }) {
    await api('POST sys/auth/staff', { type: 'userpass' });
    await api('POST auth/staff/users/ana', { password: 'ink' });
  },
  async steps(tour) {
    const { page, goTo, fill, press, see } = tour;
    await goTo('Settings');
    await follow(tour, 'MFA methods', 'New MFA method');
    await fill('Name', 'phone');
    await fill('Name in authenticator apps', 'Shop');
    await press('Create');
    await see('The MFA method was created');
    await goTo('Settings');
    await follow(tour, 'MFA requirements', 'New MFA requirement');
    await fill('Name', 'staff');
    await choose(page, 'MFA methods', 'phone');
    await choose(page, 'Auth methods', 'staff');
    await follow(tour, 'Create', 'phone');
    await see('Name in authenticator apps');
  },
  async check({ api }) {
    const { auth } = await api('POST auth/staff/login/ana', { password: 'ink' }, '');
    expect(auth).toMatchObject({
      client_token: '',
      mfa_requirement: { mfa_constraints: { staff: {} } },
    });
  },
});

journey('An operator adds a tenant with a profile, and sees its usage', {
  rights: { 'sys/namespaces/*': MANAGE, 'sys/tenants/*': `${MANAGE} sudo` },
  except: { namespace: 'Profiles belong to the root namespace' },
  async steps(tour) {
    const { page, goTo, fill, press, see } = tour;
    await goTo('Settings');
    await follow(tour, 'Tenant profiles', 'New tenant profile');
    await fill('Name', 'small');
    await fill('Maximum storage', '500');
    await press('Create');
    await see('500 MiB');
    await goTo('Namespaces');
    await press('New namespace');
    await fill('Path', 'shop');
    await press('Create');
    await see('Open namespace');
    await goTo('Namespaces');
    await press('Profile of shop: None');
    await page.getByLabel('Profile', { exact: true }).selectOption('small');
    await press('Save');
    await see('shop was saved');
    await goTo('Namespaces');
    await see('of 500 MiB');
    await tour.inspect('settings-namespaces');
  },
  async check({ api }) {
    expect((await api('GET shop/sys/tenants/own-profile')).data).toMatchObject({
      name: 'small',
      max_bytes: 500 * 2 ** 20,
    });
  },
});

journey('A secret is synced to a new destination', {
  rights: { 'sys/sync/*': 'create read update', 'secret/data/*': 'read' },
  lookups: { 'sys/sync/destinations/+/+/test': 'update' },
  // Only a tenant's profile lets a development node reach its own machine.
  always: ['namespace'],
  expiresBefore: 'sync.setAssociation',
  async setUp(site) {
    await site.api('POST sys/mounts/secret', { type: 'kv-v2' });
    await site.api('POST secret/data/ci', { data: { token: 'first-value' } });
    return await reachable(site, await startGitlabVariables(['projects/acme/shop']));
  },
  async steps(tour, gitlab) {
    const { page, goTo, fill, press, see } = tour;
    await goTo('Secret sync');
    await press(/^GitLab project/);
    await fill('Name', 'shop');
    await fill(/^Project/, 'acme/shop');
    await fill(/^Self-hosted server URL/, gitlab.url);
    await fill(/^Access token/, gitlab.token);
    await follow(tour, 'Create', 'Sync secrets');
    await see('No secrets are synced to this destination yet');
    await press('Sync secrets');
    await choose(page, 'Secrets', 'secret/ci');
    await press('Sync');
    await page.getByRole('row', { name: 'secret/ci' }).waitFor();
  },
  async check(_, __, { variables }) {
    await expect
      .poll(() => [...variables.values()].map(({ value }) => value))
      .toEqual(['first-value']);
  },
});

journey('A sync that an offboarding has paused is resumed', {
  rights: { 'sys/sync/*': 'read update', 'secret/data/*': 'read' },
  async setUp(site) {
    const { api } = site;
    const gitlab = await reachable(site, await startGitlabVariables(['projects/acme/shop']));
    const leaver = await addUser(site, 'lee', policyOf({ '*': `${MANAGE} sudo` }));
    const token = await leaver.token();
    const at = 'sys/sync/destinations/gitlab/shop';
    await api('POST sys/mounts/secret', { type: 'kv-v2' });
    await api('POST secret/data/ci', { data: { token: 'first-value' } });
    await api(
      `POST ${at}`,
      {
        endpoint: gitlab.url,
        access_token: gitlab.token,
        project_id: 'acme/shop',
      },
      token,
    );
    await api(`POST ${at}/associations/set`, { mount: 'secret', secret_name: 'ci' }, token);
    await api('POST sys/leavers/lee');
    await api('POST secret/data/ci', { data: { token: 'second-value' } });
    return gitlab;
  },
  async steps(tour) {
    await tour.goTo('Secret sync');
    await follow(tour, 'shop', 'Resume: ci', 'Resume');
    await tour.see('The sync was resumed');
  },
  async check({ api, namespace }, _, { variables }) {
    expect(
      JSON.stringify(await api('GET sys/sync/destinations/gitlab/shop/associations')),
    ).not.toContain('PAUSED');
    // Without a profile, a development node syncs nothing to its own machine.
    if (namespace === '') return;
    await expect
      .poll(() => [...variables.values()].map(({ value }) => value))
      .toEqual(['second-value']);
  },
});

journey('A deleted login role returns with its role ID', {
  rights: { 'sys/deleted/items': 'read', 'sys/deleted/undelete': 'update' },
  lookups: { 'auth/approle/role/*': MANAGE },
  async setUp(site) {
    shell({ ...site, namespace: '' }, 'strongroom write sys/deleted/config waiting_time=24h');
    await site.api('POST sys/auth/approle', { type: 'approle' });
    await site.api('POST auth/approle/role/shop', { role_id: 'of-the-shop' });
    await site.api('DELETE auth/approle/role/shop');
  },
  async steps({ open, press, see }) {
    await open('/ui/settings/auth/approle/role/shop');
    await press('Undelete');
    await see('Show the role ID');
  },
  async check({ api }) {
    expect((await api('GET auth/approle/role/shop/role-id')).data.role_id).toBe('of-the-shop');
  },
});

journey('A deleted engine returns, under another name because its path is taken', {
  rights: { 'sys/deleted/items': 'read', 'sys/deleted/undelete': 'update' },
  lookups: { 'sys/mounts/*': 'create read update', 'sys/remount': 'update sudo' },
  async setUp(site) {
    shell({ ...site, namespace: '' }, 'strongroom write sys/deleted/config waiting_time=24h');
    await site.api('POST sys/mounts/shop', { type: 'kv-v2' });
    await site.api('POST shop/data/db', { data: { a: '1' } });
    await site.api('DELETE sys/mounts/shop');
    await site.api('POST sys/mounts/shop', { type: 'kv-v2' });
  },
  async steps({ open, press, fill, see, inspect }) {
    await open('/ui/deleted');
    await press('Undelete shop');
    await inspect('undelete');
    await press('Undelete');
    await see('another mount exists');
    await fill('New name', 'old');
    await press('Undelete');
    await see('Undeleted old');
  },
  async check({ api }) {
    expect((await api('GET old/data/db')).data.data).toEqual({ a: '1' });
  },
});
