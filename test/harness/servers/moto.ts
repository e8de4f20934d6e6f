import { spawn, spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../../../src/cli/local-cluster/index.ts';
import {
  type AwsCredentials,
  callQueryService,
  type QueryResponse,
} from '../../../src/outbound/aws/index.ts';
import { anywhere } from '../../../src/outbound/reach/index.ts';
import { requirement } from '../requirements.ts';
import { ended, untilAnswering } from './own-server.ts';

const env = {
  ...process.env,
  PYTHONPATH: fileURLToPath(new URL('../../../node_modules/.moto', import.meta.url)),
  AWS_EC2_METADATA_DISABLED: 'true',
};

export const hasMoto = () =>
  requirement(
    'moto, which answers like AWS',
    spawnSync('python3', ['-c', 'import moto.server'], { env }).status === 0,
    'install Python with pip, and run npm run test:long',
  );

/** The account to which everything in moto belongs. */
export const MOTO_ACCOUNT = '123456789012';

/** Services of AWS on loopback. They refuse wrong signatures, and what the rules of IAM don't allow. */
export interface Moto extends AsyncDisposable {
  readonly url: string;
  /** Creates a user with a key that may do what the actions name, such as "iam:CreateUser". */
  addUser(name: string, actions: readonly string[]): Promise<AwsCredentials>;
  /** Asks IAM or STS, with all rights. */
  ask(
    service: 'iam' | 'sts',
    action: string,
    fields: Readonly<Record<string, string>>,
  ): Promise<QueryResponse>;
}

export async function startMoto(): Promise<Moto> {
  const [port = 0] = await freePorts(1);
  const url = `http://127.0.0.1:${port}`;
  const child = spawn('python3', ['-m', 'moto.server', '-H', '127.0.0.1', '-p', String(port)], {
    stdio: 'ignore',
    env,
  });
  /** The number of requests that are answered without a check. */
  const allow = (count: string) =>
    fetch(`${url}/moto-api/reset-auth`, { method: 'POST', body: count });
  await untilAnswering(child, () => allow('inf'));
  const credentials: AwsCredentials = { accessKey: 'AKIAROOT', secretKey: 'none' };
  const ask: Moto['ask'] = async (service, action, fields) => {
    await allow('inf');
    try {
      return await callQueryService(service, action, fields, {
        credentials,
        reach: anywhere,
        endpoint: { url, region: 'us-east-1' },
        signal: AbortSignal.timeout(60_000),
      });
    } finally {
      await allow('0');
    }
  };
  /** moto imports a service at its first request, which can take longer than the vault waits. */
  const load = async (service = '') => {
    const scope = `${credentials.accessKey}/20270101/us-east-1/${service}/aws4_request`;
    const headers = { authorization: `AWS4-HMAC-SHA256 Credential=${scope}` };
    await (await fetch(`${url}/load`, { headers })).arrayBuffer();
  };
  await allow('0');
  return {
    url,
    ask,
    async addUser(name, actions) {
      for (const service of new Set(actions.map((action) => action.split(':')[0])))
        await load(service);
      const policy = {
        Version: '2012-10-17',
        Statement: [{ Effect: 'Allow', Action: actions, Resource: '*' }],
      };
      await ask('iam', 'CreateUser', { UserName: name });
      await ask('iam', 'PutUserPolicy', {
        UserName: name,
        PolicyName: 'own',
        PolicyDocument: JSON.stringify(policy),
      });
      const made = await ask('iam', 'CreateAccessKey', { UserName: name });
      const at = (field: string) =>
        made.textAt(`CreateAccessKeyResponse/CreateAccessKeyResult/AccessKey/${field}`) ?? '';
      return { accessKey: at('AccessKeyId'), secretKey: at('SecretAccessKey') };
    },
    [Symbol.asyncDispose]: () => ended(child, 'SIGKILL'),
  };
}
