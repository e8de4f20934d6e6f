import { displayWidth, GAP, renderTable } from './table.ts';

/** Minimum width of a column whose cells are wrapped. */
const COLUMN_MIN = 16;

/** Wraps long cells, so that the table fits into the given width if its columns allow it. */
export function renderFittedTable(
  headers: readonly string[],
  rows: readonly (readonly string[])[],
  widthMax: number,
): string {
  const widths = headers.map((header, column) =>
    Math.max(displayWidth(header), ...rows.map((row) => displayWidth(row[column] ?? ''))),
  );
  const gaps = GAP.length * (headers.length - 1);
  for (let excess = sum(widths) + gaps - widthMax; excess > 0; excess--) {
    const widest = Math.max(...widths);
    if (widest <= COLUMN_MIN) break;
    widths[widths.indexOf(widest)] = widest - 1;
  }
  const folded = rows.flatMap((row) => {
    const cells = row.map((cell, column) => foldedText(cell, widths[column] ?? COLUMN_MIN));
    const height = Math.max(1, ...cells.map((lines) => lines.length));
    return Array.from({ length: height }, (_, line) => cells.map((lines) => lines[line] ?? ''));
  });
  return renderTable(headers, folded);
}

const sum = (numbers: readonly number[]) => numbers.reduce((total, one) => total + one, 0);

/** Wraps a text between words. A word that is too long gets its own line. */
function foldedText(text: string, width: number): readonly string[] {
  const lines: string[] = [];
  let line = '';
  for (const word of text.split(' ')) {
    const longer = line === '' ? word : `${line} ${word}`;
    if (line !== '' && displayWidth(longer) > width) {
      lines.push(line);
      line = word;
    } else {
      line = longer;
    }
  }
  return [...lines, line];
}
