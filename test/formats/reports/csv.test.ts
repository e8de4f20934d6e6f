import fc from 'fast-check';
import { expect, it } from 'vitest';
import { csvOf } from '../../../src/formats/reports/index.ts';

/** Parses a line like a spreadsheet (RFC 4180 2). */
function cellsOf(line: string): readonly string[] {
  return [...`,${line}`.matchAll(/,(?:"((?:[^"]|"")*)"|([^",]*))/g)].map(
    ([, quoted, plain]) => quoted?.replaceAll('""', '"') ?? plain ?? '',
  );
}

it('a cell that looks like a formula stays text, and other texts are unchanged', () => {
  const odd = fc
    .array(
      fc.constantFrom('=', '+', '-', '@', '\t', '\r', '\n', ' ', '"', ',', "'", 'SUM(A1)', '%'),
    )
    .map((parts) => parts.join(''));
  fc.assert(
    fc.property(fc.array(odd, { minLength: 1, maxLength: 4 }), (row) => {
      const cells = cellsOf(csvOf([row]).slice(0, -2));
      for (const cell of cells) expect(cell).not.toMatch(/^\s*[=+\-@]/);
      expect(cells.map((cell, at) => (cell === row[at] ? cell : cell.slice(1)))).toEqual(row);
    }),
  );
});
