import { checks, type Result, runChecks } from '../../api/doctor/index.ts';
import type { Cli } from '../cli.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { safeForTerminal } from '../output/table.ts';
import { sourceOf } from './source-of.ts';

const MARKS = {
  ok: 'ok',
  advice: 'advice',
  trouble: 'TROUBLE',
  unknown: 'UNKNOWN',
  skipped: 'skipped',
};

/** Runs the checks of `doctor`. Returns exit status 3 if there is a problem, or if a check could not run. */
export async function doctor(cli: Cli): Promise<number> {
  const day = cli.options.number('day') ?? Number.POSITIVE_INFINITY;
  const results = await runChecks(sourceOf(cli), ({ fromDay }) => fromDay <= day);
  const isFine = results.every(({ result }) => result !== 'trouble' && result !== 'unknown');
  cli.print({
    document: { ok: isFine, checks: results },
    table: () => `${results.map(lineOf).join('')}\n${summary(results)}\n`,
  });
  return isFine ? exitStatus.ok : exitStatus.failedCheck;
}

function lineOf({ result, title, why, troubles, notes = [] }: Result): string {
  const head = `${MARKS[result].padEnd(8)} ${title}\n`;
  const tail = notes.map((note) => `         ${safeForTerminal(note)}\n`).join('');
  if (troubles.length === 0) return `${head}${tail}`;
  const lines = troubles.map(
    ({ found, mend }) => `         - ${safeForTerminal(found)}\n           fix: ${mend}\n`,
  );
  const risk = result === 'unknown' ? '' : `         ${why}.\n`;
  return `${head}${risk}${lines.join('')}${tail}`;
}

function summary(results: readonly Result[]): string {
  const count = (selected: Result['result']) =>
    results.filter(({ result }) => result === selected).length;
  const hints = checks
    .filter((check) => results.some(({ id, result }) => id === check.id && result === 'skipped'))
    .map(({ toInclude }) => toInclude);
  const skipped = hints.length === 0 ? '' : ` ${hints.length} skipped: ${hints.join('; ')}.`;
  return `${count('ok') + count('advice')} of ${results.length} checks passed, ${count('trouble')} failed, ${count('unknown')} could not be checked.${skipped}`;
}
