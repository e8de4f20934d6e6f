import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import nodeVault from 'node-vault';
import { type Ground, Steps } from './steps.ts';

type Args = Readonly<Record<string, unknown>>;
type Answer = ReturnType<typeof JSON.parse>;
type Client = Readonly<Record<string, (args?: Args) => Promise<Answer>>>;

const SHARES = 'see `openByShares`: the root of the other cluster is in an HSM';

/** Functions of the library that this test doesn't call, each with the reason. */
const LEFT_OUT: Readonly<Record<string, string>> = {
  encryptData: 'transit is no engine here',
  decryptData: 'transit is no engine here',
  rewrapData: 'transit is no engine here',
  transitCreateKey: 'transit is no engine here',
  transitReadKey: 'transit is no engine here',
  transitListKeys: 'transit is no engine here',
  transitDeleteKey: 'transit is no engine here',
  generateDatabaseCredentials: 'there are no engines for databases here',
  gcpLogin: 'a method of one cloud',
  githubLogin: 'a method of one cloud',
  awsIamLogin: 'a method of one cloud',
  oktaLogin: 'a method of one cloud',
  radiusLogin: 'no such method here',
  stepDown: 'the other clients work on this cluster',
  seal: SHARES,
  generateRootInit: SHARES,
  generateRootCancel: SHARES,
  generateRootUpdate: SHARES,
  ...notYet(
    'addTokenRole tokenRoles getTokenRole tokenCreateRole removeTokenRole ' +
      'addKubernetesRole getKubernetesRole deleteKubernetesRole kubernetesLogin ' +
      'ldapLogin certLogin jwtLogin renew revoke revokePrefix rotate ' +
      'enableAudit disableAudit',
  ),
};

function notYet(commands: string): Readonly<Record<string, string>> {
  const why = 'the vault has no such thing';
  return Object.fromEntries(commands.split(' ').map((command) => [command, why]));
}

/** Any property of it, at any depth, is the same object. */
const NEVER: Answer = new Proxy(() => {}, {
  get(_, name) {
    if (name === 'then') return undefined;
    return name === Symbol.toPrimitive ? () => 'never' : NEVER;
  },
  apply: () => NEVER,
});

/** Calls all functions that node-vault generates, with its own schemas for the answers. */
export async function useNodeVault(ground: Ground): Promise<Steps> {
  const { address, token, caFile, name } = ground;
  const requestOptions = { ca: readFileSync(caFile) };
  const make = (own: string) =>
    nodeVault({ endpoint: address, token: own, requestOptions }) as unknown as Client;
  const root = make(token);
  const steps = new Steps();
  const called = new Set<string>();
  /** The library stores a token that a function returns, so the next call uses the root token again. */
  const call = async (command: string, args: Args = {}, client = make(token)): Promise<Answer> => {
    called.add(command);
    const answer = await steps.run(command, async () => await client[command]?.(args));
    // A missing answer is reported once, under its own name.
    return answer ?? NEVER;
  };
  const check = (what: string, holds: boolean) => {
    if (!holds) steps.failed.push(`${what} is not what it should be`);
  };
  const refused = (command: string, args: Args, message: string) =>
    steps.run(command, async () => {
      called.add(command);
      await assert.rejects(async () => root[command]?.(args), { message });
    });

  check('sealed', (await call('status')).sealed === false);
  check('initialized', (await call('initialized')).initialized === true);
  await refused('init', { secret_shares: 1, secret_threshold: 1 }, 'Vault is already initialized');
  await refused('unseal', { key: '00' }, "'key' is not a share in hex or base64");
  await call('health');
  await call('leader');

  const engine = `${name}-kv`;
  await call('mount', { mount_point: engine, type: 'kv-v2' });
  check('mounts', (await call('mounts'))[`${engine}/`].type === 'kv');
  await steps.run('write', async () => {
    const raw = root as unknown as ReturnType<typeof nodeVault>;
    await raw.write(`${engine}/data/db`, { data: { pin: 1 } });
    await raw.update(`${engine}/data/db`, { data: { user: 'app' } });
    const read = await raw.read(`${engine}/data/db`);
    assert.deepEqual(read.data.data, { pin: 1, user: 'app' });
    assert.deepEqual((await raw.list(`${engine}/metadata`)).data.keys, ['db']);
    assert.match((await raw.help(`${engine}/data/db`)).help, /secret/);
  });
  await call('destroySecretVersions', { mount_point: engine, path: 'db', versions: [1] });
  await call('remount', { from: engine, to: `${engine}-2` });
  await call('unmount', { mount_point: `${engine}-2` });

  const policy = `path "${engine}/*" { policy = "read" }`;
  await call('addPolicy', { name, policy });
  check('policies', (await call('policies')).policies.includes(name));
  check('getPolicy', (await call('getPolicy', { name })).rules === policy);

  const method = `${name}-approle`;
  await call('enableAuth', { mount_point: method, type: 'approle' });
  check('auths', (await call('auths'))[`${method}/`].type === 'approle');
  const role = { mount_point: method, role_name: 'app' };
  await call('addApproleRole', { ...role, policies: name, secret_id_num_uses: 9 });
  check('approleRoles', String((await call('approleRoles', role)).data.keys) === 'app');
  await call('getApproleRole', role);
  await call('updateApproleRoleId', { ...role, role_id: `${name}-app` });
  const { role_id } = (await call('getApproleRoleId', role)).data;
  const { secret_id, secret_id_accessor } = (await call('getApproleRoleSecret', role)).data;
  const login = await call('approleLogin', { mount_point: method, role_id, secret_id });
  check('approleLogin', String(login.auth.policies) === ['default', name].sort().join());
  const secrets = await call('approleSecretAccessors', role);
  check('approleSecretAccessors', String(secrets.data.keys) === secret_id_accessor);
  await call('approleSecretLookup', { ...role, secret_id });
  await call('approleSecretAccessorLookup', { ...role, secret_id_accessor });
  await call('approleSecretDestroy', { ...role, secret_id });
  const other = (await call('getApproleRoleSecret', role)).data.secret_id_accessor;
  await call('approleSecretAccessorDestroy', { ...role, secret_id_accessor: other });
  await call('deleteApproleRole', role);
  await call('disableAuth', { mount_point: method });

  const people = `${name}-people`;
  await call('enableAuth', { mount_point: people, type: 'userpass' });
  const ana = { mount_point: people, username: 'ana', password: 'correct horse' };
  await steps.run('write', async () => {
    const raw = root as unknown as ReturnType<typeof nodeVault>;
    await raw.write(`auth/${people}/users/ana`, { password: ana.password, policies: name });
  });
  await call('userpassLogin', ana);

  const made = (await call('tokenCreate', { policies: [name], ttl: '1h' })).auth;
  const { client_token, accessor } = made;
  const own = () => make(client_token);
  const looked = await call('tokenLookup', { token: client_token });
  check('tokenLookup', looked.data.accessor === accessor);
  await call('tokenLookupAccessor', { accessor });
  await call('tokenLookupSelf', {}, own());
  await call('tokenRenew', { token: client_token, increment: '2h' });
  await call('tokenRenewSelf', { increment: '2h' }, own());
  check('tokenAccessors', (await call('tokenAccessors')).data.keys.includes(accessor));
  await call('tokenRevokeSelf', {}, own());
  const orphan = (await call('tokenCreateOrphan', { policies: [name] })).auth;
  await call('tokenRevokeOrphan', { token: orphan.client_token });
  const third = (await call('tokenCreate', { policies: [name] })).auth;
  await call('tokenRevokeAccessor', { accessor: third.accessor });
  await call('tokenRevoke', { token: third.client_token });
  const wrapped = make(token) as unknown as ReturnType<typeof nodeVault>;
  const headers = { 'X-Vault-Wrap-TTL': '60' };
  const wrap = await steps.run('write', () =>
    wrapped.write('sys/wrapping/wrap', { pin: 1 }, { headers }),
  );
  const opened = await call('unwrap', { token: wrap?.wrap_info.token });
  check('unwrap', opened.data.pin === 1);
  await call('removePolicy', { name });
  await call('audits');

  const uncalled = Object.keys(root['commands'] ?? {}).filter(
    (command) => !called.has(command) && LEFT_OUT[command] === undefined,
  );
  if (uncalled.length > 0) steps.failed.push(`never called: ${uncalled.join(', ')}`);
  return steps;
}

/** Seals a node, unseals it, and creates a root token, all with its only share. */
export async function openByShares(address: string, token: string, share: string): Promise<void> {
  const client = nodeVault({ endpoint: address, token });
  await client.seal();
  assert.equal((await client.status()).sealed, true);
  assert.equal((await client.unseal({ key: share })).sealed, false);
  const functions = client as unknown as Client;
  await functions['generateRootInit']?.();
  await functions['generateRootCancel']?.();
  const begun = await functions['generateRootInit']?.();
  const made = await functions['generateRootUpdate']?.({ key: share, nonce: begun.nonce });
  assert.equal(made.complete, true);
}
