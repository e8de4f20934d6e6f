import type { NodeId, RaftCore, Term } from '../core/index.ts';
import type { PeerPledge, RecoveryRecords } from './recovery-records.ts';
import type { TransportLink } from './transport/transport.ts';

/** The interval at which pledges are shared, in ticks: the same as for writes of the high-water mark. */
const TICKS = 4;
/** The interval if nothing has changed, for nodes that were offline or missed the message. */
const REPEAT_TICKS = 20;

export interface PledgeSharingOptions {
  readonly id: NodeId;
  readonly incarnation: number;
  readonly core: RaftCore;
  readonly pledges: RecoveryRecords;
}

/**
 * Voters acknowledge entries only to their leader. So the leader sends every voter the pledges of the others, and its
 * own. If the leader is lost, the remaining voters can remind one whose disk was rolled back.
 */
export class PledgeSharing {
  readonly #options: PledgeSharingOptions;
  #ticks = 0;
  #sharedIndex = 0;

  constructor(options: PledgeSharingOptions) {
    this.#options = options;
  }

  tick(link: Pick<TransportLink, 'sendPledges'>): void {
    const { id, core, pledges } = this.#options;
    this.#ticks += 1;
    const term = core.leadingTerm;
    if (term === undefined || this.#ticks % TICKS !== 0) return;
    const isRepeated = this.#ticks % REPEAT_TICKS === 0;
    if (core.secured === this.#sharedIndex && !isRepeated) return;
    this.#sharedIndex = core.secured;
    const { voters } = core.status().membership;
    const all = [...pledges.all(), this.#own(term)].filter(({ node }) => voters.includes(node));
    for (const to of voters) {
      if (to === id) continue;
      link.sendPledges(
        to,
        all.filter(({ node }) => node !== to),
      );
    }
  }

  #own(term: Term): PeerPledge {
    const { id: node, incarnation, core } = this.#options;
    return { node, incarnation, votedIn: term, ackedIn: term, index: core.secured };
  }
}
