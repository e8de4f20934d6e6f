/** One line of the audit log before it is chained. */
export interface AuditRecord {
  /**
   * The kind of record. One of type `refusals` counts requests that have no records of their own. One of type `touched`
   * names the secrets that don't fit into the record of a response.
   */
  readonly type: 'request' | 'response' | 'refusals' | 'touched';
  /**
   * The record's fields: a JSON object on one line, without its braces and with sensitive values already hashed. It is
   * text, because every sink writes text. It is in pieces, because the two records of a request share most of them.
   */
  readonly members: readonly string[];
}

/** Where audit records go. Each sink chains its own records: every line carries the hash of the one before it. */
export interface AuditSink {
  readonly name: string;
  readonly kind: string;
  readonly target: string;
  /** Whether a record that was written survives a power cut. */
  readonly isSynced?: boolean;
  /** Whether the end of its chain was damaged or cut off when it was opened. */
  readonly hasLostEnd?: boolean;
  /**
   * Resolves when the record was written; records of one turn of the event loop share a write.
   * @throws StrongroomError `audit.sink-failed`: the request is then refused.
   */
  append(record: AuditRecord): Promise<void>;
  /** The chain's head, to be signed and committed. */
  head(): { readonly sequence: number; readonly hash: Uint8Array };
  close(): Promise<void>;
}

/**
 * The sinks of which at least one must have written a record before its request continues. If some sinks survive a
 * power cut, only those count.
 */
export function sinksThatCount<Sink extends Pick<AuditSink, 'isSynced'>>(
  sinks: readonly Sink[],
): readonly Sink[] {
  const synced = sinks.filter(({ isSynced }) => isSynced === true);
  return synced.length > 0 ? synced : sinks;
}
