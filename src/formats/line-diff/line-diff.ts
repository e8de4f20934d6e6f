/** A line that was removed, added or left alone, or the mark "@" in place of unchanged lines that are not shown. */
export interface DiffLine {
  readonly sign: '-' | '+' | ' ' | '@';
  readonly text: string;
}

const CONTEXT_LINES = 3;
/** Limit on the table of common lines. Beyond it, the changed part is shown as removed and added again. */
const CELLS_MAX = 16_000_000;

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

function linesOf(text: string): readonly string[] {
  return text === '' ? [] : text.replace(/\r?\n$/, '').split(/\r?\n/);
}

/** Aligns the lines along their longest common subsequence. */
function aligned(before: readonly string[], after: readonly string[]): readonly DiffLine[] {
  const shorter = Math.min(before.length, after.length);
  let head = 0;
  while (head < shorter && before[head] === after[head]) head++;
  let tail = 0;
  while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  const a = before.slice(head, before.length - tail);
  const b = after.slice(head, after.length - tail);
  const common = commonLengths(a, b);
  const middle: DiffLine[] = [];
  for (let i = 0, j = 0; i < a.length || j < b.length; ) {
    if (i < a.length && a[i] === b[j]) {
      middle.push({ sign: ' ', text: a[i++] ?? '' });
      j++;
    } else if (j === b.length || (i < a.length && common(i + 1, j) >= common(i, j + 1)))
      middle.push({ sign: '-', text: a[i++] ?? '' });
    else middle.push({ sign: '+', text: b[j++] ?? '' });
  }
  const same = (text: string): DiffLine => ({ sign: ' ', text });
  return before
    .slice(0, head)
    .map(same)
    .concat(middle, before.slice(before.length - tail).map(same));
}

/** Returns how many lines `a` from `i` and `b` from `j` have in common. */
function commonLengths(a: readonly string[], b: readonly string[]) {
  const width = b.length + 1;
  const cells = (a.length + 1) * width;
  if (cells > CELLS_MAX) return () => 0;
  const table = new Uint16Array(cells);
  const common = (i: number, j: number) => table[i * width + j] ?? 0;
  for (let i = a.length - 1; i >= 0; i--)
    for (let j = b.length - 1; j >= 0; j--)
      table[i * width + j] =
        a[i] === b[j] ? common(i + 1, j + 1) + 1 : Math.max(common(i + 1, j), common(i, j + 1));
  return common;
}
