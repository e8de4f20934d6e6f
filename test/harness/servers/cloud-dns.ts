import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { isDeepStrictEqual } from 'node:util';
import { ModelCheck } from '../provider-models/model-check.ts';

type Answer = readonly [status: number, body?: object];
/** The texts of the TXT records of example.com, by their full names. */
type Records = Map<string, readonly string[]>;

interface GoogleSet {
  readonly name: string;
  readonly rrdatas: readonly string[];
}

const GOOGLE_ZONE = '/dns/v1/projects/shop/managedZones/example';
const AZURE_ZONE =
  '/subscriptions/shop/resourceGroups/dns/providers/Microsoft.Network/dnsZones/example.com/TXT/';

/**
 * The zone example.com in Google Cloud DNS and in Azure DNS, after their references:
 * - `resourceRecordSets.list`, `changes.create` and `changes.get` in Google's discovery document, against which it is checked
 * - https://learn.microsoft.com/en-us/rest/api/dns/record-sets/create-or-update, with its conditions on etags
 *
 * It accepts the access tokens of `startGoogleIam` and `startMicrosoftGraph`.
 * @param authority gets the requests for Azure's tokens.
 */
export async function startCloudDns(authority = '') {
  const records: Records = new Map();
  const model = new ModelCheck('google:dns.v1');
  const answer = async (request: IncomingMessage): Promise<Answer> => {
    const url = new URL(request.url ?? '/', 'http://dns');
    const body = await text(request);
    if (url.pathname.endsWith('/oauth2/v2.0/token')) {
      const response = await fetch(authority + url.pathname, { method: 'POST', body });
      return [response.status, (await response.json()) as object];
    }
    if (request.headers.authorization?.startsWith('Bearer of-') !== true) return [401, {}];
    if (request.method !== 'GET') dns.beforeChange();
    if (!url.pathname.startsWith('/dns/')) return azure(records, request, url, body);
    const found =
      url.pathname === `${GOOGLE_ZONE}/changes/1` ? dns.change : google(records, url, body);
    model.check(request, body, { status: found[0], body: found[1] });
    return found;
  };
  const server = createServer((request, response) => {
    void answer(request).then(([status, body]) => {
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const dns = {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    records,
    /** Google's response about the progress of a change. */
    change: [200, { id: '1', status: 'done' }] as Answer,
    /** Lets another client come between a read and its change. */
    beforeChange: () => {},
    async [Symbol.asyncDispose]() {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
      model.verify();
    },
  };
  return dns;
}

function google(records: Records, { pathname, searchParams }: URL, body: string): Answer {
  const quoted = (name: string) => records.get(name.slice(0, -1))?.map((one) => `"${one}"`);
  if (pathname === `${GOOGLE_ZONE}/rrsets`) {
    const name = searchParams.get('name') ?? '';
    const rrdatas = quoted(name);
    return [
      200,
      { rrsets: rrdatas === undefined ? [] : [{ name, type: 'TXT', ttl: 30, rrdatas }] },
    ];
  }
  if (pathname !== `${GOOGLE_ZONE}/changes`) return [404, { error: { code: 404 } }];
  const { additions, deletions }: Record<'additions' | 'deletions', GoogleSet[]> = JSON.parse(body);
  if (!deletions.every(({ name, rrdatas }) => isDeepStrictEqual(quoted(name), rrdatas)))
    return [412, { error: { code: 412 } }];
  if (deletions.length === 0 && additions.some(({ name }) => quoted(name) !== undefined))
    return [409, { error: { code: 409 } }];
  for (const { name } of deletions) records.delete(name.slice(0, -1));
  for (const { name, rrdatas } of additions)
    records.set(
      name.slice(0, -1),
      rrdatas.map((one) => one.slice(1, -1)),
    );
  return [200, { id: '1', status: 'pending' }];
}

function azure(
  records: Records,
  { method, headers }: IncomingMessage,
  url: URL,
  body: string,
): Answer {
  if (url.searchParams.get('api-version') !== '2018-05-01') return [400, {}];
  if (!url.pathname.startsWith(AZURE_ZONE))
    return [404, { error: { code: 'ResourceGroupNotFound' } }];
  const name = `${url.pathname.slice(AZURE_ZONE.length)}.example.com`;
  const texts = records.get(name);
  const etag = texts?.join('-');
  if (method === 'GET') {
    if (texts === undefined) return [404, { code: 'NotFound' }];
    return [
      200,
      { etag, properties: { TTL: 30, TXTRecords: texts.map((one) => ({ value: [one] })) } },
    ];
  }
  const isStale = (headers['if-match'] ?? etag) !== etag;
  if (isStale || (headers['if-none-match'] === '*' && texts !== undefined))
    return [412, { code: 'PreconditionFailed' }];
  if (method === 'DELETE') return [records.delete(name) ? 200 : 204];
  const sent: { value: string[] }[] = JSON.parse(body).properties.TXTRecords;
  records.set(
    name,
    sent.map(({ value }) => value.join('')),
  );
  return [texts === undefined ? 201 : 200, {}];
}
