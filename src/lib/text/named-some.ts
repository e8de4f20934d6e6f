const NAMED_MAX = 10;

/** Names the first items, and counts the others. */
export function namedSome(items: readonly string[]): string {
  const more = items.length > NAMED_MAX ? ` and ${items.length - NAMED_MAX} more` : '';
  return items.slice(0, NAMED_MAX).join(', ') + more;
}
