import type { LogIndex, Message, NodeId, Term } from '../core/index.ts';

/** The promises (votes and acknowledgements) that a node has made, which it may have lost itself. */
export interface Pledge {
  /** The last term in which the node voted, for any candidate. */
  readonly votedIn: Term;
  /** The node acknowledged everything up to `index` to the leader of this term. */
  readonly ackedIn: Term;
  readonly index: LogIndex;
}

/** The response of one voter to another's greeting. */
export interface Reminder {
  /** The known promises of the other node's earlier processes. */
  readonly pledge: Pledge;
  /** The end of the sender's log, which contains everything that the other node ever acknowledged to the sender. */
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  /** The term of the sender's entry at the pledge's index, or of its last entry if its log ends before, if known. */
  readonly indexTerm?: Term | undefined;
  /** The sender's term, if known. It may have won a vote in it, and lost the record of that in a crash. */
  readonly term?: Term | undefined;
  /** The voters that the sender knows of, even if it has not applied their promotion. */
  readonly voters: readonly NodeId[];
}

/** The promises of a third node, as one node reports them to another. */
export interface PeerPledge extends Pledge {
  readonly node: NodeId;
  /** The incarnation that made the promises, or a later one. */
  readonly incarnation: number;
}

interface PeerPledges {
  /** The incarnation of the current process. */
  incarnation: number;
  /** The promises of the peer's earlier processes. */
  earlier: Pledge;
  /** The promises of the peer's current process. Mutable, because every acknowledgement updates them. */
  readonly present: { -readonly [Field in keyof Pledge]: Pledge[Field] };
}

export const NO_PLEDGE: Pledge = {
  votedIn: 0 as Term,
  ackedIn: 0 as Term,
  index: 0 as LogIndex,
};

/**
 * The promises that each peer has made to this node, or to the leader that passes them on. A node whose disk is rolled
 * back loses its own record, so the others store it, too.
 *
 * They are written together with the high-water mark, so the stored copy may be as old as the mark. That is sufficient,
 * because a rolled-back disk is always older than a fifth of a second.
 */
export class RecoveryRecords {
  readonly #known = new Map<NodeId, PeerPledges>();
  readonly #onChange: () => void;
  #isWritten = true;

  /** @param onChange called if there are changes to store; not called again until they are stored. */
  constructor(written: string, onChange: () => void) {
    this.#onChange = onChange;
    for (const [node, known] of decode(written)) this.#known.set(node, known);
  }

  /** Handles a greeting from `node`. @returns the promises of its earlier processes. */
  greeted(node: NodeId, incarnation: number): Pledge {
    const known = this.#of(node);
    replace(known, incarnation);
    // A lower incarnation means that the node's disk and clock were both set back.
    return incarnation < known.incarnation ? later(known.earlier, known.present) : known.earlier;
  }

  /** Stores another node's promises, which the leader passed on. */
  learned({ node, incarnation, ...pledge }: PeerPledge): void {
    const known = this.#of(node);
    replace(known, incarnation);
    const isPresent = incarnation === known.incarnation;
    const before = isPresent ? known.present : known.earlier;
    const after = later(before, pledge);
    const isKnown =
      after.votedIn === before.votedIn &&
      after.ackedIn === before.ackedIn &&
      after.index === before.index;
    if (isKnown) return;
    if (isPresent) Object.assign(known.present, after);
    else known.earlier = after;
    this.#notifyOfChange();
  }

  /** All promises that this node can pass on. */
  all(): readonly PeerPledge[] {
    return [...this.#known].flatMap(([node, { incarnation, earlier, present }]) =>
      [
        { node, incarnation: incarnation - 1, ...earlier },
        { node, incarnation, ...present },
      ].filter(({ votedIn, ackedIn }) => votedIn + ackedIn > 0),
    );
  }

  heard(message: Message): void {
    switch (message.kind) {
      case 'append-response':
        if (!message.reject) this.#acknowledged(message.from, message.term, message.index);
        return;
      case 'vote-response':
        if (!message.reject) this.#voted(message.from, message.term);
        return;
      case 'vote':
      case 'append':
      case 'heartbeat':
        // A candidate or leader has voted for itself.
        this.#voted(message.from, message.term);
        return;
      default:
        return;
    }
  }

  /** Encodes the pledges for the high-water mark, newest first, in at most `charactersMax` characters. */
  written(charactersMax: number): string {
    this.#isWritten = true;
    const peers = [...this.#known]
      .map(([node, known]) => ({ node, ...known, pledge: later(known.earlier, known.present) }))
      .filter(({ pledge }) => pledge.votedIn + pledge.ackedIn > 0)
      .sort((a, b) => b.pledge.ackedIn - a.pledge.ackedIn || b.pledge.index - a.pledge.index);
    let text = '';
    for (const { node, incarnation, present, pledge } of peers) {
      // A process that has promised nothing must still be reminded after this node's restart.
      const madeBy = present.votedIn + present.ackedIn > 0 ? incarnation : incarnation - 1;
      const numbers = [node, madeBy, pledge.votedIn, pledge.ackedIn, pledge.index];
      const more = `${text === '' ? '' : ' '}${numbers.map((it) => it.toString(36)).join('.')}`;
      if (text.length + more.length > charactersMax) break;
      text += more;
    }
    return text;
  }

  #acknowledged(node: NodeId, term: Term, index: LogIndex): void {
    const { present } = this.#of(node);
    const isKnown = term === present.ackedIn && index <= present.index;
    if (isKnown || term < present.ackedIn) return;
    present.ackedIn = term;
    present.index = index;
    this.#notifyOfChange();
  }

  #voted(node: NodeId, term: Term): void {
    const { present } = this.#of(node);
    if (term <= present.votedIn) return;
    present.votedIn = term;
    this.#notifyOfChange();
  }

  #of(node: NodeId): PeerPledges {
    const known = this.#known.get(node);
    if (known !== undefined) return known;
    const fresh = { incarnation: 0, earlier: NO_PLEDGE, present: { ...NO_PLEDGE } };
    this.#known.set(node, fresh);
    return fresh;
  }

  #notifyOfChange(): void {
    if (!this.#isWritten) return;
    this.#isWritten = false;
    this.#onChange();
  }
}

/** Updates the peer's incarnation if this one is later. */
function replace(known: PeerPledges, incarnation: number): void {
  if (incarnation <= known.incarnation) return;
  known.earlier = later(known.earlier, known.present);
  Object.assign(known.present, NO_PLEDGE);
  known.incarnation = incarnation;
}

function later(one: Pledge, other: Pledge): Pledge {
  const isOneLater =
    one.ackedIn > other.ackedIn || (one.ackedIn === other.ackedIn && one.index > other.index);
  const { ackedIn, index } = isOneLater ? one : other;
  return { votedIn: Math.max(one.votedIn, other.votedIn) as Term, ackedIn, index };
}

function decode(written: string): readonly (readonly [NodeId, PeerPledges])[] {
  if (written === '') return [];
  return written.split(' ').map((peer) => {
    const [node, incarnation, votedIn, ackedIn, index] = peer
      .split('.')
      .map((digits) => Number.parseInt(digits, 36));
    const present = { votedIn, ackedIn, index } as Pledge;
    return [node as NodeId, { incarnation: incarnation ?? 0, earlier: NO_PLEDGE, present }];
  });
}
