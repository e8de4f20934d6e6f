import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { hasDirectory, startDirectory } from './directory.ts';
import { directoryAccounts } from './directory-things.ts';
import { startKubernetesCluster } from './kubernetes-cluster.ts';
import { hasPostgres, startPostgres } from './servers/postgres.ts';
import type { Given, Owner } from './thing.ts';

const OWNERS: readonly Owner[] = ['mine', 'theirs'];

/** Servers on which engines create accounts, prepared for two neighbours. */
export interface Outside extends AsyncDisposable {
  /** Their addresses. These names contain no dots, unlike those of values from operations. */
  readonly places: Given;
}

/** Whether the servers for `startOutside` are installed. */
export const hasOutside = hasPostgres && hasDirectory;

export async function startOutside(): Promise<Outside> {
  const [postgres, directory, cluster, broker, aws, cloud] = await Promise.all([
    // It accepts any password, because changes of the vault are reverted here, but not on the server.
    startPostgres([], 'trust'),
    startDirectory(),
    startKubernetesCluster(),
    startYieldingBroker(),
    startYieldingAws(),
    startYieldingCloud(),
  ]);
  for (const owner of OWNERS) {
    await postgres.query(
      `CREATE ROLE root_${owner} SUPERUSER LOGIN; CREATE ROLE app_${owner} LOGIN`,
    );
    for (const cn of directoryAccounts(owner))
      await directory.admin.add(`cn=${cn},${directory.base}`, {
        objectClass: 'person',
        cn,
        sn: cn,
      });
    cluster.objects.set(`/api/v1/namespaces/${owner}/serviceaccounts/${owner}`, {
      kind: 'ServiceAccount',
      metadata: { name: owner },
    });
  }
  return {
    places: new Map([
      ['postgres', String(postgres.port)],
      ['directory', directory.url],
      ['cluster', cluster.host],
      ['cluster-ca', cluster.ca],
      ['cluster-token', cluster.token],
      ['broker', broker.uri],
      ['aws', aws.uri],
      ['cloud', cloud.uri],
    ]),
    async [Symbol.asyncDispose]() {
      await Promise.all(
        [postgres, directory, cluster, broker, aws, cloud].map((one) => one[Symbol.asyncDispose]()),
      );
    },
  };
}

/** Simulates a RabbitMQ that accepts all requests. A real one would take longer to start than all of them. */
export async function startYieldingBroker(): Promise<YieldingServer> {
  const answer = JSON.stringify({ name: 'any', tags: ['administrator'] });
  return await startYielding(
    'application/json',
    deleting(answer, { error: 'Object Not Found', reason: 'Not Found' }),
  );
}

/** The same for IAM and STS. */
export async function startYieldingAws(): Promise<YieldingServer> {
  const key = '<AccessKeyId>any</AccessKeyId><SecretAccessKey>any</SecretAccessKey>';
  const made = `<AccessKey>${key}</AccessKey><Credentials>${key}<SessionToken>any</SessionToken></Credentials>`;
  const arn = '<Arn>arn:aws:iam::123456789012:user/any</Arn>';
  const deleted = new Set<string | null>();
  return await startYielding('text/xml', (body) => {
    const action = new URLSearchParams(body).get('Action') ?? '';
    const user = new URLSearchParams(body).get('UserName');
    if (action === 'DeleteUser') deleted.add(user);
    if (action === 'ListAccessKeys' && deleted.has(user))
      return [404, '<ErrorResponse><Error><Code>NoSuchEntity</Code></Error></ErrorResponse>'];
    const result = `${arn}${made}<AssumedRoleUser>${arn}</AssumedRoleUser>`;
    return [
      200,
      `<${action}Response><${action}Result>${result}</${action}Result></${action}Response>`,
    ];
  });
}

/** The same for GitHub, Google and Azure. */
export async function startYieldingCloud(): Promise<YieldingServer> {
  const answer = JSON.stringify({
    token: 'any',
    access_token: 'any',
    expires_in: 3600,
    accessToken: 'any',
    expireTime: '2999-01-01T00:00:00Z',
    name: 'projects/any/serviceAccounts/any/keys/any',
    appId: 'any',
    passwordCredentials: [],
    keyId: 'any',
    secretText: 'any',
  });
  const others = deleting(answer, { error: { code: 404 } });
  const policies = new Map<string, string>();
  return await startYielding('application/json', (body, request) => {
    if (request.url?.startsWith('/installation/')) return [401, '{"message":"Bad credentials"}'];
    const [, resource = '', step] = /^(.*):(get|set)IamPolicy/.exec(request.url ?? '') ?? [];
    if (step === undefined) return others(body, request);
    if (step === 'set') policies.set(resource, JSON.stringify(JSON.parse(body).policy));
    return [200, policies.get(resource) ?? '{}'];
  });
}

/** The same for the accounts of an ACME server (RFC 8555 7.1.1 and 7.3). */
export async function startYieldingAcme(): Promise<YieldingServer> {
  return await startYielding('application/json', (_, { headers }) => {
    const location = `http://${headers.host}/any`;
    const directory = { newNonce: location, newAccount: location, newOrder: location };
    return [200, JSON.stringify(directory), { location, 'replay-nonce': 'any' }];
  });
}

type Answer = (
  body: string,
  request: IncomingMessage,
) => readonly [status: number, body: string, headers?: object];

/** Accepts everything, but the first read after a deletion finds nothing, because engines check that. */
function deleting(answer: string, notFound: object): Answer {
  const deleted = new Set<string | undefined>();
  return (_, { method, url }) => {
    if (method === 'DELETE') deleted.add(url);
    return method === 'GET' && deleted.delete(url)
      ? [404, JSON.stringify(notFound)]
      : [200, answer];
  };
}

type YieldingServer = AsyncDisposable & { readonly uri: string };

async function startYielding(type: string, answer: Answer): Promise<YieldingServer> {
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      const [status, found, headers] = answer(body, request);
      response.writeHead(status, { 'content-type': type, ...headers });
      response.end(found);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    uri: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    async [Symbol.asyncDispose]() {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}
