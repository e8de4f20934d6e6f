import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import { request as secureRequest } from 'node:https';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { pipeline } from 'node:stream';
import { text } from 'node:stream/consumers';
import { trustedBundle } from '../../delivery/sandbox/index.ts';
import {
  StrongroomError,
  sleep,
  systemClock,
  whyNoResponse,
  withoutBrackets,
} from '../../lib/index.ts';
import { brokeredServers, databaseVariables } from './brokered-servers.ts';
import type { BrokeredServices, ProgramBroker } from './program-broker.ts';

export interface SharedBroker {
  readonly address: URL;
  /** The token by which the broker knows the program. The program itself doesn't get it. */
  readonly token: () => string;
}

const RESPONSE_MS = 30_000;
const UNKNOWN_PROGRAM = 407;
/** The broker ends a stream of notices before this time. */
const NOTICES_MS = 180_000;
const RECONNECT_MS = 5_000;
/** Connections that wait to be accepted. A Unix socket refuses further ones. */
const BACKLOG = 2_048;

/**
 * Connects a program to a broker that runs as a service.
 * @throws StrongroomError `client.unreachable`, `auth.permission-denied`
 */
export async function openSharedBroker(
  { sandbox, services, notify }: BrokeredServices,
  broker: SharedBroker,
): Promise<ProgramBroker> {
  const { variables, caCert } = await settingsFrom(broker);
  const sockets = new Set<Socket>();
  const isKnown = ({ headers }: IncomingMessage) =>
    sandbox.isFromProgram(headers['proxy-authorization']);
  const server = createServer((incoming, response) => {
    if (isKnown(incoming)) passOn(broker, incoming, response);
    else response.writeHead(UNKNOWN_PROGRAM).end();
  });
  server.on('connection', (socket) => {
    sockets.add(socket.once('close', () => sockets.delete(socket)));
  });
  server.on('connect', (incoming, program: Socket) => {
    if (isKnown(incoming)) openTunnel(broker, incoming, program);
    else program.end(`HTTP/1.1 ${UNKNOWN_PROGRAM} Unknown program\r\n\r\n`);
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen({ path: sandbox.proxySocket, backlog: BACKLOG }, resolve);
  });
  const following = new AbortController();
  await new Promise<void>((begun) => void followNotices(broker, notify, begun, following.signal));
  // With a shared broker, the program reaches databases through tunnels, too.
  const servers = brokeredServers(services);
  return {
    caCert,
    variables: { ...databaseVariables(servers), ...variables },
    servers: servers.map(({ host, port }) => ({ host, port })),
    async [Symbol.asyncDispose]() {
      following.abort();
      const closed = new Promise((resolve) => server.close(resolve));
      for (const socket of sockets) socket.destroy();
      await closed;
    },
  };
}

/**
 * Reads what a program needs to use the broker.
 * @throws StrongroomError `client.unreachable`, `auth.permission-denied`
 */
export async function settingsFrom(
  broker: SharedBroker,
): Promise<Pick<ProgramBroker, 'caCert' | 'variables'>> {
  const variables = JSON.parse(await read(broker, '/variables')) as Record<string, string>;
  return { variables, caCert: await read(broker, '/ca.pem') };
}

/**
 * Prints what the broker has to tell the program's user, until the signal. Never rejects.
 * @param begun is called when the broker has responded or failed.
 */
async function followNotices(
  broker: SharedBroker,
  notify: (text: string) => void,
  begun: () => void,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    const outgoing = requestBroker(broker, { method: 'GET', path: '/notices' }).end();
    const stop = () => outgoing.destroy();
    signal.addEventListener('abort', stop);
    const isComplete = await new Promise<boolean>((resolve) => {
      outgoing.setTimeout(RESPONSE_MS, stop).on('error', () => resolve(false));
      outgoing.once('response', (response) => {
        begun();
        outgoing.setTimeout(NOTICES_MS);
        const isAccepted = response.statusCode === 200;
        if (isAccepted) createInterface({ input: response }).on('line', notify).on('error', stop);
        response.resume().once('close', () => resolve(isAccepted && response.complete));
      });
    });
    signal.removeEventListener('abort', stop);
    begun();
    if (!isComplete) await sleep(systemClock, RECONNECT_MS, signal);
  }
}

/** Sends a request to the shared broker itself, or through it to a service. */
function requestBroker(
  { address, token }: SharedBroker,
  options: Pick<IncomingMessage, 'method'> & { readonly path: string; readonly headers?: object },
) {
  const isSecure = address.protocol === 'https:';
  const outgoing = (isSecure ? secureRequest : request)({
    host: withoutBrackets(address.hostname),
    port: address.port || (isSecure ? 443 : 80),
    method: options.method ?? 'GET',
    path: options.path,
    headers: { ...options.headers, 'proxy-authorization': `Bearer ${token()}` },
    agent: false,
    ...(isSecure ? { ca: trustedBundle('', process.env) } : {}),
  });
  return outgoing;
}

async function read(broker: SharedBroker, path: string): Promise<string> {
  const outgoing = requestBroker(broker, { method: 'GET', path }).end();
  outgoing.setTimeout(RESPONSE_MS, () => outgoing.destroy(new Error('no response')));
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    outgoing.once('response', resolve);
    outgoing.once('error', reject);
  }).catch((cause: unknown) => {
    throw new StrongroomError(
      'client.unreachable',
      `Cannot use the broker at ${broker.address.host}: ${whyNoResponse(cause)}`,
      { cause },
    );
  });
  const body = await text(response);
  if (response.statusCode === 200) return body;
  throw new StrongroomError(
    'auth.permission-denied',
    `Cannot use the broker at ${broker.address.host}: ${body.trim()}`,
  );
}

/** Forwards a program's plain HTTP request to the shared broker. */
function passOn(broker: SharedBroker, incoming: IncomingMessage, answer: ServerResponse): void {
  const { method, url: path = '/', headers } = incoming;
  const passed = requestBroker(broker, { method, path, headers });
  passed.once('response', (response) => {
    answer.writeHead(response.statusCode ?? 0, response.headers);
    pipeline(response, answer, () => {});
  });
  pipeline(incoming, passed, (error) => {
    if (error && !answer.headersSent) answer.writeHead(502).end(`${whyNoResponse(error)}\n`);
  });
}

function openTunnel(broker: SharedBroker, { url: path = '' }: IncomingMessage, program: Socket) {
  const outgoing = requestBroker(broker, { method: 'CONNECT', path, headers: { host: path } });
  program.on('error', () => outgoing.destroy());
  outgoing.once('error', () => program.end('HTTP/1.1 502 The broker is unreachable\r\n\r\n'));
  outgoing.once('connect', ({ statusCode, statusMessage }, tunnel, head) => {
    program.write(`HTTP/1.1 ${statusCode} ${statusMessage}\r\n\r\n`);
    if (head.length > 0) tunnel.unshift(head);
    pipeline(program, tunnel, () => {});
    pipeline(tunnel, program, () => {});
  });
  outgoing.end();
}
