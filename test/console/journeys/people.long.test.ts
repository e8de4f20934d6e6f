import { expect } from 'vitest';
import { codeAt, keyIn } from '../../harness/second-factor.ts';
import { choose } from '../browser.ts';
import { type Guest, journey } from './journey.ts';
import { addUser } from './site.ts';

const PASSWORD = 'a horse in the rain';

async function copied({ press, see, clipboard }: Guest, what: 'link' | 'key'): Promise<string> {
  await press(`Copy ${what}`);
  await see(`The ${what} was copied`);
  return await clipboard();
}

async function choosePassword({ page, fill, press }: Guest, link: string): Promise<void> {
  await page.goto(link);
  await fill('New password', PASSWORD);
  const stored = 'location.href + document.cookie + JSON.stringify([localStorage, history.state])';
  expect(await page.evaluate(stored)).not.toContain(new URL(link).hash.slice(1));
  await press('Set password');
}

async function enterCode({ fill, press }: Guest, code: string | undefined): Promise<void> {
  if (code === undefined) return;
  await fill('One-time code', code);
  await press('Log in');
}

async function enrol(person: Guest): Promise<void> {
  const key = keyIn(`otpauth://totp/?secret=${await copied(person, 'key')}`);
  await person.inspect('enrol');
  await enterCode(person, codeAt(key, Date.now()));
}

journey('An administrator invites a colleague, who reads a secret', {
  rights: {
    'identity/*': 'create read update list',
    'sys/policies/acl/*': 'create read update list',
    'auth/userpass/users/*': 'create read update',
    'secret/metadata/*': 'list',
  },
  async setUp({ api }) {
    await api('POST sys/mounts/secret', { type: 'kv-v2' });
    await api('POST secret/data/team/db', { data: { password: 'canary' } });
  },
  async steps(tour) {
    await tour.goTo('People and access');
    await tour.press('Add a person');
    await tour.fill('Name', 'ana');
    await choose(tour.page, 'Access to secrets', 'secret/team/');
    await tour.page.getByText('Resulting policy').click();
    await tour.see('deny update on secret/data/team/example');
    await tour.inspect('add-person');
    await tour.press('Add ana');
    const link = await copied(tour, 'link');
    const ana = await tour.guest();
    await choosePassword(ana, link);
    if (tour.conditions.has('mfa')) await enrol(ana);
    for (const name of [/secret\/team\//, 'db', 'Show password']) await ana.press(name);
    await ana.see('canary');
    const latecomer = await tour.guest();
    await choosePassword(latecomer, link);
    await latecomer.see('This link has expired or was already used');
  },
  async check({ api }) {
    await api('POST auth/userpass/login/ana', { password: PASSWORD }, '');
    expect((await api('GET identity/entity/name/ana')).data.policies).toEqual(['person-ana']);
  },
});

journey('The help desk resets the password of somebody who may not change it', {
  rights: { 'identity/entity/id/*': 'read', 'auth/userpass/users/+/password': 'update' },
  async setUp(site) {
    const ana = await addUser(site, 'ana');
    await ana.token();
    return ana;
  },
  async steps(tour, ana) {
    await tour.open(`/ui/person/${ana.entityId}`);
    await tour.press('Reset password');
    await tour.inspect('reset');
    await tour.press('Create link');
    const link = await copied(tour, 'link');
    const guest = await tour.guest();
    await choosePassword(guest, link);
    if (tour.conditions.has('mfa')) {
      await guest.see('also takes a one-time code');
      await expect(ana.token(PASSWORD)).rejects.toThrow('invalid username or password');
    }
    expect(await guest.page.getByText('Copy key').count()).toBe(0);
    await enterCode(guest, await ana.code());
    await guest.press('ana');
  },
  async check(_, __, ana) {
    await ana.token(PASSWORD);
    await expect(ana.token()).rejects.toThrow('invalid username or password');
  },
});

journey('An administrator cancels a pending reset', {
  rights: { 'identity/entity/id/*': 'read', 'auth/userpass/users/+/reset': 'read delete' },
  async setUp(site) {
    const { entityId } = await addUser(site, 'ana');
    await site.api('POST auth/userpass/users/ana/reset', { password: 'temporary' });
    return entityId;
  },
  async steps({ page, open, press, inspect }, entityId) {
    await open(`/ui/person/${entityId}`);
    const notice = page.getByText('A password reset for ana is pending');
    await notice.waitFor();
    await inspect('pending-reset');
    await press('Cancel the reset');
    await notice.waitFor({ state: 'hidden' });
  },
  async check({ api }) {
    const reset = { password: 'temporary', new_password: PASSWORD };
    await expect(api('POST auth/userpass/reset/ana', reset, '')).rejects.toThrow('invalid');
  },
});

journey('The help desk lets somebody in who has lost their phone', {
  rights: {
    'identity/entity/id/*': 'read',
    'auth/userpass/users/+/password': 'update',
    'identity/mfa/method/totp/admin-*': 'update',
  },
  async setUp(site) {
    const { api, mfaMethodId } = site;
    const { entityId } = await addUser(site, 'ana');
    const id =
      mfaMethodId || (await api('POST identity/mfa/method/totp', { issuer: 'Us' })).data.method_id;
    await api('POST identity/mfa/login-enforcement/ana', {
      mfa_method_ids: [id],
      identity_entity_ids: [entityId],
    });
    await api('POST identity/mfa/method/totp/admin-generate', {
      method_id: id,
      entity_id: entityId,
    });
    return entityId;
  },
  async steps(tour, entityId) {
    await tour.open(`/ui/person/${entityId}`);
    await tour.press('Remove second factor');
    await tour.press('Remove');
    await tour.see('Not set up');
    await tour.press('Reset password');
    await tour.page.getByLabel('End the current password now').check();
    await tour.press('Create link');
    const link = await copied(tour, 'link');
    const old = { password: 'the password of ana' };
    await expect(tour.api('POST auth/userpass/login/ana', old, '')).rejects.toThrow('invalid');
    const ana = await tour.guest();
    await choosePassword(ana, link);
    await enrol(ana);
    await ana.press('ana');
  },
  async check({ api }) {
    const { auth } = await api('POST auth/userpass/login/ana', { password: PASSWORD }, '');
    expect(auth.client_token).toBe('');
  },
});

journey('A person changes their own password', {
  rights: { 'auth/userpass/users/robin/password': 'update' },
  async steps({ open, fill, press, see, me }) {
    await open('/ui/password');
    await fill('Current password', me.password);
    await fill('New password', PASSWORD);
    await press('Change password');
    await see('Your password was changed');
    return me;
  },
  async check(_, me) {
    await me.token(PASSWORD);
  },
});

journey('An administrator creates a team, and changes its members while a colleague does', {
  rights: { 'identity/*': 'create read update list' },
  async setUp(site) {
    const ids = new Map<string, string>();
    for (const name of ['ana', 'ben', 'cleo']) ids.set(name, (await addUser(site, name)).entityId);
    return ids;
  },
  async steps({ page, open, fill, press, see, api }, ids) {
    await open('/ui/add/team');
    await fill('Name', 'shop');
    for (const name of ['ana', 'ben']) await choose(page, 'Members', name);
    await press('Add shop');
    await see('shop was added');
    const removeAna = () =>
      api('POST identity/group/name/shop', { member_entity_ids: [ids.get('ben')] });
    await page.route(
      '**/identity.putGroupById',
      (route) => removeAna().then(() => route.fallback()),
      { times: 1 },
    );
    await choose(page, 'Add a member', 'cleo');
    await see('Somebody else has changed this');
    await choose(page, 'Add a member', 'cleo');
    await page.getByRole('link', { name: 'cleo' }).waitFor();
    await page.keyboard.press('Escape');
    await press('Remove ben from the team');
    await see('ben was removed from the team');
  },
  async check({ api }, _, ids) {
    const { data } = await api('GET identity/group/name/shop');
    expect(data.member_entity_ids).toEqual([ids.get('cleo')]);
  },
});
