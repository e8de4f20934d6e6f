const BATCH_SIZE = 20;

/** Sends a request for each item, several at once, because a round trip takes long on a busy machine. */
export async function inBatches<T>(
  items: readonly T[],
  send: (item: T) => Promise<unknown>,
): Promise<void> {
  for (let first = 0; first < items.length; first += BATCH_SIZE)
    await Promise.all(items.slice(first, first + BATCH_SIZE).map((item) => send(item)));
}
