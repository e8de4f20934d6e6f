import { Client } from 'ldapts';
import { startDirectory } from '../harness/directory.ts';
import { startKubernetesApi } from '../harness/kubernetes-api.ts';
import { startGithubUsers } from '../harness/servers/github-users.ts';
import { serverIdentity } from '../harness/servers/own-server.ts';
import { startPostgres } from '../harness/servers/postgres.ts';
import type { StartedServers } from '../harness/servers/started-servers.ts';

/** Starts the servers that the configurations name, with the accounts that they manage. */
export async function startServers(started: StartedServers) {
  const postgres = started.use(await startPostgres());
  for (const name of ['manager', 'owner', 'reports', 'live'])
    await postgres.query(`CREATE ROLE ${name} LOGIN SUPERUSER PASSWORD 'first'`);
  const { secureUrl, ca, base, root, rootPassword } = started.use(
    await startDirectory(await serverIdentity()),
  );
  const client = new Client({ url: secureUrl, tlsOptions: { ca } });
  await client.bind(root, rootPassword);
  for (const sn of ['backup', 'shift'])
    await client.add(`cn=${sn},${base}`, { objectClass: 'person', sn, userPassword: 'first' });
  await client.unbind();
  const url = `postgresql://{{username}}:{{password}}@127.0.0.1:${postgres.port}/postgres?sslmode=disable`;
  return {
    postgres,
    endpoints: [postgres.port, secureUrl],
    variables: {
      ca,
      postgres: { url, username: 'manager', password: 'first' },
      ldap: { url: secureUrl, base, root, rootPassword },
      github: started.use(await startGithubUsers()).url,
      kubernetes: started.use(await startKubernetesApi()).host,
    },
  };
}
