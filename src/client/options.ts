import {
  CaFile,
  type Clock,
  type Consistency,
  type OnNotice,
  parseConsistency,
  type Random,
  refuseEmptyCa,
  reportNotice,
  type StrongroomError,
  SystemRandom,
  type TrustedCa,
  waitingClock,
} from '../lib/index.ts';
import type { DeclaredOperation } from '../lib/wire/index.ts';
import type { ClientLogin } from './own-identity/index.ts';

export interface ClientOptions {
  /**
   * One or more nodes as `host:port`, optionally with `https://` or `http://` before it. The client learns the other
   * nodes from the cluster.
   */
  readonly addresses: readonly string[];
  /** The cluster's CA certificate as PEM. Default: the system's trusted authorities. */
  readonly ca?: string | undefined;
  /** A file with the CA, which is read again for each new connection. `ca` then only stands for its first content. */
  readonly caFile?: string | undefined;
  /**
   * The server name (SNI) to request, if it differs from the address. The certificate must still be valid for the
   * address.
   */
  readonly serverName?: string | undefined;
  /** Connects in plain text. For development only. `http://` in an address has the same effect. */
  readonly insecurePlaintext?: boolean | undefined;
  readonly token?: string | undefined;
  /** Logs in with the program's own identity in place of a token, and again when that is needed. */
  readonly login?: ClientLogin | undefined;
  readonly namespace?: string | undefined;
  /**
   * The name of this program, such as "billing". It shows people who has which version of a secret, and grants no
   * rights.
   */
  readonly consumer?: string | undefined;
  /** How fresh reads must be, also as a text such as "bounded:5000". Default: the operator's setting. */
  readonly consistency?: Consistency | string | undefined;
  /** Called for each response that comes from a node in an outage, or has a warning. It must not throw. */
  readonly onNotice?: OnNotice | undefined;
  /** Whether the first call also requests the list of nodes, before any has failed. Default: true. */
  readonly discoversEarly?: boolean | undefined;
  /** Calls go to a node of this region, if there is one. Default: that of the first address, if it is a replica's. */
  readonly region?: string | undefined;
  /** Returns the `traceparent` of the program's current work, if any. It is called for each call that sets none. */
  readonly traceparent?: (() => string | undefined) | undefined;
  /** Timeout of calls that set none. */
  readonly timeoutMs?: number | undefined;
  /** Called after each failure that is retried, with the time since the call began. */
  readonly onWaiting?: ((because: StrongroomError, elapsedMs: number) => void) | undefined;
  /**
   * Whether to use the proxy in the environment variable `grpc_proxy`, except for hosts in `no_proxy`. Default: true.
   */
  readonly proxy?: boolean | undefined;
  /** Operations of plug-ins, as they declare them. The client's protocol files do not include them. */
  readonly operations?: readonly DeclaredOperation[] | undefined;
  readonly clock?: Clock | undefined;
  readonly random?: Random | undefined;
}

/** Without `addresses`, the variables of the command line, such as `STRONGROOM_ADDR`, fill in what is not set here. */
export interface ConnectOptions extends Omit<ClientOptions, 'addresses'> {
  readonly addresses?: ClientOptions['addresses'] | undefined;
}

export interface CallOptions {
  readonly token?: string | undefined;
  readonly namespace?: string | undefined;
  readonly consistency?: Consistency | undefined;
  /** Whether a read that may be stale goes to any node at once, before the client has found the nearest one. */
  readonly isPressing?: boolean | undefined;
  /** Timeout for all attempts together. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** The id that makes a retried write apply only once, with 16 to 64 bytes. Default: a random id for each call. */
  readonly requestId?: Uint8Array | undefined;
  readonly correlationId?: string | undefined;
  /** The trace that the call belongs to, as a `traceparent` of W3C Trace Context. */
  readonly traceparent?: string | undefined;
  /** Calls only the node at this address: `host:port`. */
  readonly address?: string | undefined;
  /** The maximum number of attempts. Use 1 to find out whether a node answers now. */
  readonly attemptsMax?: number | undefined;
}

/** `ClientOptions` with the defaults filled in. */
export interface ClientSettings {
  readonly ca: TrustedCa | undefined;
  readonly serverName: string | undefined;
  readonly insecurePlaintext: boolean;
  /** Returns the token for calls that set none. */
  readonly token: () => string | undefined;
  readonly namespace: string | undefined;
  readonly consumer: string | undefined;
  readonly region: string | undefined;
  readonly consistency: Consistency | undefined;
  readonly onAnswer: OnNotice | undefined;
  readonly discoversEarly: boolean;
  readonly traceparent: () => string | undefined;
  readonly timeoutMs: number;
  readonly onWaiting: (because: StrongroomError, elapsedMs: number) => void;
  readonly proxy: boolean;
  /** Turns off the refusal of nodes before the previous release. It is no public option, because only tests of upgrades need it. */
  readonly acceptsOldNodes: boolean;
  readonly clock: Clock;
  readonly random: Random;
}

const TIMEOUT_MS = 30_000;

/**
 * Fills in the defaults of a client's options.
 * @param token returns the token of the client's own login, if it has one.
 */
export function settingsFrom(
  options: ClientOptions,
  token: () => string | undefined = () => options.token,
): ClientSettings {
  const { ca, caFile, consistency, onNotice } = options;
  if (caFile === undefined && options.insecurePlaintext !== true) refuseEmptyCa(ca);
  return {
    ca: caFile === undefined ? ca : new CaFile(caFile, ca ? [ca] : undefined),
    serverName: options.serverName,
    insecurePlaintext: options.insecurePlaintext ?? false,
    token,
    namespace: options.namespace,
    consumer: options.consumer || undefined,
    region: options.region,
    consistency: typeof consistency === 'string' ? parseConsistency(consistency) : consistency,
    onAnswer: onNotice && ((answer) => reportNotice(onNotice, answer)),
    discoversEarly: options.discoversEarly ?? true,
    traceparent: options.traceparent ?? (() => undefined),
    timeoutMs: options.timeoutMs ?? TIMEOUT_MS,
    onWaiting: options.onWaiting ?? (() => {}),
    // The proxies for browsing (`https_proxy`) rarely lead to a vault in the internal network, so they are ignored.
    proxy: (options.proxy ?? true) && (process.env['grpc_proxy'] ?? '') !== '',
    acceptsOldNodes: 'acceptsOldNodes' in options && options.acceptsOldNodes === true,
    clock: options.clock ?? waitingClock,
    random: options.random ?? new SystemRandom(),
  };
}

/** Limits on what the client stores and sends. */
export const clientBounds = {
  nodesMax: 1_000,
  /** Maximum number of running calls to one node, within the server's limit for one pipeline. */
  inFlightMax: 1_000,
  /** Maximum number of queued calls. */
  waitingMax: 100_000,
  frameCallsMax: 512,
  frameBytes: 256 * 1024,
  /** Largest message that is sent. It is the default limit of a node. */
  requestBytesMax: 2 * 1024 * 1024,
  /** Largest message that is received. */
  messageBytesMax: 4 * 1024 * 1024,
  attemptsMax: 1_000,
  /** Longest silence of one node before another is tried. */
  attemptMs: 5_000,
  /** The same for requests that wait for other nodes. A promotion does so for up to 20 seconds. */
  longAttemptMs: 25_000,
  /**
   * How long after its first attempt a write may be retried. Nodes remember a write for a minute, and an attempt may be
   * on its way for some seconds.
   */
  repeatMs: 45_000,
  /** A node that stays silent for this long after a call was cancelled counts as gone. */
  silenceMs: 3_000,
  connectMs: 3_000,
  /** How long other nodes have to respond, after one has reported an outage. */
  probeMs: 1_500,
  /** How long a write waits for the headers of a new pipeline before the client requests the node's status. */
  headersMs: 1_000,
  backoff: { minMs: 20, maxMs: 500 },
  /** How long a node that failed is tried last. */
  avoidMs: 5_000,
  /** Shortest time between two searches for the leader. */
  seekMs: 500,
} as const;
