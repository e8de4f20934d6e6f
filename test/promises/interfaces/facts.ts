/**
 * What programs may rely on, by subject: "command kv put --cas" has the word "value". Later releases may add subjects and
 * words, and remove none. Three kinds of words restrict programs instead, so they may only become weaker: `needs:NAME`,
 * `min:NUMBER` and `max:NUMBER`.
 */
export type Facts = Readonly<Record<string, readonly string[]>>;

/** A subject may occur several times, and then has all its words. */
export type Fact = readonly [subject: string, words: readonly string[]];

export function factsFrom(all: Iterable<Fact>): Facts {
  const facts = new Map<string, readonly string[]>();
  for (const [subject, words] of all)
    facts.set(subject, [...new Set([...(facts.get(subject) ?? []), ...words])].sort());
  return Object.fromEntries([...facts].sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** @returns a line for each change that could break a program that was written for `then`. */
export function breaks(then: Facts, now: Facts): readonly string[] {
  return Object.entries(then).flatMap(([subject, words]) => {
    // Every command accepts the flags of the program itself.
    const present = now[subject] ?? now[subject.replace(/^(command strongroom) .+ (?=--)/, '$1 ')];
    if (present === undefined) return [`${subject}: is gone`];
    return [
      ...words
        .filter((word) => !RESTRICTION.test(word) && !present.includes(word))
        .map((word) => `${subject}: lost ${word}`),
      ...present
        .filter((word) => RESTRICTION.test(word) && isStricter(word, words))
        .map((word) => `${subject}: now has ${word}`),
    ];
  });
}

const RESTRICTION = /^(?:needs|min|max):/;

function isStricter(word: string, before: readonly string[]): boolean {
  if (word.startsWith('needs:')) return !before.includes(word);
  const kind = word.slice(0, 'min:'.length);
  const limitOf = (one: string) => Number(one.slice(kind.length)) * (kind === 'min:' ? 1 : -1);
  return !before.some((one) => one.startsWith(kind) && limitOf(one) >= limitOf(word));
}
