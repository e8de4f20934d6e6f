import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import aws4 from 'aws4';
import { expect, it } from 'vitest';
import { CancelSource } from '../../../../src/lib/index.ts';
import { S3Client } from '../../../../src/server/backups/storage/s3-client.ts';
import { s3Settings } from '../../../../src/server/backups/storage/s3-settings.ts';
import { bodyOf } from '../../../../src/server/backups/storage/store-body.ts';
import type { StoreRequest } from '../../../../src/server/backups/storage/store-client.ts';

const environment = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' };
const signal = new CancelSource();
const settingsFor = (config: object) => s3Settings('s3://backups', config, environment);

/** The client's result for this answer of a store, and its requests. */
async function asked(
  path: string,
  answer: { readonly status: number; readonly headers?: object; readonly body?: string },
  sent: StoreRequest = { method: 'GET', key: 'a b' },
) {
  const requests: { readonly url: string; readonly isSigned: boolean }[] = [];
  const store = createServer(({ method = '', url = '', headers }, response) => {
    const { host, authorization } = headers;
    const names = /SignedHeaders=([^,]+)/.exec(authorization ?? '')?.[1]?.split(';') ?? [];
    const signed = Object.fromEntries(names.map((name) => [name, headers[name]]));
    const request = { service: 's3', region: 'us-east-1', method, path: url, headers: signed };
    const { headers: own = {} } = aws4.sign({ ...request, host } as aws4.Request, {
      accessKeyId: 'id',
      secretAccessKey: 'secret',
    });
    requests.push({ url, isSigned: own['Authorization'] === authorization });
    response.writeHead(answer.status, { ...answer.headers }).end(answer.body);
  });
  store.listen(0, '127.0.0.1');
  await once(store, 'listening');
  const endpoint = `http://127.0.0.1:${(store.address() as AddressInfo).port}${path}`;
  using client = new S3Client(await settingsFor({ endpoint }));
  try {
    const told = await client.request('read it', sent, signal).then(
      () => 'ok',
      (error: Error) => error.message,
    );
    return { told, requests };
  } finally {
    store.closeAllConnections();
    store.close();
  }
}

it('an S3 store may be below a path, which is signed with the rest', async () => {
  for (const path of ['/storage/v1/s3', '/storage/v1/s3/'])
    expect(await asked(path, { status: 200 })).toEqual({
      told: 'ok',
      requests: [{ url: '/storage/v1/s3/backups/a%20b', isSigned: true }],
    });
  expect((await asked('', { status: 200 })).requests[0]?.url).toBe('/backups/a%20b');
});

it.each<StoreRequest>([
  {
    method: 'GET',
    query: { 'list-type': '2', prefix: "a b/ü+*'?", 'continuation-token': 'x/y==' },
  },
  { method: 'GET', key: 'a//ü+(b)*?', headers: { range: 'bytes=5-', 'if-match': '"tag"' } },
  { method: 'POST', key: 'a', query: { uploads: '' }, headers: { 'x-amz-meta-upload': 'mark' } },
  { method: 'PUT', key: 'a', query: { partNumber: '1' }, body: bodyOf(Buffer.from('part')) },
])('the aws4 library computes the same signature for $method $key $query', async (request) => {
  const { requests } = await asked('', { status: 200 }, request);
  expect(requests.map(({ isSigned }) => isSigned)).toEqual([true]);
});

it.each([
  [301, 'PermanentRedirect'],
  [400, 'AuthorizationHeaderMalformed'],
])('a store that answers %i %s to a wrong region names the right one', async (status, code) => {
  const body = (more: string) => `<Error><Code>${code}</Code>${more}</Error>`;
  const region = 'eu-central-1';
  for (const answer of [
    { status, headers: { 'x-amz-bucket-region': region }, body: body('') },
    { status, body: body(`<Region>${region}</Region>`) },
  ])
    expect((await asked('', answer)).told).toContain(`the region ${region}: set s3.region`);
});

it('regions in China have their own domain', async () => {
  const endpointIn = async (region: string) => (await settingsFor({ region })).endpoint;
  expect(await endpointIn('cn-north-1')).toBe('https://s3.cn-north-1.amazonaws.com.cn');
  expect(await endpointIn('eu-central-1')).toBe('https://s3.eu-central-1.amazonaws.com');
});

it.each(['https://a:b@store', 'ftp://store', 'https://store/?a=b'])(
  'an endpoint such as %s is refused',
  async (endpoint) => {
    await expect(settingsFor({ endpoint })).rejects.toThrow(
      'not of the form https://HOST:PORT/PATH',
    );
  },
);
