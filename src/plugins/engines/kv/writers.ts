import type { SecretRecord } from './secret-record.ts';

/**
 * A secret's record has a line for each change of the writer: the first version that they wrote, and their name, such as
 * "1 ana". Most secrets have only one writer, so this takes a few bytes. The name is "" if a program of the vault wrote
 * the version, or if nobody knows.
 */
type Writer = readonly [first: number, name: string];

/** Returns who wrote a version; "" if unknown. */
export function writerOf({ writers }: Pick<SecretRecord, 'writers'>, version: number): string {
  return linesOf(writers).findLast(([first]) => first <= version)?.[1] ?? '';
}

/** Whether callers are known to have written every version that the secret ever had, so that it was never rotated. */
export function isWrittenByCallers({ writers = '' }: Pick<SecretRecord, 'writers'>): boolean {
  return writers.startsWith('1 ') && !writers.endsWith(' ') && !writers.includes(' \n');
}

/** Adds the writer of the newest version, and forgets those whose versions are all gone. */
export function withWriter(
  { writers }: Pick<SecretRecord, 'writers'>,
  written: { readonly version: number; readonly name: string },
  oldestVersion: number,
): string | undefined {
  const { version } = written;
  // Line breaks in a name are replaced, because the record has one line per writer.
  const name = written.name.replace(/[\r\n]+/g, ' ');
  const lines = linesOf(writers);
  const last = lines.at(-1)?.[1] ?? '';
  const all: readonly Writer[] = name === last ? lines : [...lines, [version, name]];
  const stored = all.filter((_, at) => (all[at + 1]?.[0] ?? Infinity) > oldestVersion);
  return stored.length === 0 ? undefined : stored.map((line) => line.join(' ')).join('\n');
}

function linesOf(writers: string | undefined): readonly Writer[] {
  return (writers?.split('\n') ?? []).map((line): Writer => {
    const space = line.indexOf(' ');
    return [Number(line.slice(0, space)), line.slice(space + 1)];
  });
}
