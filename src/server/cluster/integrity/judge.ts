/** The result of comparing the voters' digests at one revision. */
export type Judgement =
  | { readonly kind: 'agree'; readonly voters: number }
  | { readonly kind: 'minority'; readonly digest: string; readonly wrong: readonly number[] }
  /** The digests differ, and none has a majority of all voters. */
  | { readonly kind: 'tie' };

/**
 * Finds the voters whose state differs from that of a majority. The majority counts all voters, even those that were
 * not asked.
 *
 * @param digests by voter; voters without a response are left out.
 */
export function judge(voters: number, digests: ReadonlyMap<number, string>): Judgement {
  const byDigest = new Map<string, number[]>();
  for (const [node, digest] of digests) {
    byDigest.set(digest, [...(byDigest.get(digest) ?? []), node]);
  }
  if (byDigest.size <= 1) return { kind: 'agree', voters: digests.size };
  for (const [digest, nodes] of byDigest) {
    if (2 * nodes.length <= voters) continue;
    const wrong = [...digests.keys()].filter((node) => !nodes.includes(node));
    return { kind: 'minority', digest, wrong };
  }
  return { kind: 'tie' };
}
