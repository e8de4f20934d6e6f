import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import type { NodeProcess } from '../../chaos/index.ts';
import type { TestCluster } from './cluster.ts';

/** Sends one request on a new connection, without retries. */
export async function sendOnce(
  cluster: TestCluster,
  node: NodeProcess,
  line: string,
  body?: object,
  headers: object = {},
) {
  const [method, path = ''] = line.split(' ');
  const options = {
    method,
    agent: false,
    ca: readFileSync(cluster.caFile),
    headers: { 'x-vault-token': cluster.rootToken, ...headers },
  };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(new URL(path, `https://${node.ready.apiAddress}/v1/`), options, resolve)
      .on('error', reject)
      .end(JSON.stringify(body));
  });
  return {
    status: response.statusCode ?? 0,
    headers: response.headers,
    json: JSON.parse((await text(response)) || '{}'),
  };
}
