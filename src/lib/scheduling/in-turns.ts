/**
 * Yields `items` in batches of `perTurn`, and lets the event loop turn between them. A node that works through a long
 * list at once sends no heartbeats meanwhile, which can cost the cluster its leader.
 */
export async function* inTurns<Item>(
  items: Iterable<Item>,
  perTurn: number,
): AsyncGenerator<readonly Item[]> {
  let batch: Item[] = [];
  for (const item of items) {
    if (batch.length === perTurn) {
      yield batch;
      batch = [];
      await new Promise((resolve) => setImmediate(resolve));
    }
    batch.push(item);
  }
  if (batch.length > 0) yield batch;
}
