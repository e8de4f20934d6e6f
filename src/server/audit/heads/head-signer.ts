import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { type Clock, hasCode, hex, SecretBytes, StrongroomError } from '../../../lib/index.ts';
import { BackgroundJob } from '../../../lib/jobs/index.ts';
import type { Counter, Logger, Metrics } from '../../../lib/telemetry/index.ts';
import { type AuditHead, type SignedHead, signHead } from '../../../plugins/audit-sinks/index.ts';
import type { AuditSink } from '../../../vault/index.ts';
import type { CommittedHead } from '../../cluster/peers/peer-request.ts';
import { auditSeedFile } from '../../machine/data-directory/audit-seed-file.ts';
import { writeWithSpare } from '../../machine/data-directory/spare-files.ts';

const INTERVAL_MS = 10_000;
const LAST_MS = 1_000;
/** A lost end counts in this many intervals, because Prometheus sees no increase before its first scrape. */
const ALERT_INTERVALS = 30;

/**
 * Signs the heads of this node's audit chains and has them committed, at intervals and at shutdown. Records up to a
 * committed head cannot be changed or cut off unnoticed, even by root on this node.
 */
export class HeadSigner implements AsyncDisposable {
  readonly #sinks: readonly AuditSink[];
  readonly #identity: { readonly clusterId: string; readonly node: number };
  readonly #seed: SecretBytes;
  readonly #commit: (head: CommittedHead) => Promise<void>;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #refused: Counter;
  readonly #committed = new Map<string, number>();
  readonly #job: BackgroundJob;
  #intervals = 0;

  constructor(options: {
    readonly sinks: readonly AuditSink[];
    readonly identity: { readonly clusterId: string; readonly node: number };
    readonly seed: SecretBytes;
    readonly commit: (head: CommittedHead) => Promise<void>;
    readonly clock: Clock;
    readonly log: Logger;
    readonly metrics: Metrics;
  }) {
    this.#sinks = options.sinks;
    this.#identity = options.identity;
    this.#seed = options.seed;
    this.#commit = options.commit;
    this.#clock = options.clock;
    this.#log = options.log;
    this.#refused = options.metrics.counter({
      name: 'strongroom_audit_heads_refused_total',
      help: "Heads of this node's audit chains that the leader refused, or that follow a lost end",
    });
    this.#job = new BackgroundJob(options, {
      name: 'audit-heads',
      everyMs: INTERVAL_MS,
      first: 'again',
      run: () => this.commitNow(),
    });
  }

  async commitNow(): Promise<void> {
    // Such a sink continues after the committed head, so the leader has nothing to refuse.
    if (this.#intervals++ < ALERT_INTERVALS && this.#sinks.some((sink) => sink.hasLostEnd === true))
      this.#refused.add();
    for (const sink of this.#sinks) {
      const { sequence, hash } = sink.head();
      if (sequence === 0 || this.#committed.get(sink.name) === sequence) continue;
      const head: AuditHead = {
        ...this.#identity,
        sink: sink.name,
        sequence,
        hash: hex(hash),
        committedAtMs: this.#clock.wallMs(),
      };
      try {
        await this.#commit(committed(signHead(this.#seed, head)));
        this.#committed.set(sink.name, sequence);
      } catch (error) {
        if (hasCode(error, 'audit.head-refused')) {
          this.#refused.add();
          this.#log.error(
            { sink: sink.name, sequence, code: error.code, error: error.message },
            'The cluster refuses the head of the audit chain',
          );
          continue;
        }
        // Without a leader nothing can be committed; the next interval tries a later head.
        this.#log.debug(
          { sink: sink.name, error: String(error) },
          'Could not commit an audit head',
        );
      }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const limit = new Promise<void>((resolve) => this.#clock.after(LAST_MS, resolve));
    const ended = this.#job[Symbol.asyncDispose]();
    await Promise.race([Promise.all([ended, this.commitNow()]), limit]);
    this.#seed[Symbol.dispose]();
  }
}

/**
 * Reads this node's signing seed, or creates it at the first start.
 * @throws StrongroomError `cluster.identity-invalid` if the file exists and cannot be read.
 */
export async function auditSeed(dataDir: string): Promise<SecretBytes> {
  const path = auditSeedFile(dataDir);
  const found = await readFile(path, 'utf8').catch((cause: NodeJS.ErrnoException) => {
    if (cause.code === 'ENOENT') return undefined;
    // With a new seed, the leader would reject every later head of this node.
    throw new StrongroomError(
      'cluster.identity-invalid',
      `Cannot read the key that signs this node's audit heads: ${cause.message}`,
      { cause },
    );
  });
  if (found !== undefined)
    return SecretBytes.take(new Uint8Array(Buffer.from(found.trim(), 'base64')));
  const fresh = randomBytes(32);
  await writeWithSpare(dataDir, 'audit-signing.key', `${fresh.toString('base64')}\n`);
  return SecretBytes.take(new Uint8Array(fresh));
}

function committed(head: SignedHead): CommittedHead {
  return {
    node: head.node,
    sink: head.sink,
    sequence: head.sequence,
    head: head.hash,
    committedAtMs: head.committedAtMs,
    signature: Buffer.from(head.signature).toString('base64'),
    publicKey: Buffer.from(head.publicKey).toString('base64'),
  };
}
