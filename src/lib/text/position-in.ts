/** Returns the line and column of an offset, counted from 1 as in editors. */
export function positionIn(
  text: string,
  offset: number,
): { readonly line: number; readonly column: number } {
  let [line, start] = [1, 0];
  for (let at = 0; at < offset; at++) {
    const isPair = text[at] === '\r' && text[at + 1] === '\n' && at + 1 < offset;
    if ((text[at] !== '\n' && text[at] !== '\r') || isPair) continue;
    line++;
    start = at + 1;
  }
  return { line, column: offset - start + 1 };
}
