import { type Cancellation, type Clock, StrongroomError, sleep } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { NodeReport } from '../peers/peer-request.ts';
import type { Members } from '../records/members.ts';
import type { ControlKey } from './control-key.ts';
import { FOLLOWING_MS, type KnownCluster, LEADER_IS_ALIVE, type Survey, survey } from './survey.ts';

/** Longer than for other reports, because the data of a survivor that is overlooked gets replaced. */
const REPORT_MS = 3_000;
const MARGIN_MS = 100;

export interface SurvivorsOptions {
  readonly node: number;
  readonly key: ControlKey;
  readonly cluster: () => KnownCluster;
  /** Restarts this node as the only voter, soon after the response. */
  readonly becomeSoleVoter: (gone: number[]) => Promise<void>;
  /** Resolves once this node's state has passed a check. */
  readonly whenChecked: (signal: Cancellation) => Promise<void>;
  readonly members: Members;
  readonly reports: (
    signal: Cancellation,
    timeoutMs: number,
  ) => Promise<ReadonlyMap<number, NodeReport | undefined>>;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Lets the remaining nodes continue when a majority is lost for good. */
export class Survivors {
  readonly node: number;
  readonly #options: SurvivorsOptions;

  constructor(options: SurvivorsOptions) {
    this.node = options.node;
    this.#options = options;
  }

  /** @throws StrongroomError `auth.permission-denied` */
  async survey(controlKey: string, signal: Cancellation): Promise<Survey> {
    const { key, clock } = this.#options;
    key.require(controlKey);
    const outdatedAtMs = clock.monotonicMs() + FOLLOWING_MS + MARGIN_MS;
    const found = await this.#look(signal);
    if (found.refusal !== LEADER_IS_ALIVE) return found;
    // The confirmation may be the last one of a leader that was lost just now.
    await sleep(clock, outdatedAtMs - clock.monotonicMs(), signal);
    return await this.#look(signal);
  }

  async #look(signal: Cancellation): Promise<Survey> {
    const { cluster, members } = this.#options;
    const reports = await this.#options.reports(signal, REPORT_MS);
    // Otherwise all nodes would look unreachable.
    signal.throwIfAborted();
    return survey(this.node, cluster(), members.all(), reports);
  }

  /**
   * Restarts this node as the only voter, and removes the lost ones from the cluster. Other remaining voters get their
   * votes back as soon as they have its state.
   *
   * @param gone has to name exactly the nodes that do not answer, so that the caller knows which ones they give up.
   * @throws StrongroomError `auth.permission-denied`, `cluster.change-refused`
   */
  async writeOff(controlKey: string, gone: readonly number[], signal: Cancellation): Promise<void> {
    const { key, whenChecked, becomeSoleVoter, log } = this.#options;
    key.require(controlKey);
    // Afterwards, neither its log nor another survivor could repair the state.
    await whenChecked(signal);
    const { nodes, refusal } = await this.survey(controlKey, signal);
    if (refusal !== undefined) throw refused(refusal);
    const silent = nodes.filter(({ answers }) => !answers).map(({ node }) => node);
    if (silent.length !== gone.length || silent.some((node) => !gone.includes(node))) {
      throw refused(
        `nodes ${silent.join(', ')} are unreachable, but the request names others; check again`,
      );
    }
    log.warn({ gone: silent }, 'Continuing without voters that were declared permanently lost');
    await becomeSoleVoter(silent);
  }
}

function refused(because: string): StrongroomError {
  return new StrongroomError(
    'cluster.change-refused',
    `Cannot continue without the others: ${because}`,
  );
}
