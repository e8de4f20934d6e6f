import type { Clock, Random } from '../../lib/index.ts';
import {
  COMMIT_STEP,
  type Logger,
  type Metrics,
  type PromMetrics,
  SpanExporter,
  Tracer,
} from '../../lib/telemetry/index.ts';
import { sendByPost } from '../../plugins/audit-sinks/index.ts';
import type { RunningVault, VaultBackend, VaultRequest } from '../../vault/index.ts';
import { addressOf } from '../audit/audit-targets.ts';
import type { NodeConfig } from '../config/index.ts';
import { type NotifyNode, TraceNotifier } from './trace-notifier.ts';

const PROTOBUF = 'application/x-protobuf';

/**
 * Wraps the parts of a node, so that they need not know of traces. If tracing is off, this does not exist and costs
 * nothing.
 */
export class Tracing implements Disposable {
  /** The id of this node, once it has one. */
  node = 0;
  readonly #tracer: Tracer;
  readonly #exporter: SpanExporter;
  readonly #notifier: TraceNotifier;

  private constructor(tracer: Tracer, exporter: SpanExporter, stored: TraceNotifier) {
    this.#tracer = tracer;
    this.#exporter = exporter;
    this.#notifier = stored;
  }

  static async start(
    config: NonNullable<NodeConfig['tracing']>,
    deps: {
      readonly clock: Clock;
      readonly random: Random;
      readonly log: Logger;
      readonly metrics: Metrics;
      readonly version: string;
    },
  ): Promise<Tracing> {
    const { version, ...others } = deps;
    const address = await addressOf(config);
    const source = () => ({ version, node: tracing.node });
    const send = (body: Uint8Array) => sendByPost(address, PROTOBUF, body);
    const exporter = new SpanExporter({ ...others, send, source });
    const { share, slowMs } = config;
    const exportTrace = exporter.add.bind(exporter);
    const stored = new TraceNotifier(others.clock);
    const notifyNodes = stored.add.bind(stored);
    const tracer = new Tracer({ ...others, share, slowMs, keep: exportTrace, notifyNodes });
    const tracing: Tracing = new Tracing(tracer, exporter, stored);
    return tracing;
  }

  [Symbol.dispose](): void {
    this.#notifier[Symbol.dispose]();
    this.#exporter[Symbol.dispose]();
  }

  /** Records in the trace that the current request goes to another node. */
  forwardsTo(node: number): void {
    this.#tracer.noteForwarded(node);
  }

  /** Sets how other nodes are asked to store their parts of a trace. */
  setNotifier(notify: NotifyNode): void {
    this.#notifier.notify = notify;
  }

  /** Stores this node's parts of traces, at the request of another node. */
  storeParts(traceIds: readonly string[]): void {
    this.#tracer.keepParts(traceIds);
  }

  /** Adds the trace to log lines about a request. */
  log(inner: Logger): Logger {
    const write =
      (level: 'debug' | 'info' | 'warn' | 'error'): Logger['info'] =>
      (fields, message) => {
        const traceId = this.#tracer.idOf(fields['error']);
        inner[level](traceId === undefined ? fields : { ...fields, traceId }, message);
      };
    return {
      debug: write('debug'),
      info: write('info'),
      warn: write('warn'),
      error: write('error'),
      child: (fields) => this.log(inner.child(fields)),
    };
  }

  /** Wraps the metrics, so that the measured times of HSMs and the Raft log become steps of a trace. */
  metrics(inner: PromMetrics): PromMetrics {
    return {
      ...inner,
      histogram: (options) => {
        const histogram = inner.histogram(options);
        const note = this.#noteOf(options.name);
        if (note === undefined) return histogram;
        return {
          observe(value, labels) {
            histogram.observe(value, labels);
            note(value * 1000, labels ?? {});
          },
        };
      },
    };
  }

  #noteOf(name: string) {
    if (name === 'strongroom_raft_fsync_seconds') return (ms: number) => this.#tracer.synced(ms);
    if (name !== 'strongroom_hsm_call_seconds') return undefined;
    return (ms: number, { method = '', outcome = '' }: Readonly<Record<string, string>>) =>
      this.#tracer.ended(`hsm.${method}`, ms, outcome === 'ok' ? undefined : outcome);
  }

  backend<Backend extends VaultBackend>(inner: Backend): Backend {
    const tracer = this.#tracer;
    const handOn = (request: VaultRequest, send: VaultBackend['forward']) =>
      tracer.handOn('forward', (traceparent) => send({ ...request, traceparent }));
    const forwardTo = inner.forwardTo?.bind(inner);
    return {
      ...inner,
      commit: (...of) => tracer.follow(COMMIT_STEP, () => inner.commit(...of)),
      freshen: (...of) => tracer.follow('raft.read', () => inner.freshen(...of)),
      forward: (request) => handOn(request, (vaultRequest) => inner.forward(vaultRequest)),
      ...(forwardTo && {
        forwardTo: (node, request) =>
          handOn(request, (vaultRequest) => forwardTo(node, vaultRequest)),
      }),
    };
  }

  readonly audit = (write: () => Promise<void>) => this.#tracer.follow('audit.write', write);

  /** Wraps the vault. An unauthenticated client decides neither which traces are stored nor which id is logged. */
  vault(inner: RunningVault): RunningVault {
    const { operations } = inner;
    const handle: RunningVault['handle'] = (request) => {
      const { operation, traceparent, isTracedByNode, token } = request;
      const name = operations.has(operation) ? operation : 'unknown operation';
      const isBelieved =
        traceparent !== undefined &&
        (isTracedByNode === true || (token !== undefined && inner.knows(token)));
      const work = (traceId: string) => {
        // Set directly, because a copy of the request would cost as much as everything else here.
        (request as { traceId?: string }).traceId = traceId;
        return inner.handle(request);
      };
      const parent = isBelieved ? traceparent : undefined;
      return this.#tracer.run(name, parent, work, isTracedByNode);
    };
    return { ...inner, handle };
  }
}
