// Measures the time that an audit target that hangs adds to a request while another target works.
//
//   npm run bench -- audit
//
// Two files on this disk record one request after the other. Then the second file is replaced by a target
// that accepts records and never confirms them. The first line is the minimum: a single file.

import { systemClock } from '../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../src/lib/telemetry/index.ts';
import { openFileSink } from '../src/plugins/audit-sinks/index.ts';
import type { AuditRecord, AuditSink } from '../src/vault/index.ts';
import { Auditor } from '../src/vault/request/audit-records/auditor.ts';
import { sinkOptions, temporaryFolder } from '../test/plugins/audit-sinks/chain-fixture.ts';
import { quantiles } from './measure.ts';

const REQUESTS = 5_000;
const fields = `"operation":"kv.put","path":"secret/data/${'a'.repeat(64)}","request":{}`;
const asked: AuditRecord = { type: 'request', members: [fields] };
const answered: AuditRecord = { type: 'response', members: [fields] };

using folder = temporaryFolder();
const parts = { clock: systemClock, log: quietLogger, metrics: quietMetrics };
const first = await openFileSink(sinkOptions(folder.path('first.log')));
const second = await openFileSink(sinkOptions(folder.path('second.log')));
const hanging: AuditSink = {
  name: 'hanging',
  kind: 'socket',
  target: 'nowhere',
  append: () => new Promise(() => {}),
  head: () => second.head(),
  close: () => Promise.resolve(),
};

// Keeps the process alive, as a node's listeners do.
const staying = setInterval(() => {}, 60_000);
for (const [what, sinks] of [
  ['one file', [first]],
  ['two files', [first, second]],
  ['one file, and one that hangs', [first, hanging]],
] as const) {
  const auditor = new Auditor(sinks, String, parts);
  const times: number[] = [];
  for (let at = 0; at < REQUESTS; at++) {
    const from = performance.now();
    await auditor.append(asked);
    await auditor.append(answered);
    times.push(performance.now() - from);
  }
  const { p50, p99 } = quantiles(times);
  const text = [p50, p99, Math.max(...times)].map((ms) => ms.toFixed(2)).join(', ');
  process.stdout.write(`${what}: ${text} ms a write (median, p99, most)\n`);
}
clearInterval(staying);
await Promise.all([first.close(), second.close()]);
