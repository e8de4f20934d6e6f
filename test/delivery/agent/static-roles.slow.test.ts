import { join } from 'node:path';
import { expect, test } from 'vitest';
import { connect, SecretCopies } from '../../../src/client/index.ts';
import { databaseEngine, directoryEngine } from '../../../src/plugins/engines/index.ts';
import { hasDirectory, startDirectory } from '../../harness/directory.ts';
import { hasRedis, startRedis } from '../../harness/servers/redis.ts';
import { AgentGround, newText, startAgent, textOf } from './agent-ground.ts';

/** Rotates a role twice, while an agent and a client follow it with nothing but the right to read it. */
async function expectRotationsToArrive(ground: AgentGround, path: string, rotatePath: string) {
  const policy = `path "${path.toLowerCase()}" { capabilities = ["read"] }`;
  await ground.write('sys/policies/acl/app', { policy });
  const { folder, login } = await ground.role();
  const file = join(folder, 'password');
  const contents = `{{ with secret \\"${path}\\" }}{{ .Data.password }}{{ end }}`;
  const agent = startAgent(
    folder,
    `${login}\ntemplate { destination = "${file}" contents = "${contents}" }`,
  );
  const token = await newText(join(folder, 'token'));
  const { address, identity } = ground.vault;
  await using client = await connect({ addresses: [address], ca: identity.ca, token });
  await using copies = new SecretCopies(client);
  expect((await copies.login(path)).password).toBe(await newText(file));
  for (let round = 0; round < 2; round++) {
    await ground.write(rotatePath, {});
    const { password } = (await ground.vault.ask(`GET ${path}`)).json.data;
    await expect.poll(() => textOf(file)).toBe(password);
    await expect.poll(() => copies.login(path)).toMatchObject({ password });
  }
  expect(agent.said.join()).not.toContain('polling instead');
  await agent.stop();
}

test.skipIf(!hasRedis)(
  'a database password that is rotated by hand reaches agents and clients',
  async () => {
    await using redis = await startRedis();
    await using ground = await AgentGround.start([databaseEngine()]);
    const { port, username, password } = redis;
    await ground.write('sys/mounts/db', { type: 'database' });
    await ground.write('db/config/cache', {
      plugin_name: 'redis-database-plugin',
      host: '127.0.0.1',
      port,
      username,
      password,
      allowed_roles: '*',
    });
    await redis.send('ACL', 'SETUSER', 'billing', 'on', '>first', '+@all');
    await ground.write('db/static-roles/app', {
      db_name: 'cache',
      username: 'billing',
      rotation_period: '24h',
    });
    await expectRotationsToArrive(ground, 'db/static-creds/app', 'db/rotate-role/app');
  },
);

test.skipIf(!hasDirectory)(
  'a directory password that is rotated by hand reaches agents and clients, however they spell the role',
  async () => {
    await using ldap = await startDirectory();
    await using ground = await AgentGround.start([directoryEngine()]);
    const userdn = `ou=people,${ldap.base}`;
    const account = {
      objectClass: ['organizationalRole', 'simpleSecurityObject'],
      userPassword: 'first',
    };
    await ldap.admin.add(userdn, { objectClass: 'organizationalUnit', ou: 'people' });
    await ldap.admin.add(ldap.manager, { ...account, cn: 'vault' });
    await ldap.admin.add(`cn=billing,${userdn}`, { ...account, cn: 'billing' });
    await ground.write('sys/mounts/ldap', { type: 'ldap' });
    await ground.write('ldap/config', {
      url: ldap.secureUrl,
      certificate: ldap.ca,
      binddn: ldap.manager,
      bindpass: 'first',
      userdn,
    });
    await ground.write('ldap/static-role/app', { username: 'billing', rotation_period: '24h' });
    await expectRotationsToArrive(ground, 'ldap/static-cred/App', 'ldap/rotate-role/app');
  },
);
