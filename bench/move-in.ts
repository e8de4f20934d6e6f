// Measures the time and memory of `strongroom import snapshot` into one node, for a snapshot in OpenBao's format that
// this program writes.
//
//   NODE_OPTIONS=--max-old-space-size=10000 npm run bench -- move-in --secrets 1000000
import { parseArgs } from 'node:util';
import { startMovingIn } from '../test/cli/migration/snapshot/moving-in.ts';
import { kvEntries } from '../test/harness/written-snapshot.ts';
import { PeakMemory } from './measure.ts';

const { values: flags } = parseArgs({
  options: { secrets: { type: 'string', default: '100000' } },
});
const count = Number(flags.secrets);
const secrets = Array.from(
  { length: count },
  (_, at) =>
    [`team-${at % 1000}/s${at}`, [`{"password":"${String(at).padEnd(64, 'x')}"}`]] as const,
);

await using moving = await startMovingIn();
const file = await moving.snapshot(kvEntries(secrets));
const startedAt = performance.now();
const { child, ended } = moving.start(['import', 'snapshot', file, '--shares', '-']);
using peak = new PeakMemory([child.pid ?? 0]);
child.once('exit', () => peak[Symbol.dispose]());
const { status, out, err } = await ended;
if (status !== 0) throw new Error(`The import ended with status ${status}:\n${out}${err}`);
const seconds = ((performance.now() - startedAt) / 1000).toFixed(0);
console.log(`${out}\n${seconds} s, and at most ${peak.megabytes[0]?.toFixed(0)} MB in the command`);
