import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { systemClock } from '../../../src/lib/index.ts';
import { AwsError, callJsonService, callQueryService } from '../../../src/outbound/aws/index.ts';
import { anywhere } from '../../../src/outbound/reach/index.ts';
import { hasMoto, type Moto, startMoto } from '../../harness/servers/moto.ts';

const { signal } = new AbortController();
const failureOf = async (work: Promise<unknown>): Promise<AwsError> => {
  const error = await work.then(
    () => undefined,
    (one: unknown) => one,
  );
  if (error instanceof AwsError) return error;
  throw new Error('It did not fail as a request to AWS', { cause: error });
};

describe.runIf(hasMoto())('the services of AWS', () => {
  let moto: Moto;
  beforeAll(async () => {
    moto = await startMoto();
  });
  afterAll(() => moto[Symbol.asyncDispose]());

  it('answer requests in both protocols, and refuse with a code what a key may not do', async () => {
    const credentials = await moto.addUser('ana', [
      'iam:GetUser',
      'secretsmanager:CreateSecret',
      'secretsmanager:GetSecretValue',
      'ssm:PutParameter',
      'kms:CreateKey',
    ]);
    const asking = {
      credentials,
      signal,
      reach: anywhere,
      endpoint: { url: moto.url, region: 'eu-west-1' },
    };
    const user = await callQueryService('iam', 'GetUser', { UserName: 'ana' }, asking);
    expect(user.textAt('GetUserResponse/GetUserResult/User/Arn')).toContain(':user/ana');
    const secret = { Name: 'shop/db', SecretString: 'pässword "1"' };
    await callJsonService('secretsmanager', 'CreateSecret', secret, asking);
    const value = { SecretId: 'shop/db' };
    expect(await callJsonService('secretsmanager', 'GetSecretValue', value, asking)).toMatchObject({
      SecretString: secret.SecretString,
    });
    const parameter = { Name: '/shop/db', Value: 'x', Type: 'SecureString' };
    expect(await callJsonService('ssm', 'PutParameter', parameter, asking)).toMatchObject({
      Version: 1,
    });
    expect(await callJsonService('kms', 'CreateKey', {}, asking)).toHaveProperty('KeyMetadata');

    const absent = callJsonService(
      'secretsmanager',
      'GetSecretValue',
      { SecretId: 'none' },
      asking,
    );
    expect(await failureOf(absent)).toMatchObject({
      code: 'ResourceNotFoundException',
      isRefusal: true,
      mayBeDone: false,
    });
    const forbidden = callQueryService('iam', 'ListUsers', {}, asking);
    expect(await failureOf(forbidden)).toMatchObject({ code: 'AccessDenied', isRefusal: true });
    const wrong = { ...asking, credentials: { ...credentials, secretKey: 'wrong' } };
    expect(
      await failureOf(callQueryService('iam', 'GetUser', { UserName: 'ana' }, wrong)),
    ).toMatchObject({ code: 'SignatureDoesNotMatch' });
  });
});

describe('a service of AWS in trouble', () => {
  const answers: (readonly [status: number, body: string])[] = [];
  let requests = 0;
  const server = createServer((_, response) => {
    requests++;
    const [status, body] = answers.shift() ?? [500, ''];
    response.writeHead(status).end(body);
  });
  const pauses: number[] = [];
  const clock = {
    ...systemClock,
    after(ms: number, done: () => void) {
      pauses.push(ms);
      return systemClock.after(0, done);
    },
  };
  let asking: Parameters<typeof callJsonService>[3];
  beforeAll(async () => {
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const credentials = { accessKey: 'AKIA', secretKey: 'canary' };
    asking = {
      credentials,
      signal,
      clock,
      reach: anywhere,
      endpoint: { url, region: 'eu-west-1' },
    };
  });
  afterAll(() => server.close());
  const put = (options: object, ...given: readonly (readonly [number, string])[]) => {
    answers.splice(0, answers.length, ...given);
    requests = 0;
    pauses.length = 0;
    return callJsonService('ssm', 'PutParameter', {}, { ...asking, ...options });
  };
  const throttled = [400, '{"__type":"ThrottlingException"}'] as const;

  it('is retried with growing pauses while it limits the rate', async () => {
    expect(await put({}, throttled, throttled, [200, '{"Version":2}'])).toEqual({ Version: 2 });
    expect(pauses).toEqual([100, 200]);
    const failure = await failureOf(put({ retries: 1 }, throttled, throttled));
    expect(failure).toMatchObject({ code: 'ThrottlingException', mayBeDone: false });
    expect(failure.isRefusal).toBe(false);
  });

  it('is not retried for an action that must not happen twice and may have happened', async () => {
    const once = { isRepeatable: false };
    expect(await failureOf(put(once, [200, '{"Versi']))).toMatchObject({ mayBeDone: true });
    expect(requests).toBe(1);
    expect(await failureOf(put(once, [503, '']))).toMatchObject({ mayBeDone: true });
    expect(requests).toBe(1);
    expect(await put(once, throttled, [200, ''])).toEqual({});
  });
});
