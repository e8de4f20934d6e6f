import { goDuration, hasCode, RESTORING_REFUSAL } from '../../lib/index.ts';
import { BackgroundJob } from '../../lib/jobs/index.ts';
import type { FileSink } from '../../plugins/audit-sinks/index.ts';
import { ageText } from '../../replication/index.ts';
import type { Seal } from '../../seal/index.ts';
import type { RunningVault } from '../../vault/index.ts';
import { onHealthOf } from '../audit/audit-log.ts';
import { clockFault } from '../cluster/clock/clock-fault.ts';
import { auditFailure, noSpaceReason, SEAL_WRAP_CLOSED } from '../cluster/leadership/fitness.ts';
import type { Needs } from '../cluster/needs.ts';
import type { KeyringKeeper } from '../keys/keyring-keeper.ts';
import { AWAITS_MIGRATION } from '../migration/data-of-0.2.0.ts';

const LOOK_MS = 500;

interface HealthParts {
  readonly gate: { readonly keyring: KeyringKeeper; barrier(): unknown };
  readonly seal: Pick<Seal, 'sealWrapState'>;
  readonly sinks: readonly FileSink[];
  readonly isBootstrapped: () => boolean;
  readonly vault: () => Pick<RunningVault, 'outageLeftMs'> | undefined;
}

type NodeParts = Needs<'space' | 'participation'>;

/**
 * Whether this node serves clients. `sys/health`, `/healthz`, the gRPC health service, `strongroom status`, the
 * console, the metrics and the node's report to the members list all ask here, so they cannot contradict each other.
 * Its reasons are shown without a token, so they name no file and no address.
 */
export class NodeHealth implements Disposable {
  readonly #parts: NodeParts;
  readonly #deps: HealthParts;
  readonly #listeners = new Set<() => void>();
  readonly #stops: readonly (() => void)[];
  /** What the job has last reported; undefined after an event, whose listeners may have seen something else. */
  #wasServing: boolean | undefined;
  #isBootstrapped = false;

  constructor(parts: NodeParts, deps: HealthParts) {
    this.#parts = parts;
    this.#deps = deps;
    // No event marks the moment at which a state becomes too old, or a clock wrong.
    const job = new BackgroundJob(parts, {
      name: 'health',
      everyMs: LOOK_MS,
      run: () => {
        const isServing = this.healthy();
        if (isServing !== this.#wasServing) this.#notify();
        this.#wasServing = isServing;
      },
    });
    this.#stops = [
      () => job.stop(),
      deps.gate.keyring.onBarrier(() => this.#notify()),
      parts.participation.onLeading(() => this.#notify()),
      onHealthOf(deps.sinks, () => this.#notify()),
    ];
  }

  healthy(): boolean {
    return this.refusal() === '';
  }

  /** Why clients should not be sent here; empty while the node serves. */
  refusal(): string {
    try {
      if (this.#deps.gate.barrier() === undefined) return 'it is sealed';
    } catch (error) {
      if (hasCode(error, 'seal.sealed')) return AWAITS_MIGRATION;
      if (!hasCode(error, 'cluster.restoring')) throw error;
      return RESTORING_REFUSAL;
    }
    this.#isBootstrapped ||= this.#deps.isBootstrapped();
    if (!this.#isBootstrapped) return 'its initialisation has not finished';
    // Within the operator's limits, a node needs neither a leader nor a recent proof.
    if (this.#outageLeftMs() === 0) return this.fault();
    const { clock } = this.#parts;
    // A region's machines share their time service, so a step would take all its nodes out of the load balancer.
    return (clock.isIsolated ? '' : clockFault(clock)) || auditFailure(this.#deps.sinks);
  }

  /**
   * The reasons of `refusal` that concern only this node, apart from its seal. The others hold for the whole cluster,
   * so they must not keep a voter from leading: a leader is needed to end them.
   */
  fault(): string {
    const { clock, participation } = this.#parts;
    const position = participation.position();
    return (
      clockFault(clock) ||
      (position.healthy ? '' : position.reason) ||
      auditFailure(this.#deps.sinks)
    );
  }

  /** What a node refuses although it serves. Health checks pass, because reads and the repair still need the node. */
  warnings(): readonly string[] {
    const { space } = this.#parts;
    const isFull = (space.lack ?? space.others?.lack) !== undefined;
    return [
      ...this.#outageWarnings(),
      ...(isFull ? [noSpaceReason('a disk is nearly full')] : []),
      ...(this.#deps.seal.sealWrapState() === 'closed' ? [SEAL_WRAP_CLOSED] : []),
    ];
  }

  /** Calls a listener when the health or the leadership may have changed. @returns a function that removes it. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  [Symbol.dispose](): void {
    for (const stop of this.#stops) stop();
  }

  #outageLeftMs(): number {
    return this.#deps.vault()?.outageLeftMs() ?? 0;
  }

  #outageWarnings(): readonly string[] {
    const { ageMs, inOutage, isCutOff } = this.#parts.participation.stateAge();
    if (!inOutage || !this.healthy()) return [];
    const state = `it cannot prove that it is current, and its state is ${ageText(ageMs)}`;
    const leftMs = this.#outageLeftMs();
    if (leftMs === 0)
      return isCutOff === true ? [`${state}; writes and linearizable reads fail`] : [];
    const left = goDuration(Math.ceil(leftMs / 1000) * 1000);
    return [`${state}; it serves what the consistency setting allows for at most another ${left}`];
  }

  #notify(): void {
    this.#wasServing = undefined;
    for (const listener of this.#listeners) listener();
  }
}
