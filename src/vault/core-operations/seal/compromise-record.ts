/** The system record of the last `operator end-compromise`. It holds no secret, and a restore retains it. */
export const COMPROMISE_RECORD = 'cluster/compromise/state';

export interface Compromise {
  /** The first epoch that has not leaked. It identifies the compromise. */
  readonly epoch: number;
  readonly leakedRootId: string;
  readonly startedAtMs: number;
  /** How long clients have to get the new CA; 0: nodes switch at once. */
  readonly keepFormerMs: number;
  /** The slots before it. Their keys were kept, unless they have shares. */
  readonly slots: readonly { readonly name: string; readonly kind: string }[];
}
