import type { ImportOutcome, Remark } from '../migration/index.ts';
import { safeForTerminal } from '../output/table.ts';

/** Formats what an import has left out, and what people have to do. */
export function remarksOf({ remarks, untold }: Pick<ImportOutcome, 'remarks' | 'untold'>): string {
  if (remarks.length === 0) return '';
  const lines = remarks.map(
    ({ path, why, next }: Remark) =>
      `${safeForTerminal(path)}: ${safeForTerminal(why)}\n${next === undefined ? '' : `    ${safeForTerminal(next)}\n`}`,
  );
  return `\n${lines.join('')}${untold === 0 ? '' : `... and ${untold} more\n`}`;
}
