import type { ChannelCredentials } from '@grpc/grpc-js';
import type { NodeCall } from '../../../api/index.ts';
import {
  backoffMs,
  type Cancellation,
  type Clock,
  type OnBack,
  type ReachabilityProbes,
  StrongroomError,
} from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { NodeId, SelfIdentity } from '../../../raft/index.ts';
import type { ResponseNotes } from '../../../vault/index.ts';
import { PeerLink, type PeerLinkOptions } from './peer-link.ts';

export interface PeerLinksOptions {
  readonly self: SelfIdentity;
  /** Returns the TLS credentials. Called for each connection, because certificates are renewed while the node runs. */
  readonly credentials: (peer: NodeId) => ChannelCredentials;
  readonly keys?: PeerLinkOptions['keys'];
  readonly clock: Clock;
  readonly log: Logger;
  /** The "host:port" of a node's peer port; undefined if the node is not known. */
  readonly addressOf: (node: NodeId) => string | undefined;
  /** Reports when a node that did not answer does so again. */
  readonly probes?: Pick<ReachabilityProbes, 'silent'>;
  /** How long an attempt to connect may take. */
  readonly connectTimeoutMs?: number;
}

const CONNECT_TIMEOUT_MS = 3000;
/** Timeout of the background attempt to connect, for machines on which handshakes take longer than callers wait. */
const BACKGROUND_TIMEOUT_MS = 60_000;
const BACKOFF = { minMs: 50, maxMs: 2_000 };
/** Number of failed connections before a warning. A node that only restarts is back sooner. */
const FAILURES_USUAL = 10;

interface Peer {
  link: PeerLink | undefined;
  /** A second attempt to connect, without calls. It replaces `link` once the node has accepted it. */
  backgroundLink: PeerLink | undefined;
  linkedAtMs: number;
  failures: number;
  retryAtMs: number;
  lastError: StrongroomError | undefined;
  readonly onBack: OnBack;
}

/** The connections for requests to other nodes: one pipeline each, opened when it is needed, and again after a loss. */
export class PeerLinks implements AsyncDisposable {
  readonly #options: PeerLinksOptions;
  readonly #peers = new Map<NodeId, Peer>();
  readonly #stop = new AbortController();

  constructor(options: PeerLinksOptions) {
    this.#options = options;
  }

  /**
   * Sends a call to `node`.
   *
   * @returns the encoded response.
   * @throws StrongroomError `replication.unreachable`: certainly not executed. `replication.outcome-unknown`: the
   * connection was lost, so the call may have been executed. Also the error with which the other node answered, and the
   * reason of `signal`.
   */
  async send(
    node: NodeId,
    call: NodeCall,
    signal: Cancellation,
    notes?: ResponseNotes,
  ): Promise<Uint8Array> {
    signal.throwIfAborted();
    return await this.#linkTo(node).send(call, signal, notes);
  }

  /** Whether requests wait for a response of `node`. */
  awaits(node: NodeId): boolean {
    return this.#peers.get(node)?.link?.isAwaited === true;
  }

  /** Closes the connection to `node` before the network does, and fails the requests that wait for a response. */
  drop(node: NodeId): void {
    this.#peers.get(node)?.link?.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    for (const { link, backgroundLink } of this.#peers.values()) {
      link?.close();
      backgroundLink?.close();
    }
    this.#peers.clear();
  }

  #peer(node: NodeId): Peer {
    const known = this.#peers.get(node);
    if (known !== undefined) return known;
    const peer: Peer = {
      link: undefined,
      backgroundLink: undefined,
      linkedAtMs: 0,
      failures: 0,
      retryAtMs: Number.NEGATIVE_INFINITY,
      lastError: undefined,
      onBack: (knockedAtMs) => this.#back(peer, knockedAtMs),
    };
    this.#peers.set(node, peer);
    return peer;
  }

  #linkTo(node: NodeId): PeerLink {
    const peer = this.#peer(node);
    const { clock, probes } = this.#options;
    const credentials = this.#options.credentials(node);
    if (peer.backgroundLink?.accepted === true && peer.link?.accepted !== true) {
      peer.link?.close();
      peer.link = peer.backgroundLink;
      peer.backgroundLink = undefined;
      peer.failures = 0;
      peer.lastError = undefined;
    }
    if (peer.link !== undefined) {
      // The certificate was renewed. Old requests finish on the old connection, and new ones use a new one.
      if (credentials._equals(peer.link.credentials)) return peer.link;
      peer.link.closeWhenIdle();
      peer.link = undefined;
    }
    // While the node cannot be reached, callers get the error at once and may try another node.
    if (peer.lastError !== undefined && clock.monotonicMs() < peer.retryAtMs) throw peer.lastError;
    const address = this.#options.addressOf(node);
    if (address === undefined || this.#stop.signal.aborted) {
      throw new StrongroomError(
        'replication.unreachable',
        `Cannot forward a request to node ${node}: its address is not known here`,
        { details: { node } },
      );
    }
    const link = this.#begin(peer, node, address);
    peer.link = link;
    peer.linkedAtMs = clock.monotonicMs();
    clock.after(this.#options.connectTimeoutMs ?? CONNECT_TIMEOUT_MS, () => {
      if (link.accepted || peer.link !== link) return;
      probes?.silent(address, peer.onBack);
      link.close('the attempt timed out');
      this.#connectInBackground(peer, node, address);
    });
    return link;
  }

  #begin(peer: Peer, node: NodeId, address: string): PeerLink {
    const { clock, self, keys } = this.#options;
    const credentials = this.#options.credentials(node);
    const onClosed = (error: StrongroomError) => this.#closed(peer, link, error);
    const link = new PeerLink({ self, node, address, credentials, keys, clock, onClosed });
    return link;
  }

  #connectInBackground(peer: Peer, node: NodeId, address: string): void {
    if (peer.backgroundLink !== undefined || this.#stop.signal.aborted) return;
    const backgroundLink = this.#begin(peer, node, address);
    peer.backgroundLink = backgroundLink;
    this.#options.clock.after(BACKGROUND_TIMEOUT_MS, () => {
      if (peer.backgroundLink === backgroundLink) backgroundLink.close();
    });
  }

  /** Allows an immediate reconnect to a node that is back, and drops an attempt from before, which is lost. */
  #back(peer: Peer, knockedAtMs: number): void {
    const { link } = peer;
    if (link !== undefined && !link.accepted && peer.linkedAtMs < knockedAtMs) link.close();
    peer.failures = 0;
    peer.lastError = undefined;
  }

  #closed(peer: Peer, link: PeerLink, error: StrongroomError): void {
    if (peer.backgroundLink === link) peer.backgroundLink = undefined;
    if (peer.link !== link) return;
    peer.link = undefined;
    peer.failures = link.accepted ? 0 : peer.failures + 1;
    peer.lastError = error;
    const restMs = peer.failures === 0 ? 0 : backoffMs(BACKOFF, peer.failures);
    peer.retryAtMs = this.#options.clock.monotonicMs() + restMs;
    if (this.#stop.signal.aborted) return;
    const { log } = this.#options;
    const why = error.message;
    if (link.accepted) log.info({ why }, 'A peer connection ended');
    else if (peer.failures === FAILURES_USUAL) log.warn({ why }, 'Cannot connect to a peer');
    else if (peer.failures < FAILURES_USUAL) log.info({ why }, 'Cannot connect to a peer yet');
  }
}
