import { PermitScope } from '../../../lib/jobs/index.ts';
import type { Transaction } from '../../../store/index.ts';
import type { Effect } from '../../storage/storage.ts';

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
  readonly terms: Terms;
  /** Why this kind of action is dangerous, in a sentence or two. */
  readonly consequence: string;
  /** What the action depends on besides the request's fields. The consent holds only while these stay the same. */
  readonly facts?: Readonly<Record<string, unknown>>;
  /** Like `facts`, but custodians see only a keyed digest of each. */
  readonly secretFacts?: Readonly<Record<string, unknown>>;
  /** The share holders who must consent. Default: the current custodians. */
  readonly quorum?: Quorum;
  /** Whether the requester's next run may use the consent with a new token. Never for an action that returns a secret. */
  readonly reachesNextRun?: true;
}

/** What the custodians read first. The consent holds only while these sentences stay the same. */
export interface Terms {
  /** Who gets or loses what. Names that the requester has chosen go through `quotedNames`. */
  readonly grant: string;
  /** For how long at most, including renewals. */
  readonly lifetime: string;
}

export interface Quorum {
  readonly shareSet: string;
  readonly threshold: number;
}

export const permits = new PermitScope<Permit>();
