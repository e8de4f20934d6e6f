import type { Capability, Controlled } from '../../policy/policy-rule.ts';

/** Further rights that a request needs besides its own capability, because of stored data. */
export interface AlsoNeeded {
  /** Paths as in the policies of its namespace. One of the capabilities is enough for each path. */
  readonly access: readonly {
    readonly path: string;
    readonly anyOf: readonly Capability[];
    /** Only the path's rules for approval count here, because the handler checks the right itself. */
    readonly isApprovalOnly?: true;
  }[];
  /** The approval of others, which a caller with every right needs, too. */
  readonly approval?: Controlled;
}
