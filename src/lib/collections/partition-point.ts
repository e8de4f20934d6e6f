/**
 * The first index in `[from, to)` for which `isBefore` is false, or `to` if it is true for all. A binary search, so
 * `isBefore` must be false for every index after the first such one.
 */
export function partitionPoint(
  from: number,
  to: number,
  isBefore: (index: number) => boolean,
): number {
  let [low, high] = [from, to];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBefore(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
