import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from '../../../test/harness/temporary-folder.ts';

const STEADY_RATE = /(?<=^steady:\n(?: .*\n)* +- write-rate > )[\d.]+/m;

/**
 * Returns the file of a copy of a library's scenario, whose faults begin at any rate of writes above zero. A busy machine
 * may miss the original's rate, and the run would then end before its checks.
 */
export function atAnyRate(name: string): string {
  const file = join(temporaryFolder(), `${name}.yaml`);
  const text = readFileSync(new URL(`../../scenarios/${name}.yaml`, import.meta.url), 'utf8');
  writeFileSync(file, text.replace(STEADY_RATE, '0'));
  return file;
}
