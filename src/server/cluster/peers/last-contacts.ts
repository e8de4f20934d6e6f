import type { Cancellation, Clock } from '../../../lib/index.ts';
import type { Member } from '../records/member.ts';
import type { NodeReport } from './peer-request.ts';

/** Larger clusters are queried less often, so that a node sends at most one query in this time on average. */
const REFRESH_MS_PER_MEMBER = 500;

export interface LastContact {
  readonly report: NodeReport;
  readonly agoMs: number;
}

type Query = (node: number, signal: Cancellation) => Promise<NodeReport>;

/** The last report of each other member since this node started, to describe one that has become unreachable. */
export class LastContacts {
  readonly #clock: Clock;
  readonly #query: Query;
  readonly #contacts = new Map<number, { readonly report: NodeReport; readonly atMs: number }>();

  constructor(clock: Clock, query: Query) {
    this.#clock = clock;
    this.#query = query;
  }

  async query(node: number, signal: Cancellation): Promise<NodeReport> {
    const report = await this.#query(node, signal);
    this.#contacts.set(node, { report, atMs: this.#clock.monotonicMs() });
    return report;
  }

  of(node: number): LastContact | undefined {
    const contact = this.#contacts.get(node);
    if (contact === undefined) return undefined;
    return { report: contact.report, agoMs: Math.round(this.#clock.monotonicMs() - contact.atMs) };
  }

  /** Queries the members without a recent report, and forgets removed ones. */
  async refresh(others: readonly Member[], signal: Cancellation): Promise<void> {
    const nodes = new Set(others.map(({ node }) => node));
    for (const node of this.#contacts.keys()) if (!nodes.has(node)) this.#contacts.delete(node);
    const recentMs = nodes.size * REFRESH_MS_PER_MEMBER;
    const due = [...nodes].filter((node) => (this.of(node)?.agoMs ?? recentMs) >= recentMs);
    await Promise.allSettled(due.map((node) => this.query(node, signal)));
  }
}

/** The leader according to the voters' last reports, because a replica takes no part in elections. */
export function lastReportedLeader(
  contacts: Pick<LastContacts, 'of'>,
  members: readonly Member[],
): number | undefined {
  return members
    .flatMap(({ node }) => contacts.of(node)?.report ?? [])
    .filter(({ leader }) => leader !== 0)
    .sort((a, b) => b.term - a.term)[0]?.leader;
}
