import { expect } from 'vitest';
import { startIdentityProvider } from '../../harness/identity-provider.ts';
import { startPostgres } from '../../harness/servers/postgres.ts';
import { journey } from './journey.ts';
import { follow, reachable } from './steps.ts';

journey('An administrator connects a database, and gets a login', {
  rights: { 'sys/mounts/database': 'update', 'database/*': 'create read update list' },
  expiresBefore: 'database.rotateRoot',
  setUp: async (site) => await reachable(site, await startPostgres()),
  async steps(tour, { username, password, port }) {
    await tour.goTo('Databases');
    await tour.press('Connect a database');
    await tour.fill(
      'Connection URL',
      `postgresql://${username}:${password}@127.0.0.1:${port}/postgres?sslmode=disable`,
    );
    await follow(tour, 'Connect', 'Get credentials: postgres-read', /^Copy user/i);
    const user = await tour.clipboard();
    await tour.press(/^Copy password/i);
    return { username: user, password: await tour.clipboard() };
  },
  async check(_, account, db) {
    expect(await db.queryAs(account, 'SELECT 1 AS one')).toEqual([{ one: 1 }]);
  },
});

journey('A developer finds a secret, gets a certificate and encrypts a text', {
  rights: {
    'secret/metadata/*': 'read list',
    'pki/issue/web': 'update',
  },
  lookups: { 'transit/encrypt/orders': 'update' },
  async setUp({ api }) {
    for (const type of ['pki', 'transit']) await api(`POST sys/mounts/${type}`, { type });
    await api('POST sys/mounts/secret', { type: 'kv-v2' });
    await api('POST secret/data/shop/deep/ledger', { data: { a: 'b' } });
    await api('POST pki/root/generate/internal', { common_name: 'Root', key_type: 'ec' });
    await api('POST pki/roles/web', { allow_any_name: true, key_type: 'ec', ttl: '1h' });
    await api('POST transit/keys/orders');
  },
  async steps({ page, goTo, press, fill, see }) {
    await page.getByRole('searchbox').fill('ledg');
    await page.getByRole('link', { name: 'deep/' }).first().waitFor();
    await goTo('Certificates');
    await press('New certificate');
    await fill(/^Host name/, 'www.shop.example');
    await page.keyboard.press('Enter');
    await see('Download its private key now');
    await press('Done');
    await goTo('Encryption keys');
    await press('Open orders');
    await fill('Plaintext', 'an order');
    await press('Encrypt text');
    await see(/^vault:v1:/);
    return await page.getByText(/^vault:v1:/).innerText();
  },
  async check({ api }, ciphertext) {
    expect((await api('POST transit/decrypt/orders', { ciphertext })).data.plaintext).toBe(
      btoa('an order'),
    );
    expect((await api('GET pki/certs?list=true')).data.keys).toHaveLength(2);
  },
});

journey('An administrator sets up single sign-on', {
  rights: {
    'sys/auth/*': 'update sudo',
    'sys/auth-test/*': 'update sudo',
    'auth/oidc/*': 'create read update',
  },
  expiresBefore: 'oidc.configure',
  setUp: async (site) =>
    await reachable(
      site,
      await startIdentityProvider({ clientId: 'vault', clientSecret: 'right', nowMs: Date.now }),
    ),
  async steps({ goTo, press, fill, see, guest }, company) {
    company.person = { sub: 'u1', email: 'ben@example.com' };
    await goTo('Auth methods');
    await press(/^Single sign-on/);
    await fill('Name on the login page', 'Example account');
    await fill('Identity provider URL', company.issuer);
    await fill('Client ID', 'vault');
    await fill('Client secret', 'right');
    await fill(/^CA certificate/, company.ca);
    await press('Test and save');
    await see('Single sign-on was tested and saved');
    const ben = await guest();
    await ben.open('/ui/');
    await ben.press('Continue with Example account');
    await ben.see('ben@example.com');
  },
  async check({ api }) {
    expect(JSON.stringify(await api('GET identity/entity/id?list=true'))).toContain(
      'ben@example.com',
    );
  },
});

journey('An administrator sets up SSH certificates', {
  rights: { 'sys/mounts/ssh': 'update', 'ssh/*': 'create read update list' },
  expiresBefore: 'ssh.putAuthority',
  async steps({ page, goTo, press, fill }) {
    await goTo('SSH');
    await press('Set up');
    await fill('Users on your servers', 'deploy');
    await press('Create');
    const key = page.getByText(/^ssh-ed25519 /);
    // Playwright answers interruptions only while it waits for a state.
    await key.waitFor();
    return await key.innerText();
  },
  async check({ api }, key) {
    expect((await api('GET ssh/config/ca')).data.public_key.trim()).toBe(key.trim());
    expect((await api('GET ssh/roles/login')).data.allowed_users).toBe('deploy');
  },
});

journey('An administrator gives a database a KMIP scope', {
  rights: { 'sys/mounts/kmip': 'update', 'kmip/*': 'create read update list' },
  expiresBefore: 'kmip.putRole',
  async steps({ page, goTo, press, fill }) {
    await goTo('KMIP');
    await press('New scope');
    await fill('Scope', 'shop');
    await press('Create');
    await page.getByRole('button', { name: 'New certificate: mongodb' }).waitFor();
  },
  async check({ api }) {
    expect((await api('GET kmip/scope/shop/role/mongodb')).data.operation_get).toBe(true);
  },
});
