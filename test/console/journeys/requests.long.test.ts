import { generateKeyPairSync, sign } from 'node:crypto';
import { expect } from 'vitest';
import { logIn } from './interruptions.ts';
import { journey } from './journey.ts';
import { APPROVERS, addUser, policyOf, type Site } from './site.ts';

journey('An engineer on call gets emergency access', {
  rights: { 'auth/emergency/ask/db-admin': 'update' },
  except: { approvals: 'An emergency request has its own approvals.' },
  async setUp(site) {
    await site.api('POST sys/auth/emergency', { type: 'emergency' });
    await site.api('POST auth/emergency/role/db-admin', { policies: 'db', approvals: 1 });
    const rights = {
      'auth/emergency/approve/db-admin/*': 'update',
      'auth/emergency/requests/*': 'read list',
    };
    return await addUser(site, 'ben', policyOf(rights));
  },
  async steps({ page, goTo, press, fill, see, inspect, guest, conditions }, ben) {
    await goTo('Emergency access');
    await press('Request emergency access');
    if (conditions.has('rights')) await fill('Role', 'db-admin');
    await fill('Reason', 'The database is down');
    await press('Send request');
    await see('Save your key');
    await see('You cannot approve your own request');
    await inspect('emergency');
    const approver = await guest();
    await approver.open(page.url());
    await logIn(approver.page.getByRole('main'), ben);
    await approver.press('Approve');
    await approver.see('1 of 1');
    expect(await approver.page.getByRole('button', { name: 'Refuse' }).count()).toBe(0);
    await press('Log in with emergency access');
    await see('You now have emergency access');
    await page.getByRole('heading', { name: 'Secrets', exact: true }).waitFor();
  },
  async check({ api }) {
    const [id] = (await api('GET auth/emergency/requests?list=true')).data.keys;
    expect((await api(`GET auth/emergency/requests/${id}`)).data.state).toBe('to-review');
  },
});

journey('A lead approves a request, and reviews it once it was used', {
  rights: { 'sys/control-group/*': 'update list' },
  except: { approvals: 'The task is the approval.' },
  expiresBefore: 'approval.approve',
  async setUp(site) {
    await site.api('POST sys/mounts/secret', { type: 'kv-v2' });
    const policy = policyOf({ 'secret/*': 'create' }, { needsApproval: true });
    const token = await (await addUser(site, 'ana', policy)).token();
    return (await site.api('POST secret/data/db', { data: { a: '1' } }, token)).wrap_info.token;
  },
  async steps({ page, open, press, fill, see, inspect, api, me }, token) {
    await api('POST identity/group', { name: APPROVERS, member_entity_ids: [me.entityId] });
    await open('/ui/approvals');
    await press(/ana wants to create secret\/data\/db/);
    await see('Required approvals');
    await inspect('approval');
    await press('Approve');
    await see('You have approved the request');
    await api('POST sys/wrapping/unwrap', {}, token);
    await fill('What did you find?', '<b>Case closed</b>');
    await page.keyboard.press('Enter');
    await see(': <b>Case closed</b>');
  },
  async check({ api }) {
    expect((await api('GET secret/data/db')).data.data).toEqual({ a: '1' });
  },
});

journey('An auditor sees who logged in, and what waits for approval', {
  rights: { 'sys/audit/search': 'read sudo' },
  except: { approvals: 'A search writes nothing.' },
  expiresBefore: 'audit.search',
  async setUp(site) {
    await site.api('POST sys/mounts/secret', { type: 'kv-v2' });
    const ana = await addUser(
      site,
      'ana',
      policyOf({ 'secret/*': 'create' }, { needsApproval: true }),
    );
    await site.api(`POST identity/entity/id/${ana.entityId}`, { name: 'ana-lopez' });
    await site.api('POST sys/auth/jwt', { type: 'jwt' });
    await site.api(
      'POST auth/jwt/login',
      { role: 'staff', jwt: await trustedJwt(site, 'bea') },
      '',
    );
    await site.api('POST secret/data/db', { data: {} }, await ana.token());
  },
  async steps({ page, open, inspect }) {
    const row = (name: string) => page.getByRole('row', { name }).first().waitFor();
    await open('/ui/audit?who=bea');
    await row('bea Logged in');
    await open('/ui/audit?who=ana-lopez');
    await row('ana-lopez Logged in');
    await row('ana-lopez Needs approval');
    await inspect('audit');
  },
  async check({ api }) {
    await expect(api('GET secret/data/db')).rejects.toThrow('404');
  },
});

/** Like a single sign-on, its login has no username in the audit log. */
async function trustedJwt({ api }: Site, sub: string): Promise<string> {
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  await api('POST auth/jwt/config', {
    jwt_validation_pubkeys: [publicKey.export({ type: 'spki', format: 'pem' })],
  });
  await api('POST auth/jwt/role/staff', {
    role_type: 'jwt',
    user_claim: 'sub',
    bound_subject: sub,
  });
  const iat = Math.floor(Date.now() / 1000);
  const signed = [{ alg: 'RS256' }, { sub, iat, exp: iat + 600 }]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  return `${signed}.${sign('sha256', Buffer.from(signed), privateKey).toString('base64url')}`;
}
