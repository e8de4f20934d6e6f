/** Picks a fraction of the items, spread evenly: with 0.5, every second one. */
export function everyNth<Item>(items: Iterable<Item>, share: number): readonly Item[] {
  let due = 0;
  return [...items].filter(() => {
    due += share;
    if (due < 1) return false;
    due -= 1;
    return true;
  });
}
