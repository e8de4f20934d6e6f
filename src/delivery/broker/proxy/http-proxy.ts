import { createServer, type IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import {
  type BrokerAccess,
  parseHostPattern,
  precisionOf,
} from '../../../formats/broker-rules/index.ts';
import { invalidRequest, StrongroomError } from '../../../lib/index.ts';
import type { BrokerOptions, OtherHosts } from '../broker.ts';
import type { Certificates } from '../certificates.ts';
import { serveDatabase } from '../databases/serve-database.ts';
import type { Placeholders } from '../placeholders.ts';
import { HEADER_BYTES_MAX, IDLE_MS, KEEP_ALIVE_MS } from './limits.ts';
import type { OutsideServers } from './outside-servers.ts';
import { passOn } from './pass-on.ts';
import { ProgramConnection, ProgramCounts } from './program-connection.ts';
import { Refusal, refusalFor, refuse, refuseConnection } from './refusal.ts';
import {
  addressOf,
  authorityOf,
  hostHeaderOf,
  type Origin,
  originOf,
  type RequestAddress,
  valuesOf,
} from './request-address.ts';
import { serveRequest } from './serve-request.ts';
import { isWebSocket, passWebSocketOn, serveWebSocket } from './serve-websocket.ts';
import { databaseAt, hasService, isPathDeciding, serviceFor } from './service-for.ts';
import type { ServiceRequest } from './service-use.ts';
import { ESTABLISHED, openTunnel, passThrough } from './tunnels.ts';

/** The path at which remote programs download the CA certificate. No proxy request has such a target. */
const CA_PATH = '/ca.pem';
/** The path at which remote programs download the placeholders for their environment, as JSON. */
const VARIABLES_PATH = '/variables';
/** The path at which the user of a remote program follows its notices, a line each. */
const NOTICES_PATH = '/notices';
/** The header of CONNECT with the seconds for which requests in the tunnel wait for approvals. */
const APPROVAL_WAIT = 'x-strongroom-approval-wait';

/** The HTTP proxy of programs: decides for each request which service it belongs to. */
export class HttpProxy {
  readonly #options: BrokerOptions;
  readonly #passes: (origin: Origin) => boolean;
  readonly #certificates: Certificates;
  readonly #placeholders: Placeholders;
  readonly #servers: OutsideServers;
  readonly #counts = new ProgramCounts();
  readonly #connections = new WeakMap<Duplex, ProgramConnection>();
  readonly #http = createServer({
    maxHeaderSize: HEADER_BYTES_MAX,
    keepAliveTimeout: KEEP_ALIVE_MS,
    // The Host header is checked later with the target, so that the refusal can explain itself.
    requireHostHeader: false,
    // Uploads may take long. A silent connection is closed.
    requestTimeout: 0,
    // Some clients offer HTTP/2 in this way, and are content with HTTP/1.1.
    shouldUpgradeCallback: isWebSocket,
  });

  constructor(
    options: BrokerOptions,
    servers: OutsideServers,
    certificates: Certificates,
    placeholders: Placeholders,
  ) {
    this.#options = options;
    this.#passes = otherHostsFilter(options.otherHosts);
    this.#certificates = certificates;
    this.#placeholders = placeholders;
    this.#servers = servers;
    this.#http.setTimeout(IDLE_MS);
    this.#http.on('request', (request, response) => void this.#answer(request, response));
    this.#http.on('checkContinue', (request, response) => void this.#answer(request, response));
    this.#http.on('connect', (request, socket, head) => void this.#connect(request, socket, head));
    this.#http.on('upgrade', (request, socket, head) => void this.#upgrade(request, socket, head));
    this.#http.on('clientError', (error: NodeJS.ErrnoException, socket) =>
      refuseConnection(socket, unreadable(error)),
    );
  }

  /** Takes over the connection of a program. */
  take(socket: Socket): void {
    this.#serve(socket, new ProgramConnection(socket, this.#counts));
  }

  #serve(socket: Duplex, connection: ProgramConnection): void {
    this.#connections.set(socket, connection);
    this.#http.emit('connection', socket);
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    try {
      const connection = this.#connectionOf(request);
      const own = connection.tunnel === undefined ? request.url : undefined;
      if (own === CA_PATH) {
        response.setHeader('content-type', 'application/x-pem-file').end(this.#certificates.caCert);
        return;
      }
      const access = await this.#accessOf(request, connection);
      if (own === VARIABLES_PATH) {
        response.setHeader('content-type', 'application/json');
        response.end(JSON.stringify(await this.#placeholders.variablesFor(access)));
        return;
      }
      if (own === NOTICES_PATH) return sendNotices(access, response);
      await this.#counts.admit(access, response);
      const found = await this.#read(request, access);
      if (found.kind === 'service') await serveRequest(found, response);
      else await passOn(this.#servers, found.address, request, response);
    } catch (error) {
      this.#log(error, response);
      refuse(request, response, refusalFor(error));
    }
  }

  async #upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    // The HTTP server has removed its error listener, and an unhandled error would end the process.
    socket.on('error', () => {});
    if (head.length > 0) socket.unshift(head);
    const response = new ServerResponse(request);
    response.shouldKeepAlive = false;
    response.assignSocket(socket as Socket);
    response.once('finish', () => socket.end());
    try {
      if (!isWebSocket(request))
        throw new Refusal(400, 'The broker can only upgrade to WebSockets. Disable HTTP/2');
      const access = await this.#accessOf(request, this.#connectionOf(request));
      const found = await this.#read(request, access);
      if (found.kind === 'service') await serveWebSocket(found, response, socket);
      else await passWebSocketOn(this.#servers, found.address, response, socket);
    } catch (error) {
      this.#log(error, response);
      refuse(request, response, refusalFor(error));
    }
  }

  /** Identifies the target of a request. */
  async #read(
    request: IncomingMessage,
    access: BrokerAccess,
  ): Promise<
    | (ServiceRequest & { readonly kind: 'service' })
    | {
        readonly kind: 'other';
        readonly address: RequestAddress;
        readonly request: IncomingMessage;
      }
  > {
    const connection = this.#connectionOf(request);
    const { tunnel } = connection;
    if (tunnel?.refusal !== undefined) throw tunnel.refusal;
    const address = addressOf(request, tunnel?.origin);
    const { origin, rawPath } = address;
    const services = await access.services();
    const isAnyPath =
      address.path === undefined && rawPath !== '*' && !isPathDeciding(services, origin);
    const path = isAnyPath ? rawPath : address.path;
    if (path === undefined && hasService(services, origin))
      throw new Refusal(
        400,
        'This path is ambiguous, so the rules and paths of the service cannot be checked. Write it without "..", line breaks or double encoding',
      );
    const service = path === undefined ? undefined : serviceFor(services, { ...origin, path });
    if (service === undefined || path === undefined) {
      if (!this.#passes(origin)) throw blocked(access, origin);
      connection.closeWith(access);
      return { kind: 'other', address, request };
    }
    connection.closeWith(access, service.name);
    const { query } = address;
    return {
      kind: 'service',
      request,
      access,
      service,
      target: { ...origin, path },
      query,
      approvalWaitMs: tunnel?.approvalWaitMs,
      servers: this.#servers,
      placeholders: this.#placeholders,
    };
  }

  async #connect(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    // The HTTP server has removed its error listener, and an unhandled error would end the process.
    socket.on('error', () => {});
    try {
      const connection = this.#connectionOf(request);
      if (connection.tunnel !== undefined)
        throw new Refusal(400, 'There is already a tunnel on this connection');
      const access = await this.#accessOf(request, connection);
      const origin = originOf(request.url ?? '', true);
      const hosts = valuesOf(request, 'host').map((host) => originOf(host, true)?.host);
      if (origin === undefined || !/:\d+$/.test(request.url ?? ''))
        throw new Refusal(400, 'CONNECT needs HOST:PORT');
      if (hosts.length > 1 || hosts.some((host) => host !== origin.host))
        throw new Refusal(400, `The Host header must name ${origin.host}, like the request`);
      if (head.length > 0) socket.unshift(head);
      const services = await access.services();
      const database = databaseAt(services, origin);
      if (database !== undefined && !socket.destroyed) {
        socket.write(ESTABLISHED);
        const parts = { servers: this.#servers, log: this.#options.log };
        await serveDatabase(socket as Socket, access, database, parts);
        return;
      }
      if (!hasService(services, origin)) {
        if (!this.#passes(origin)) throw blocked(access, origin);
        connection.closeWith(access);
        await passThrough(this.#servers, origin, socket);
        return;
      }
      const tunnel = await openTunnel(socket, origin, this.#certificates, this.#options.log);
      const wait = String(request.headers[APPROVAL_WAIT]);
      const approvalWaitMs = /^\d+$/.test(wait) ? Number(wait) * 1_000 : undefined;
      this.#serve(
        tunnel.socket,
        new ProgramConnection(tunnel.socket, this.#counts, { ...tunnel, access, approvalWaitMs }),
      );
    } catch (error) {
      this.#log(error, socket);
      refuseConnection(socket, refusalFor(error));
    }
  }

  #connectionOf({ socket }: IncomingMessage): ProgramConnection {
    const connection = this.#connections.get(socket);
    if (connection === undefined) throw new Error('A request came on an unknown connection');
    return connection;
  }

  async #accessOf(request: IncomingMessage, connection: ProgramConnection): Promise<BrokerAccess> {
    if (connection.tunnel !== undefined) return connection.tunnel.access;
    const access = await this.#options.accessFor(request.headers['proxy-authorization']);
    if (access === undefined)
      throw new Refusal(
        407,
        'The broker does not accept this program: its token is missing or no longer valid, or it was stopped',
        // Some clients send their name and password only after this challenge.
        [['Proxy-Authenticate', 'Basic realm="strongroom"']],
      );
    connection.belongTo(access);
    return access;
  }

  #log(error: unknown, program: { readonly destroyed: boolean }): void {
    const { log } = this.#options;
    const isExpected = error instanceof Refusal || error instanceof StrongroomError;
    if (isExpected) log.debug({ reason: error.message }, 'A request was refused');
    else if (program.destroyed)
      log.debug({}, 'A program disconnected before the end of its request');
    else log.warn({ error }, "Cannot respond to a program's request");
  }
}

/** Reports a blocked host, and returns the refusal for it. */
function blocked(access: BrokerAccess, origin: Origin): Refusal {
  const pattern = `${origin.isSecure ? '' : 'http://'}${hostHeaderOf(origin)}`;
  access.blocked(pattern);
  return new Refusal(
    403,
    `No service has the host ${authorityOf(origin)}, and the broker blocks other hosts. Ask for a service with this host, or for --allow-host ${pattern}`,
  );
}

/** Streams the notices of a program. The stream ends after a while, so that the program's token is checked again. */
function sendNotices(access: BrokerAccess, response: ServerResponse): void {
  if (response.destroyed) return;
  // Notices are dropped while nobody reads them.
  const listener = access.onNotice(
    (text) => response.writableNeedDrain || response.write(`${text}\n`),
  );
  const timer = setTimeout(() => {
    listener[Symbol.dispose]();
    response.end();
  }, KEEP_ALIVE_MS);
  response.once('close', () => {
    listener[Symbol.dispose]();
    clearTimeout(timer);
  });
  response.writeHead(200, { 'content-type': 'text/plain; charset=utf-8' }).flushHeaders();
}

/** Returns the refusal for a request that Node could not parse. */
function unreadable({ code = '' }: NodeJS.ErrnoException): Refusal {
  if (code === 'HPE_PAUSED_H2_UPGRADE')
    return new Refusal(400, 'The broker only supports HTTP/1.1. Disable HTTP/2');
  if (code === 'HPE_HEADER_OVERFLOW')
    return new Refusal(431, `The headers are longer than ${HEADER_BYTES_MAX} bytes`);
  return new Refusal(400, `This is not a valid HTTP/1.1 request (${code})`);
}

/**
 * Returns a function that says whether programs may reach a host that belongs to no service.
 * @throws StrongroomError `request.invalid` for a pattern that can't be read.
 */
function otherHostsFilter(allowed: OtherHosts): (origin: Origin) => boolean {
  if (allowed === 'pass' || allowed === 'block') return () => allowed === 'pass';
  const patterns = allowed.map((text) => {
    const pattern = parseHostPattern(text);
    if (pattern !== undefined && pattern.pathPrefix === '/') return pattern;
    throw invalidRequest(
      `Cannot allow ${JSON.stringify(text)}: write a host, such as registry.npmjs.org or "*.example.com"`,
    );
  });
  return (origin) =>
    patterns.some((pattern) => precisionOf(pattern, { ...origin, path: '/' }) !== undefined);
}
