import { type Cancellation, StrongroomError } from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import type { Members } from '../cluster/members.ts';
import type { NodeReport } from '../cluster/peer-request.ts';
import type { ControlKey } from './control-key.ts';
import { type KnownCluster, type Survey, survey } from './survey.ts';

export interface SurvivorsOptions {
  readonly node: number;
  readonly key: ControlKey;
  readonly cluster: () => KnownCluster;
  /** Restarts this node as the only voter, soon after the response. */
  readonly becomeSoleVoter: (gone: number[]) => Promise<void>;
  readonly members: Members;
  readonly reports: (signal: Cancellation) => Promise<ReadonlyMap<number, NodeReport | undefined>>;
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
    const { key, cluster, members, reports } = this.#options;
    key.require(controlKey);
    return survey(this.node, cluster(), members.all(), await reports(signal));
  }

  /**
   * Restarts this node as the only voter, and removes the lost ones from the cluster. Other remaining voters get their
   * votes back as soon as they have its state.
   *
   * @param gone has to name exactly the nodes that do not answer, so that the caller knows which ones they give up.
   * @throws StrongroomError `auth.permission-denied`, `cluster.change-refused`
   */
  async writeOff(controlKey: string, gone: readonly number[], signal: Cancellation): Promise<void> {
    const { becomeSoleVoter, log } = this.#options;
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
