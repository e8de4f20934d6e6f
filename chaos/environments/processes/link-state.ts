/**
 * The state of one direction of a link.
 * - `pass`: everything goes through.
 * - `cut`: connections are reset and new ones refused.
 * - `stall`: bytes are accepted and held back without an error, as TCP sees a partition.
 * - `shaped`: bytes are delayed, limited, lost and corrupted. As TCP sees it, a loss is a delay until the
 *   retransmission, and repeated losses reset the connection.
 */
export type LinkState =
  | { readonly kind: 'pass' }
  | { readonly kind: 'cut' }
  | { readonly kind: 'stall' }
  | {
      readonly kind: 'shaped';
      readonly delayMs: number;
      readonly jitterMs: number;
      readonly lossRatio: number;
      readonly corruptRatio: number;
      readonly bytesPerSecond: number;
    };
