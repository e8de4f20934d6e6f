import { PermitScope } from '../../lib/jobs/index.ts';
import type { Transaction } from '../../store/index.ts';
import type { Effect } from '../storage/storage.ts';

/** The right to make changes that dual control otherwise refuses. */
export interface Permit {
  /** `root-token` and `member` cover all effects that begin with them. */
  readonly effects: readonly (Effect | 'root-token' | 'member')[];
  /** The id of the consent that gave this right, for the audit log. */
  readonly consent?: string;
  /** Conditions and writes that are added to the transaction with the effect. They use up the consent. */
  readonly along?: Pick<Transaction, 'reads' | 'writes'>;
}

/** An action that needs the custodians' consent. */
export interface GuardedAction extends Permit {
  /** What the custodians allow, in a sentence or two. */
  readonly consequence: string;
  /** What the action depends on besides the request's fields. The consent holds only while these stay the same. */
  readonly facts?: Readonly<Record<string, unknown>>;
  /** Like `facts`, but custodians see only a keyed digest of each. */
  readonly secretFacts?: Readonly<Record<string, unknown>>;
  /** The share holders who must consent. Default: the current custodians. */
  readonly quorum?: Quorum;
}

export interface Quorum {
  readonly shareSet: string;
  readonly threshold: number;
}

export const permits = new PermitScope<Permit>();
