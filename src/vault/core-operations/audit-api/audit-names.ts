import type { CallContext } from '../../plugin/operations/contexts.ts';

/**
 * Finds the names behind the hashes in audit records, as far as the caller may list them. All paths begin with their
 * namespace.
 */
export interface AuditNames {
  /** The secrets and folders below a path inside a mount. @throws StrongroomError `request.invalid` if too many */
  below(context: CallContext, path: string): Promise<HashedFolder | undefined>;
  /** Maps recorded paths, such as `secret/data/HASH`, to those that people type, such as `secret/app/db`. */
  reveal(context: CallContext, paths: readonly string[]): Promise<ReadonlyMap<string, string>>;
  /** Whether this node knows all names. After a start, it has to read them first. */
  isComplete(): boolean;
}

/** How the contents of a folder appear in the audit log. */
export interface HashedFolder {
  readonly namespace: string;
  readonly mount: string;
  readonly hashes: ReadonlySet<string>;
}

/** For a vault without an index of names. */
export const noAuditNames: AuditNames = {
  below: () => Promise.resolve(undefined),
  reveal: () => Promise.resolve(new Map()),
  isComplete: () => false,
};
