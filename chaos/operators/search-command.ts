/** Flags and helpers for the searches over real processes. */
import { wrongFlag } from '../../scripts/run-script.ts';
import { MutatedCopy } from '../seeded/mutated-copy.ts';
import type { Patch } from '../seeded/seeded-fault.ts';

export const searchFlags = {
  seed: { type: 'string', default: '1' },
  'keep-going': { type: 'boolean', default: false },
  plant: { type: 'string' },
  program: { type: 'string' },
  out: { type: 'string', default: 'chaos-runs' },
  verbose: { type: 'boolean', default: false },
} as const;

export const print = (line: string) => void process.stdout.write(`${line}\n`);

export function countOf(flag: string, text: string): number {
  if (!/^[1-9]\d{0,8}$/.test(text)) throw wrongFlag(`--${flag} must be a whole number above 0`);
  return Number(text);
}

/** Fires on Ctrl-C and on SIGTERM. */
export function interruption(): AbortSignal {
  const interrupted = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM'] as const) process.once(name, () => interrupted.abort());
  return interrupted.signal;
}

/** Returns a copy of the project with the bug that `--plant` names. */
export function planted(
  bugs: ReadonlyMap<string, readonly Patch[]>,
  name: string | undefined,
): MutatedCopy | undefined {
  if (name === undefined) return undefined;
  const patches = bugs.get(name);
  if (patches === undefined)
    throw wrongFlag(`--plant must be one of ${[...bugs.keys()].join(', ')}`);
  return new MutatedCopy(process.cwd(), patches);
}
