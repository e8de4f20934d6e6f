import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { Client } from 'ldapts';
import { expect, it } from 'vitest';
import { directoryEngine } from '../../../../src/plugins/engines/index.ts';
import { hasDirectory, startDirectory } from '../../../harness/directory.ts';
import { startVault } from '../../../harness/vault.ts';

/** One address for several servers, which get the connections in turn. */
async function startBalancer(urls: readonly string[]) {
  const ports = urls.map((url) => Number(new URL(url).port));
  let connections = 0;
  const server = createServer((client) => {
    const far = connect(ports[connections++ % ports.length] ?? 0, '127.0.0.1');
    client.pipe(far).pipe(client);
    for (const [one, other] of [
      [client, far],
      [far, client],
    ] as const)
      one.on('error', () => {}).on('close', () => other.destroy());
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    url: `ldap://127.0.0.1:${(server.address() as AddressInfo).port}`,
    [Symbol.dispose]: () => void server.close(),
  };
}

it.runIf(hasDirectory)(
  'a new password is kept though other servers of the directory do not have it yet',
  async () => {
    await using first = await startDirectory();
    await using second = await startDirectory();
    const servers = [first, second];
    const dn = `cn=app,${first.base}`;
    for (const { admin } of servers)
      await admin.add(dn, {
        objectClass: 'inetOrgPerson',
        cn: 'app',
        sn: 'app',
        userPassword: 'a',
      });
    using balancer = await startBalancer(servers.map(({ url }) => url));
    await using v = await startVault({ plugins: [directoryEngine()] });
    const mount = 'ldap';
    await v.call('namespace.mount', { path: mount, type: 'directory' });
    const own = { binddn: first.root, bindpass: first.rootPassword };
    await v.call('directory.configure', { mount, url: balancer.url, userdn: first.base, ...own });
    const role = { mount, name: 'app' };
    await v.call('directory.putStaticRole', {
      ...role,
      username: 'app',
      rotationPeriodMs: 3_600_000,
    });
    for (let turn = 0; turn < 3; turn++) {
      const { password } = await v.call('directory.staticLogin', role);
      const answers = await Promise.allSettled(
        servers.map(async ({ url }) => {
          await using client = new Client({ url });
          await client.bind(dn, password);
        }),
      );
      expect(answers.map(({ status }) => status)).toContain('fulfilled');
      await v.call('directory.rotateRole', role);
    }
  },
);
