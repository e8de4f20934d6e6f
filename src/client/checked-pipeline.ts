import type { Client } from '@grpc/grpc-js';
import {
  deferred,
  errorMessage,
  requireRecentNode,
  rethrowUnless,
  type StrongroomError,
  VERSION_HEADER,
} from '../lib/index.ts';
import { decodeMessage, methods } from '../lib/wire/index.ts';
import { notSent, unreachable } from './failures.ts';
import { clientBounds } from './options.ts';
import { PipelinedCall, type PipelineSessionOptions } from './pipelined-call.ts';

interface Options
  extends Required<Pick<PipelineSessionOptions, 'target' | 'clock' | 'metadata' | 'onSilent'>> {
  readonly acceptsOldNodes: boolean;
}

/**
 * A client's pipeline, which can tell whether its node is too old. Such a node lacks protections that callers rely on.
 * Each pipeline is checked by itself, because a load balancer may lead the next one to another node.
 */
export class CheckedPipeline extends PipelinedCall {
  /** Whether `check` has passed, or is not needed. */
  isChecked: boolean;
  readonly #options: Options;
  /** The version in the node's headers, or the failure that ended the stream before they came. */
  readonly #announced: Promise<string | undefined | StrongroomError>;
  #checking: Promise<void> | undefined;

  constructor(channel: Client, options: Options) {
    const { promise, resolve } = deferred<string | undefined | StrongroomError>();
    super(channel, {
      ...options,
      onTaken: (headers) => resolve(headers.get(VERSION_HEADER)[0]?.toString()),
      onEnd: resolve,
    });
    this.isChecked = options.acceptsOldNodes;
    this.#options = options;
    this.#announced = promise;
  }

  /**
   * Concurrent callers share one check. After any failure, the caller's request was certainly not sent.
   * @throws StrongroomError `node.too-old`, or why the version is unknown.
   */
  check(): Promise<void> {
    if (this.isChecked) return Promise.resolve();
    this.#checking ??= this.#check().finally(() => {
      this.#checking = undefined;
    });
    return this.#checking;
  }

  async #check(): Promise<void> {
    const { target, clock, onSilent } = this.#options;
    const timer = clock.after(clientBounds.connectMs, () => {
      this.close(`${target} did not respond within ${clientBounds.connectMs} ms`);
      onSilent();
    });
    // A proxy may hold the headers back until the first response. The check itself reports a failure of the stream.
    const prompt = clock.after(clientBounds.headersMs, () => {
      this.#requestVersion().catch((error: unknown) =>
        rethrowUnless(error, ['client.unreachable']),
      );
    });
    const announced = await this.#announced;
    prompt.cancel();
    timer.cancel();
    if (typeof announced === 'object') throw notSent(announced);
    requireRecentNode(target, announced ?? (await this.#requestVersion()));
    this.isChecked = true;
  }

  /** Release 0.4.0 has no header with its version. Every release reports it in this status, without a token. */
  async #requestVersion(): Promise<string> {
    const { operation, response } = methods['seal.status'];
    const waitMs = clientBounds.connectMs;
    const call = { operation, token: '', namespace: '', deadlineMs: waitMs };
    try {
      return decodeMessage(response, await this.call(call, waitMs, undefined)).version;
    } catch (cause) {
      const why = `${this.#options.target} did not report its version: ${errorMessage(cause)}`;
      throw unreachable(why, { isSent: false, cause });
    }
  }
}
