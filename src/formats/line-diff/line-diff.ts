import { diffArrays } from 'diff';

/** A line that was removed, added or left alone, or the mark "@" in place of unchanged lines that are not shown. */
export interface DiffLine {
  readonly sign: '-' | '+' | ' ' | '@';
  readonly text: string;
}

const CONTEXT_LINES = 3;
/** Limit on the search for common lines. After it, one text is shown as removed and the other as added. */
const SEARCH_MS_MAX = 1_000;

/** Compares two texts line by line, with a few unchanged lines around each change. Line endings don't count. */
export function lineDiff(before: string, after: string): readonly DiffLine[] {
  const all = aligned(linesOf(before), linesOf(after));
  const shown: DiffLine[] = [];
  let isSkipping = false;
  for (const [at, line] of all.entries()) {
    const near = all.slice(Math.max(0, at - CONTEXT_LINES), at + CONTEXT_LINES + 1);
    const isShown = near.some(({ sign }) => sign !== ' ');
    if (isShown && isSkipping) shown.push({ sign: '@', text: '' });
    if (isShown) shown.push(line);
    isSkipping = !isShown;
  }
  return shown;
}

function linesOf(text: string): string[] {
  return text === '' ? [] : text.replace(/\r?\n$/, '').split(/\r?\n/);
}

function aligned(before: string[], after: string[]): readonly DiffLine[] {
  const signed = (sign: DiffLine['sign'], lines: string[]) => lines.map((text) => ({ sign, text }));
  const changes = diffArrays(before, after, { timeout: SEARCH_MS_MAX });
  if (changes === undefined) return [...signed('-', before), ...signed('+', after)];
  return changes.flatMap(({ added, removed, value }) => {
    if (added) return signed('+', value);
    return signed(removed ? '-' : ' ', value);
  });
}
