import type { CoreState } from './core-state.ts';
import type { Entry, Message, Term } from './message.ts';

/** A protocol violation: a message that no member can send while it follows Raft. */
export interface Breach {
  readonly rule: string;
  readonly facts: Readonly<Record<string, number>>;
}

type Append = Extract<Message, { kind: 'append' }>;

/**
 * Finds a broken rule, which is the fault of the sender or its disk. The message is ignored, and the node continues,
 * because one member must not be able to stop the others. A fault in the node's own state is an `invariant`.
 */
export function breachOf(core: CoreState, message: Message): Breach | undefined {
  // A message from an earlier term is answered or dropped, whatever its content.
  if (message.term < core.term) return undefined;
  switch (message.kind) {
    case 'append':
      return secondLeader(core, message) ?? outOfOrder(message);
    case 'heartbeat':
      return secondLeader(core, message);
    case 'snapshot':
      return (
        secondLeader(core, message) ??
        (message.meta.term > message.term
          ? breach('a snapshot is of no later term than its sender', { term: message.meta.term })
          : undefined)
      );
    case 'append-response': {
      const last = core.log.lastIndex();
      const isOwnTerm = core.role === 'leader' && message.term === core.term;
      if (!isOwnTerm || message.reject || message.index <= last) return undefined;
      const { index } = message;
      return breach('nobody acknowledges more than the leader has', { index, last });
    }
    default:
      return undefined;
  }
}

/** Detects a second leader in one term, which Raft forbids (5.2). The first leader stays. */
function secondLeader(core: CoreState, { term, from }: Message): Breach | undefined {
  const first = core.leaderOf(term);
  if (first === undefined || first === from) return undefined;
  return breach('a term has one leader', { term, leader: first });
}

function outOfOrder({ prevIndex, prevTerm, entries, term }: Append): Breach | undefined {
  let before: Pick<Entry, 'index' | 'term'> = { index: prevIndex, term: prevTerm };
  for (const entry of entries) {
    const follows = entry.index === before.index + 1 && entry.term >= before.term;
    if (!follows || entry.term > term) {
      const { index } = entry;
      return breach('entries follow one another', { index, term: entry.term, after: before.index });
    }
    before = entry;
  }
  return undefined;
}

function breach(rule: string, facts: Record<string, number | Term>): Breach {
  return { rule, facts };
}
