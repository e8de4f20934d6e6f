import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { FileRecords } from './file-records.ts';

/** The times of the longest files, for a clone that has measured none. */
export const COMMITTED_TIMES = 'test/harness/runs/times.json';
const COMMITTED_SECONDS_MIN = 120;

export const measuredTimes = new FileRecords<number>('seconds');

/** Returns the seconds that each file took when it last passed. */
export function fileTimes(): ReadonlyMap<string, number> {
  const committed = JSON.parse(readFileSync(COMMITTED_TIMES, 'utf8')) as Record<string, number>;
  return new Map([...Object.entries(committed), ...measuredTimes.read()]);
}

/** `npm run test:times` */
function updateCommittedTimes(): void {
  const longest = [...fileTimes()]
    .filter(
      ([id, seconds]) => seconds >= COMMITTED_SECONDS_MIN && existsSync(id.replace(/^\w+:/, '')),
    )
    .map(([id, seconds]) => [id, Math.round(seconds)] as const)
    .sort(([, a], [, b]) => b - a);
  writeFileSync(COMMITTED_TIMES, `${JSON.stringify(Object.fromEntries(longest), null, 2)}\n`);
}

if (process.argv[1] === import.meta.filename) updateCommittedTimes();
