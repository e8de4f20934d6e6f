import { constants, type ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { type Clock, type Random, StrongroomError, SystemRandom } from '../lib/index.ts';
import type { Logger, Metrics } from '../lib/telemetry/index.ts';
import { type AnyMethod, anyMethods } from '../lib/wire/index.ts';
import type { Vault } from '../vault/index.ts';
import { type ApiBounds, defaultApiBounds } from './calls/bounds.ts';
import { CallRunner, type ForwardTo } from './calls/call-runner.ts';
import type { CallScope } from './calls/call-scope.ts';
import type { SnapshotControls } from './calls/snapshot-controls.ts';
import type { ConnectionGate } from './connection-gate.ts';
import { pipelineHandler } from './grpc/client-pipeline.ts';
import { GrpcHandler, isGrpc, type StreamHandler } from './grpc/grpc-handler.ts';
import { HealthService, type HealthSource } from './grpc/health.ts';
import type { Pipeline } from './grpc/pipeline.ts';
import { reflectionMethods } from './grpc/reflection.ts';
import { endStreams } from './grpc/send-stream.ts';
import { restoreSnapshotHandler, saveSnapshotHandler } from './grpc/snapshots.ts';
import { watchHandler } from './grpc/watch.ts';
import { type HttpDeps, HttpDispatcher } from './http/dispatcher.ts';
import { monitorRoute } from './http/streams/monitor.ts';
import { snapshotRoutes } from './http/streams/snapshots.ts';
import { ClientAddresses, type TrustedProxies } from './port/client-addresses.ts';
import { ClientCertificates } from './port/client-certificates.ts';
import { ClientPort, type ClientPortOptions } from './port/client-port.ts';
import type { PortIdentity } from './port/port-identity.ts';
import { handleStream } from './port/response-stream.ts';

export interface ApiServerOptions {
  readonly vault: Vault;
  readonly snapshots: SnapshotControls;
  readonly forwardTo?: ForwardTo;
  readonly health: HealthSource;
  /** The node's public facts, for requests over HTTP. */
  readonly facts: HttpDeps['facts'];
  readonly revision?: HttpDeps['revision'];
  readonly catchUp?: HttpDeps['catchUp'];
  /** The TLS certificate of the port. Without one, the port serves plain text. */
  readonly identity: PortIdentity | undefined;
  readonly port?: PortSettings;
  /** Lets the node hand a new connection to a worker process (`ClientPortOptions.passOn`). */
  readonly passOn?: ClientPortOptions['passOn'];
  /** Called when a client that another process has handed over sends its first bytes. */
  readonly onGreeting?: ClientPortOptions['onGreeting'];
  /** Folder with the console's files; by default, where the build puts them. */
  readonly consoleFolder?: HttpDeps['consoleFolder'];
  readonly bounds?: Partial<ApiBounds>;
  readonly clock: Clock;
  readonly random?: Random;
  readonly log: Logger;
  readonly metrics: Metrics;
}

/** Settings for clients that connect through proxies or load balancers. */
export interface PortSettings
  extends Pick<ClientPortOptions, 'speaksTls12' | 'clientCa' | 'idleMs'> {
  /** The proxies that may report a client's address. Without any, the connection's address is the client's. */
  readonly proxies?: TrustedProxies;
}

export interface ApiServer {
  /**
   * Listens on an address. One server can listen on several.
   *
   * @param address such as "0.0.0.0:8200"; port 0 takes any.
   * @param gate decides who may stay connected.
   * @param isPlain whether clients speak plain text there, although the server has a certificate.
   * @returns the address that is listened on, with its port.
   * @throws StrongroomError `node.address-unavailable`; `node.stopping` after `stop`
   */
  listen(address: string, gate: ConnectionGate, isPlain?: boolean): Promise<string>;
  /**
   * Serves a connection that another process of this node has accepted.
   * @param isPlain whether the client speaks plain text, although the server has a certificate.
   */
  take(socket: Socket, isPlain: boolean): void;
  /** Stops listening on an address that `listen` returned. */
  leave(address: string, graceMs: number): Promise<void>;
  /** Stops the server: finishes running requests, refuses new ones, and closes what is left after `graceMs`. */
  stop(graceMs: number): Promise<void>;
  /** Makes this fraction of the clients reconnect, without losing a request. */
  shed(share: number): void;
  /** Closes all connections. Clients may connect again. */
  cut(): void;
}

/** Creates the server for clients, with gRPC and HTTP on one port. It accepts nothing until `listen` is called. */
export function createApiServer(options: ApiServerOptions): ApiServer {
  const bounds = { ...defaultApiBounds, ...options.bounds };
  const { vault, forwardTo, clock, log, metrics, random = new SystemRandom() } = options;
  const certificates = new ClientCertificates();
  const { proxies, ...settings } = options.port ?? {};
  const addresses = proxies === undefined ? {} : { addresses: new ClientAddresses(proxies) };
  const common = { bounds, clock, random, log, metrics };
  const runner = new CallRunner({ vault, forwardTo, certificates, ...addresses, ...common });
  const scopes = new Set<CallScope>();
  const pipelines = new Set<Pipeline>();
  const services = [...new Set([...anyMethods.values()].map(({ path }) => serviceOf(path)))];
  const health = new HealthService(options.health, services, runner);
  const grpc = new GrpcHandler(
    runner,
    new Map<string, StreamHandler>([
      ...health.methods,
      ...reflectionMethods([...services, 'grpc.health.v1.Health'], log),
      [pathOf('pipeline.open'), pipelineHandler(runner, pipelines)],
      [pathOf('watch.watch'), watchHandler(runner, scopes)],
      [pathOf('cluster.saveSnapshot'), saveSnapshotHandler(runner, options.snapshots, scopes)],
      [
        pathOf('cluster.restoreSnapshot'),
        restoreSnapshotHandler(runner, options.snapshots, scopes),
      ],
    ]),
  );
  const { facts, revision, catchUp, snapshots } = options;
  const http = new HttpDispatcher({
    runner,
    facts,
    revision,
    catchUp,
    isGrpcMethod: (path) => grpc.has(path),
    streamRoutes: [monitorRoute, ...snapshotRoutes(snapshots)],
    snapshots,
    streams: scopes,
    consoleFolder: options.consoleFolder,
  });
  const ports = new Map<string, ClientPort>();
  const portOptions: Omit<ClientPortOptions, 'identity'> = {
    certificates,
    ...addresses,
    ...settings,
    ...(options.passOn === undefined ? {} : { passOn: options.passOn }),
    ...(options.onGreeting === undefined ? {} : { onGreeting: options.onGreeting }),
    clock,
    connectionStreamsMax: bounds.connectionStreamsMax,
    requestMsMax: bounds.callMsMax,
    onStream(stream, headers, peer, rawHeaders) {
      const asGrpc = isGrpc(headers);
      const kind = asGrpc ? kinds.get(headers[':path'] ?? '') : undefined;
      if (!admit(runner, stream, kind, peer)) return;
      if (asGrpc) grpc.answer(stream, headers, peer);
      else void handleStream(stream, { headers, rawHeaders, peer }, http, bounds.messageBytesMax);
    },
    http,
    bodyBytesMax: bounds.messageBytesMax,
  };
  let isStopped = false;
  const portOf = (isPlain: boolean) =>
    new ClientPort({ identity: isPlain ? undefined : options.identity, ...portOptions });
  return {
    take(socket, isPlain) {
      const name = isPlain ? 'passed on, plain' : 'passed on';
      const port = ports.get(name) ?? portOf(isPlain);
      ports.set(name, port);
      port.take(socket);
    },
    async listen(address, gate, isPlain = false) {
      const port = portOf(isPlain);
      const bound = await port.listen(address, gate);
      if (isStopped) {
        await port.close(0);
        throw new StrongroomError('node.stopping', `Cannot listen on ${address}: the node stops`);
      }
      ports.set(bound, port);
      return bound;
    },
    async leave(address, graceMs) {
      const port = ports.get(address);
      ports.delete(address);
      await port?.close(graceMs);
    },
    async stop(graceMs) {
      isStopped = true;
      runner.stop();
      health.stop();
      endStreams(scopes);
      for (const pipeline of pipelines) pipeline.stop();
      await Promise.all([...ports.values()].map((port) => port.close(graceMs)));
    },
    shed(share) {
      for (const port of ports.values()) port.shed(share);
    },
    cut() {
      for (const port of ports.values()) port.cut();
    },
  };
}

/** The kind of each gRPC method, by path. */
const kinds: ReadonlyMap<string, AnyMethod['kind']> = new Map(
  [...anyMethods.values()].map(({ path, kind }) => [path, kind]),
);

/**
 * Counts a stream of any kind, and ends it if it stays unused.
 * @param kind of the gRPC method that it calls
 * @returns false when there are too many; a client may try again at once (RFC 9113 8.7).
 */
function admit(
  { limits, parts }: CallRunner,
  stream: ServerHttp2Stream,
  kind: AnyMethod['kind'] | undefined,
  peer: string,
): boolean {
  // Stream errors need no handling, because the stream closes after each of them.
  stream.on('error', () => {});
  const end = limits.begin(peer);
  if (end === undefined) {
    stream.close(constants.NGHTTP2_REFUSED_STREAM);
    return false;
  }
  stream.on('close', end);
  // Unary calls have one time limit for the whole call.
  if (kind === 'unary') return true;
  // Clients of these streams may pause for long between two messages.
  const isLasting = kind === 'client-stream' || kind === 'duplex';
  stream.setTimeout(parts.bounds.callMsMax, () => {
    const saysNothing = !stream.readableEnded && !isLasting;
    if (stream.writableLength > 0 || saysNothing) stream.close(constants.NGHTTP2_CANCEL);
  });
  return true;
}

/** Returns the gRPC service of a method's path, such as "strongroom.v1.KvService". */
function serviceOf(path: string): string {
  const [, service = ''] = path.split('/');
  return service;
}

function pathOf(operation: string): string {
  const method = anyMethods.get(operation);
  if (method === undefined) throw new Error(`The API has no operation ${operation}`);
  return method.path;
}
