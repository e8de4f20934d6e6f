import type { Operation } from '../plugin/operations/define-operation.ts';

const RESERVE = { share: 0.1, bytesMin: 1024 * 1024 } as const;

/** How `max_bytes` applies to a write. */
export interface ByteRule {
  /** How many reserves it may use beyond the limit. */
  readonly reserves: number;
  /** It may change another server before it stores the result, so it is refused only before it starts. */
  readonly isCheckedFirst: boolean;
  /** It can take back what it has done, so its transactions are checked as well. */
  readonly isCheckedAgain?: true;
}

/** For new data, such as a secret or a role. */
export const NEW_DATA: ByteRule = { reserves: 0, isCheckedFirst: false };

/** For a transaction whose bytes are never refused. The numbers of mounts, tokens and leases still apply. */
export const ANY_BYTES: ByteRule = { reserves: Number.POSITIVE_INFINITY, isCheckedFirst: false };

/** The rule for an operation; undefined if no limit applies to it. */
export function byteRuleOf(operation: Operation): ByteRule | undefined {
  const { addsData, capability, engine, limitsGrowth, name, onlyRemoves, run } = operation;
  // An engine may store what it revokes, such as a certificate that it has never seen, so even that has a bound.
  if (onlyRemoves)
    return engine === undefined || capability === 'delete'
      ? undefined
      : { reserves: 10, isCheckedFirst: false };
  const isCheckedFirst = run.kind === 'procedure' && !limitsGrowth;
  if (name === 'namespace.create') return { reserves: 0, isCheckedFirst, isCheckedAgain: true };
  // A response is wrapped after its request has run, and would be lost.
  if (addsData && name !== 'wrapping.wrap') return { reserves: 0, isCheckedFirst };
  if (capability === 'read' || capability === 'list') return ANY_BYTES;
  // Logins, renewals and changes of policies get the reserve, so that a full tenant can still read, and end access.
  return { reserves: 1, isCheckedFirst };
}

export function reserveBytes(maxBytes: number): number {
  return Math.max(RESERVE.bytesMin, maxBytes * RESERVE.share);
}
