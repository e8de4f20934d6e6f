import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { approle, userpass } from '../../../../src/plugins/auth/index.ts';
import { AccountFolder, accounts } from '../../../harness/accounts.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';
import { startVault, type VaultFixture } from '../../../harness/vault.ts';

const POLICY = 'path "*" { capabilities = ["create", "read", "update", "list"] }';

let v: VaultFixture;
let folder: AccountFolder;
/** Runs the node's background jobs, which wait for the clock. */
let worker: NodeJS.Timeout;

beforeEach(async () => {
  folder = new AccountFolder(join(temporaryFolder(), 'accounts'));
  v = await startVault({ plugins: [accounts(folder), userpass(), approle()] });
  v.vault.start();
  worker = setInterval(() => v.clock.advance(20), 5);
  await v.call('policy.put', { name: 'staff', policy: POLICY });
  await v.call('namespace.mount', { path: 'accounts', type: 'accounts' });
  for (const type of ['userpass', 'approle'])
    await v.call('namespace.enableAuth', { path: type, type });
  for (const user of ['anna', 'ben'])
    await v.call('userpass.putUser', {
      mount: 'userpass',
      user,
      password: 'right',
      tokenPolicies: { items: ['staff'] },
    });
  await v.call('approle.putRole', { mount: 'approle', role: 'job' });
});
afterEach(async () => {
  clearInterval(worker);
  await v[Symbol.asyncDispose]();
});

async function login(user: string): Promise<string> {
  const request = { mount: 'userpass', user, password: 'right' };
  const { token } = await v.call('userpass.login', request, { token: undefined });
  return token;
}

/** Creates everything that a user collects on a working day. */
async function work(user: string) {
  const token = await login(user);
  const child = await v.call('token.create', { policies: ['staff'] }, { token });
  for (const by of [token, child.token])
    await v.call('accounts.give', { mount: 'accounts', role: user }, { token: by });
  const { secretId } = await v.call(
    'approle.createSecretId',
    { mount: 'approle', role: 'job' },
    { token },
  );
  const { roleId } = await v.call('approle.getRoleId', { mount: 'approle', role: 'job' });
  return { token, child: child.token, program: { mount: 'approle', roleId, secretId } };
}

it('the offboarding preview shows what would end, and changes nothing', async () => {
  const { token } = await work('anna');
  expect(await v.call('leaver.get', { name: 'anna' })).toMatchObject({
    tokens: 2,
    leases: 2,
    secretIds: 1,
    disabled: false,
  });
  expect(await v.codeOf('token.lookupSelf', {}, { token })).toBe('ok');
  expect(await folder.names()).toHaveLength(2);
});

it('offboarding ends everything that a person holds, and nothing of others', async () => {
  const [anna, ben] = [await work('anna'), await work('ben')];
  const ended = await v.call('leaver.end', { name: 'anna' });
  expect(ended).toMatchObject({ tokens: 2, leases: 2, secretIds: 1, leasesLeft: 0 });
  for (const token of [anna.token, anna.child])
    expect(await v.codeOf('token.lookupSelf', {}, { token })).toBe('auth.permission-denied');
  expect((await folder.names()).map((name) => name.split('-')[0])).toEqual(['ben', 'ben']);
  await expect(login('anna')).rejects.toMatchObject({ code: 'auth.wrong-credentials' });
  await expect
    .poll(() => v.codeOf('approle.login', anna.program, { token: undefined }))
    .toBe('auth.wrong-credentials');
  expect(await v.codeOf('approle.login', ben.program, { token: undefined })).toBe('ok');
  expect(await v.codeOf('token.lookupSelf', {}, { token: ben.token })).toBe('ok');
});

it("offboarding ends the tokens of programs that logged in with the person's secret ids", async () => {
  const [anna, ben] = [await work('anna'), await work('ben')];
  const loginAs = async ({ program }: typeof anna) =>
    (await v.call('approle.login', program, { token: undefined })).token;
  const [ofAnna, ofBen] = [await loginAs(anna), await loginAs(ben)];
  expect(await v.call('leaver.end', { name: 'anna' })).toMatchObject({ tokens: 3 });
  expect(await v.codeOf('token.lookupSelf', {}, { token: ofAnna })).toBe('auth.permission-denied');
  expect(await v.codeOf('token.lookupSelf', {}, { token: ofBen })).toBe('ok');
});

it('offboarding ends the leases of batch tokens', async () => {
  await v.call('namespace.tuneAuth', { path: 'userpass', tokenType: 'batch' });
  await v.call(
    'accounts.give',
    { mount: 'accounts', role: 'anna' },
    { token: await login('anna') },
  );
  await v.call('accounts.give', { mount: 'accounts', role: 'ben' }, { token: await login('ben') });
  expect(await v.call('leaver.end', { name: 'anna' })).toMatchObject({ leases: 1, leasesLeft: 0 });
  expect((await folder.names()).map((name) => name.split('-')[0])).toEqual(['ben']);
});

it('offboarding shuts the person out even if a server does not revoke their login, and reports what is left', async () => {
  const { token } = await work('anna');
  folder.trouble = new Error('It does not answer');
  // It waits for a quarter of a minute, which is shortened here.
  const now = performance.now.bind(performance);
  const beganMs = now();
  vi.spyOn(performance, 'now').mockImplementation(() => beganMs + 100 * (now() - beganMs));
  const { leasesLeft } = await v.call('leaver.end', { name: 'anna' });
  expect(leasesLeft).toBe(2);
  expect(await v.codeOf('token.lookupSelf', {}, { token })).toBe('auth.permission-denied');
});

it('the lease of a login is found by its name at the server', async () => {
  await work('anna');
  const [first = ''] = await folder.names();
  const { leases } = await v.call('leak.findLogin', { username: first });
  expect(leases).toEqual([expect.stringMatching(/^accounts\/creds\/anna\//)]);
  await v.call('lease.revoke', { leaseId: leases[0] ?? '' });
  expect(await folder.names()).not.toContain(first);
  expect(await v.call('leak.findLogin', { username: first })).toMatchObject({ leases: [] });
});

it("offboarding refuses an unknown name, and the caller's own", async () => {
  const token = await login('anna');
  expect(await v.codeOf('leaver.end', { name: 'nobody' })).toBe('leaver.not-found');
  expect(await v.codeOf('leaver.end', { name: 'anna' }, { token })).toBe('leaver.is-caller');
  expect(await v.codeOf('token.lookupSelf', {}, { token })).toBe('ok');
});

it('offboarding refuses a name that one person has and another logs in with', async () => {
  await login('anna');
  const { entityId } = await v.call('leaver.get', { name: 'anna' });
  const { id } = await v.call('identity.putEntity', { name: 'anna' });
  const why = await v.call('leaver.end', { name: 'anna' }).catch(String);
  expect(why).toContain(`specify the id of one: ${id} (anna), ${String(entityId)} (entity_`);
  expect(await v.call('leaver.get', { name: String(entityId) })).toMatchObject({ entityId });
});

it('offboarding names the inner namespaces in which the same name can still log in', async () => {
  await login('anna');
  await v.call('namespace.create', { path: 'team' });
  const inside = { namespace: 'team' };
  const user = { mount: 'userpass', user: 'anna', password: 'right' };
  await v.call('namespace.enableAuth', { path: 'userpass', type: 'userpass' }, inside);
  await v.call('userpass.putUser', user, inside);
  expect(await v.call('leaver.get', { name: 'anna' })).toMatchObject({ namesakes: [] });
  await v.call('userpass.login', user, { ...inside, token: undefined });
  expect(await v.call('leaver.end', { name: 'anna' })).toMatchObject({ namesakes: ['team'] });
  await v.call('leaver.end', { name: 'anna' }, inside);
  expect(await v.call('leaver.get', { name: 'anna' })).toMatchObject({ namesakes: [] });
});

it('a policy that forbids one name of a person forbids the others, too', async () => {
  const anna = await login('anna');
  await login('ben');
  const { entityId, entityName } = await v.call('leaver.get', { name: 'anna' });
  const token = await v.tokenWith(`path "sys/leavers/*" { capabilities = ["read", "update"] }
    path "sys/leavers/anna" { capabilities = ["deny"] }`);
  for (const name of ['anna', entityId, entityName, String(entityName).toUpperCase()])
    for (const operation of ['leaver.get', 'leaver.end'])
      expect(await v.codeOf(operation, { name }, { token })).toBe('auth.permission-denied');
  expect(await v.codeOf('token.lookupSelf', {}, { token: anna })).toBe('ok');
  expect(await v.codeOf('leaver.end', { name: 'ben' }, { token })).toBe('ok');
});

it('no undelete brings back what offboarding has ended', async () => {
  const team = { namespace: 'team' };
  const job = { mount: 'approle', role: 'job' };
  const namesake = { mount: 'userpass', user: 'anna', password: 'right' };
  await v.call('namespace.create', { path: 'team' });
  for (const type of ['userpass', 'approle'])
    await v.call('namespace.enableAuth', { path: type, type }, team);
  await v.call('approle.putRole', job, team);
  await v.call('userpass.putUser', namesake, team);
  await v.call('userpass.login', namesake, team);
  const { token, program } = await work('anna');
  const { secretId } = await v.call('approle.createSecretId', job, { ...team, token });
  const { roleId } = await v.call('approle.getRoleId', job, team);
  await v.call('namespace.delete', { path: 'team' });
  for (const path of ['userpass', 'approle']) await v.call('namespace.disableAuth', { path });
  expect(await v.call('leaver.end', { name: 'anna' })).toMatchObject({
    secretIds: 2,
    warnings: [expect.stringContaining('deleted namespace "team"')],
  });
  clearInterval(worker);
  for (const item of ['team', 'auth/userpass', 'auth/approle'])
    await v.call('deleted.undelete', { item });
  const code = 'auth.wrong-credentials';
  expect(await v.codeOf('approle.login', program)).toBe(code);
  expect(await v.codeOf('approle.login', { ...program, roleId, secretId }, team)).toBe(code);
  await expect(login('anna')).rejects.toMatchObject({ code });
});
