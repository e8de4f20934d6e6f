import { readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { StrongroomError } from '../../src/lib/index.ts';
import { busyMachine } from '../runner/busy-machine.ts';
import { readRecord } from '../runner/read-record.ts';
import { type DayRecord, type DayResult, daySchema } from './day-record.ts';
import { DAY_NAME } from './plan-day.ts';

/**
 * @param path the folder of a standard day, or its report or record.
 * @throws StrongroomError `cli.file-unreadable`
 */
export async function readDay(path: string): Promise<DayResult> {
  const record: DayRecord = await readRecord(/\.(?:html|json)$/.test(path) ? dirname(path) : path);
  const parsed = daySchema.safeParse(record.day);
  if (parsed.success) return { ...parsed.data, wasBusy: busyMachine(record) !== undefined };
  throw new StrongroomError('cli.file-unreadable', `${path} is not the result of a standard day`);
}

/** Returns the cluster's latest day in the folder of all runs, except for interrupted ones. */
export async function latestDay(runs: string, cluster: string): Promise<DayResult | undefined> {
  const names = await readdir(runs).catch((): string[] => []);
  // The names continue with the time.
  for (const name of names
    .filter((one) => one.startsWith(DAY_NAME))
    .sort()
    .reverse()) {
    const day = await readDay(join(runs, name)).catch(() => undefined);
    if (day?.cluster === cluster && day.verdict !== 'interrupted') return day;
  }
  return undefined;
}
