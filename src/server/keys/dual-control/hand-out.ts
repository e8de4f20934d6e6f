import {
  boxesRecord,
  type Holder,
  type NewShares,
  requireHolders,
  type ShareCounts,
  sealBoxes,
} from '../../../seal/index.ts';
import { encodeRecord } from '../../../vault/index.ts';

export interface SharesRequest extends Pick<ShareCounts, 'shares' | 'threshold'> {
  readonly holders: readonly Holder[];
}

/**
 * Hands out new shares. With holders, the requester gets only boxes. They are also stored with the envelope, so a
 * requester who withholds the response destroys nothing.
 *
 * @param others returns further records for the same write.
 */
export function handOut(
  { shares, threshold, holders }: SharesRequest,
  others: (made: NewShares) => ReadonlyMap<string, Uint8Array>,
) {
  if (holders.length > 0) requireHolders(holders, shares);
  let boxes: Awaited<ReturnType<typeof sealBoxes>> = [];
  const along = async (made: NewShares) => {
    if (holders.length === 0) return others(made);
    boxes = await sealBoxes(made, holders);
    return new Map([[boxesRecord(made.slot), encodeRecord(boxes)], ...others(made)]);
  };
  return {
    counts: { shares, threshold, along },
    response: (made: readonly string[]) =>
      holders.length === 0 ? { shares: [...made] } : { shares: [], boxes },
  };
}
