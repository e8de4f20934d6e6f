import { type Client, connectivityState, Metadata } from '@grpc/grpc-js';
import { caOption } from '../lib/index.ts';
import { type Address, isPlaintext, parseAddress } from './address.ts';
import { channelReady, noConnection, openChannel, requireOpenPort } from './channel.ts';
import { CheckedPipeline } from './checked-pipeline.ts';
import { abortFailure, unreachable } from './failures.ts';
import { type ClientSettings, clientBounds } from './options.ts';

/** The header with the name that the program calls itself. */
export const CONSUMER_HEADER = 'x-strongroom-consumer';

/** One node as the client knows it. Its channel and pipeline are opened when first needed. */
export class Node {
  readonly target: string;
  region: string | undefined;
  /** Whether the node is a replica, which forwards every request that needs the leader. */
  isReplica = false;
  /** The monotonic time until which other nodes are tried before this one. */
  avoidUntilMs = 0;
  /** Whether the node is avoided only because it knows no leader. It answers, and may become the leader soon. */
  lacksLeader = false;
  /** A revision that the node is known to have applied. */
  revision = 0;
  /** Whether the node was discovered, but never reached. Behind a load balancer, its address may lead nowhere. */
  isUnproven = false;
  #firstProbe: Promise<unknown> | undefined;
  #probeAtMs = 0;
  readonly #address: Address;
  readonly #settings: ClientSettings;
  #channel: Client | undefined;
  #channelCa = '';
  #cli: CheckedPipeline | undefined;
  #connecting: Promise<Client> | undefined;
  #opening: Promise<CheckedPipeline> | undefined;
  readonly #closing = new AbortController();

  /** @throws StrongroomError `request.invalid` */
  constructor(address: string, settings: ClientSettings) {
    this.#address = parseAddress(address);
    this.target = this.#address.target;
    this.#settings = settings;
  }

  reached(revision: number): void {
    if (revision > this.revision) this.revision = revision;
  }

  /** Connects in the background. @returns the first such attempt, because only that one is worth waiting for. */
  probe(): Promise<unknown> {
    const nowMs = this.#settings.clock.monotonicMs();
    if (this.#firstProbe !== undefined && nowMs < this.#probeAtMs) return this.#firstProbe;
    this.#probeAtMs = nowMs + clientBounds.probeMs;
    const attempt = this.channel();
    attempt.catch(() => {});
    this.#firstProbe ??= attempt;
    return this.#firstProbe;
  }

  /** Whether calls wait for this node. */
  get isBusy(): boolean {
    return this.#opening !== undefined || this.#cli?.isBusy === true;
  }

  /**
   * Returns the channel, for calls that do not use the pipeline.
   * @throws StrongroomError `client.unreachable`, or the failure for an aborted `signal`.
   */
  channel(signal?: AbortSignal): Promise<Client> {
    this.#connecting ??= this.#connect().finally(() => {
      this.#connecting = undefined;
    });
    return this.#within(this.#connecting, clientBounds.connectMs, signal);
  }

  /**
   * Returns the node's pipeline, and connects if necessary.
   * @param waitMs timeout of this caller. The caller that began to connect may have had a longer one.
   * @throws StrongroomError `client.unreachable` if nothing was sent, or the failure for an aborted `signal`.
   */
  cli(waitMs: number, signal?: AbortSignal): Promise<CheckedPipeline> {
    if (this.#cli !== undefined && !this.#cli.ended) return Promise.resolve(this.#cli);
    this.#opening ??= this.#open().finally(() => {
      this.#opening = undefined;
    });
    return this.#within(this.#opening, waitMs, signal);
  }

  /** Waits for `CheckedPipeline.check`, within the caller's timeout. */
  requireRecent(pipeline: CheckedPipeline, waitMs: number, signal?: AbortSignal): Promise<void> {
    return this.#within(pipeline.check(), waitMs, signal);
  }

  get #closed(): boolean {
    return this.#closing.signal.aborted;
  }

  close(): void {
    this.#closing.abort();
    this.#cli?.close();
    this.#channel?.close();
  }

  async #open(): Promise<CheckedPipeline> {
    const channel = await this.channel();
    if (this.#closed) throw closed();
    const { clock, consumer, acceptsOldNodes } = this.#settings;
    const onSilent = () => this.#leave(channel);
    const metadata = new Metadata();
    if (consumer !== undefined) metadata.set(CONSUMER_HEADER, consumer);
    this.#cli = new CheckedPipeline(channel, {
      target: this.target,
      clock,
      metadata,
      onSilent,
      acceptsOldNodes,
    });
    return this.#cli;
  }

  async #connect(): Promise<Client> {
    if (this.isUnproven && !this.#closed)
      await requireOpenPort(this.#address, this.#settings, this.#closing.signal);
    if (this.#closed) throw closed();
    // gRPC reconnects with the CAs that a channel was opened with. Calls in progress outlive their channel.
    const { ca } = caOption(this.#settings.ca);
    if (this.#channel !== undefined && String(ca) !== this.#channelCa) this.#leave(this.#channel);
    this.#channelCa = String(ca);
    this.#channel ??= openChannel(this.#address, { ...this.#settings, ca });
    const channel = this.#channel;
    try {
      const isPlain = isPlaintext(this.#address, this.#settings);
      await channelReady(channel, { target: this.target, isPlain }, clientBounds.connectMs);
      this.isUnproven = false;
      return channel;
    } catch (error) {
      // A channel that is still connecting is dropped, because gRPC never gives up on a frozen node or a cut network.
      if (this.isUnproven || isConnecting(channel)) this.#leave(channel);
      throw error;
    }
  }

  /** Closes the channel, so that the next call makes a new connection. */
  #leave(channel: Client): void {
    channel.close();
    if (this.#channel === channel) this.#channel = undefined;
  }

  #within<T>(work: Promise<T>, waitMs: number, signal: AbortSignal | undefined): Promise<T> {
    if (waitMs >= clientBounds.connectMs && signal === undefined) return work;
    return new Promise((resolve, reject) => {
      const late = () => reject(noConnection(this.target, waitMs));
      const timer = this.#settings.clock.after(waitMs, late);
      const aborted = () => signal !== undefined && reject(abortFailure(signal));
      signal?.addEventListener('abort', aborted, { once: true });
      work.then(resolve, reject).finally(() => {
        timer.cancel();
        signal?.removeEventListener('abort', aborted);
      });
    });
  }
}

function isConnecting(channel: Client): boolean {
  const state = channel.getChannel().getConnectivityState(false);
  return state === connectivityState.CONNECTING || state === connectivityState.IDLE;
}

function closed() {
  return unreachable('the client was closed', { isSent: false });
}
