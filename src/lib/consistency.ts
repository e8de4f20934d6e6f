/** How fresh a read must be. */
export type Consistency =
  | { readonly kind: 'linearizable' }
  | {
      readonly kind: 'at-least';
      readonly revision: number;
      /** Set inside a node by code that checks the state's age itself. */
      readonly ignoresAge?: true;
    }
  | { readonly kind: 'bounded'; readonly stalenessMs: number }
  | { readonly kind: 'eventual' };

/** How current a node's state is. */
export interface StateAge {
  /** The state has everything that was committed this long ago; infinite if that is unknown. */
  readonly ageMs: number;
  /** The node has had no current proof for some seconds: it is cut off, has no leader, or is catching up. */
  readonly inOutage: boolean;
  /** No leader has confirmed anything for longer than elections take, so waiting for one is pointless. */
  readonly isCutOff?: boolean;
}
