// 200 tenants share three voters. Compares the latency of 199 of them while the last one is careless with that of a quiet
// run. Fails if their p99 is over three times as high, if they get an error, or if an election happens.
//
//   npm run bench -- tenants
//   npm run bench -- tenants --seconds 60     a longer quiet run
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { LocalCluster } from '../chaos/index.ts';
import { type Experience, shareCluster } from '../test/harness/careless-tenant/shared-cluster.ts';
import { quantiles } from './measure.ts';
import { renderTable } from './report.ts';

const RATIO_MAX = 3;
const LOWEST_PRIORITY = 19;
const WARM_UP_MS = 10_000;

const { values: flags } = parseArgs({ options: { seconds: { type: 'string', default: '30' } } });

await using cluster = await LocalCluster.start({ voters: 3 });
const shared = await shareCluster(cluster, LOWEST_PRIORITY);
await shared.withOthers(() => sleep(WARM_UP_MS));
const firstTerm = await shared.term();
const quiet = await shared.withOthers(() => sleep(Number(flags.seconds) * 1000));
const rows = [['one tenant', 'its outcome', 'requests', 'errors', 'p50, ms', 'p99, ms', 'ratio']];
rows.push(rowOf('is quiet', '', quiet));
const acts: Experience[] = [];
for await (const { act, outcome, ...experience } of shared.carelessActs()) {
  process.stderr.write(`${act}: ${outcome}\n`);
  rows.push(rowOf(act, outcome, experience));
  acts.push(experience);
}
const all: Experience = {
  latenciesMs: acts.flatMap(({ latenciesMs }) => latenciesMs),
  errors: acts.flatMap(({ errors }) => errors),
};
process.stdout.write(renderTable([...rows, rowOf('does all of this', '', all)]));

const failures = [
  ...(ratioOf(all) > RATIO_MAX ? [`The others' p99 is over ${RATIO_MAX} times the quiet one`] : []),
  ...((await shared.term()) === firstTerm ? [] : ['An election has happened']),
  ...[...quiet.errors, ...all.errors].slice(0, 10),
];
for (const failure of failures) process.stderr.write(`${failure}\n`);
if (failures.length > 0) process.exitCode = 1;

function ratioOf({ latenciesMs }: Experience): number {
  return quantiles(latenciesMs).p99 / quantiles(quiet.latenciesMs).p99;
}

function rowOf(name: string, outcome: string, experience: Experience): string[] {
  const { latenciesMs, errors } = experience;
  const { p50, p99 } = quantiles(latenciesMs);
  const figures = [p50, p99, ratioOf(experience)].map((figure) => figure.toFixed(1));
  return [name, outcome, `${latenciesMs.length}`, `${errors.length}`, ...figures];
}
