import { exportSPKI, generateKeyPair, SignJWT } from 'jose';
import { AccountServer } from '../../../chaos/index.ts';
import { startDirectory } from '../directory.ts';
import { startKubernetesApi } from '../kubernetes-api.ts';
import { startKubernetesCluster } from '../kubernetes-cluster.ts';
import { startGithubUsers } from '../servers/github-users.ts';
import { startMoto } from '../servers/moto.ts';
import { serverIdentity } from '../servers/own-server.ts';
import { startPostgres } from '../servers/postgres.ts';
import { startRabbitmq } from '../servers/rabbitmq.ts';
import type { StartedServers } from '../servers/started-servers.ts';

/** The addresses and logins of the servers around a vault. All are on loopback. */
export type Servers = Awaited<ReturnType<typeof startServers>>;

export async function startServers(started: StartedServers) {
  const identity = await serverIdentity();
  const [postgres, { uri, username, password }, moto] = await Promise.all([
    startPostgres().then((server) => started.use(server)),
    startRabbitmq(identity).then((server) => started.use(server)),
    startMoto().then((server) => started.use(server)),
  ]);
  await postgres.query(`CREATE ROLE manager LOGIN SUPERUSER PASSWORD 'managing'`);
  const { secureUrl, ca, base, root, rootPassword } = started.use(await startDirectory(identity));
  await moto.addUser('reports', ['iam:ListRoles']);
  const github = started.use(await startGithubUsers());
  github.organizations.set(7, 'shop');
  const teams = [{ name: 'Ops', slug: 'ops', of: 7 }];
  github.users.set('of-ana', { login: 'ana', organizations: [7], teams });
  github.users.set('of-eve', { login: 'eve', organizations: [] });
  const cluster = started.use(await startKubernetesCluster());
  const reviews = started.use(await startKubernetesApi());
  const pod = await podToken();
  reviews.pods.set(pod.jwt, { username: pod.sub, uid: 'u-1', audiences: ['vault'] });
  const { settings: accounts } = started.use(await AccountServer.start());
  return {
    identity,
    endpoints: [
      postgres.port,
      secureUrl,
      uri,
      moto.url,
      github.url,
      cluster.host,
      reviews.host,
      accounts.url,
    ],
    postgres: `postgresql://manager:managing@127.0.0.1:${postgres.port}`,
    ldap: { url: secureUrl, certificate: ca, binddn: root, bindpass: rootPassword, userdn: base },
    rabbitmq: { connection_uri: uri, username, password },
    aws: { url: moto.url, key: await moto.addUser('vault', ['iam:*', 'sts:*']) },
    github: github.url,
    cluster: {
      kubernetes_host: cluster.host,
      kubernetes_ca_cert: cluster.ca,
      service_account_jwt: cluster.token,
    },
    reviews: { kubernetes_host: reviews.host, kubernetes_ca_cert: reviews.ca, pem_keys: [pod.key] },
    podToken: pod.jwt,
    accounts,
  };
}

async function podToken() {
  const { publicKey, privateKey } = await generateKeyPair('ES256');
  const sub = 'system:serviceaccount:shop:web';
  const account = { namespace: 'shop', serviceaccount: { name: 'web', uid: 'u-1' } };
  const signer = new SignJWT({ sub, aud: ['vault'], 'kubernetes.io': account });
  signer.setProtectedHeader({ alg: 'ES256' }).setIssuedAt().setExpirationTime('1y');
  return { sub, jwt: await signer.sign(privateKey), key: await exportSPKI(publicKey) };
}
