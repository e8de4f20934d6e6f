import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { cpuMicrosecondsOfTree } from '../measure.ts';
import type { Sample } from '../report.ts';
import { type HttpPlan, requestsOf } from './http1-requests.ts';

/** Sends the requests of a file in turn, and prints a line of figures at the end. */
const SCRIPT = String.raw`
local requests, sent = {}, 0
function init(args)
  for text in io.open(args[1]):read('*a'):gmatch('[^\1]+') do requests[#requests + 1] = text end
  sent = tonumber(args[2])
end
function request()
  sent = sent + 1
  return requests[sent % #requests + 1]
end
function done(summary, latency)
  local e = summary.errors
  print(summary.requests, summary.duration, latency:percentile(50), latency:percentile(99),
    os.clock() * 1e6, e.connect + e.read + e.write + e.status + e.timeout)
end
`;

/** Loads the first URL of the plan with `wrk`, and measures both sides. */
export async function runWrk(plan: HttpPlan, serverPids: readonly number[]): Promise<Sample> {
  // The requests contain a token, so they are in a private folder and not among the arguments.
  const folder = await mkdtemp(join(tmpdir(), 'strongroom-wrk-'));
  try {
    const requestOf = requestsOf(plan);
    const requests = Array.from({ length: plan.keys }, (_, key) => requestOf(key));
    await writeFile(join(folder, 'requests'), requests.join('\u0001'));
    await writeFile(join(folder, 'load.lua'), SCRIPT);
    const flags = ['-t1', `-c${plan.connections}`, `-d${Math.ceil(plan.seconds)}s`, '-sload.lua'];
    const firstKey = Math.floor(Math.random() * plan.keys);
    const args = [...flags, plan.urls[0] ?? '', 'requests', String(firstKey)];
    const before = cpuMicrosecondsOfTree(serverPids);
    const { stdout } = await promisify(execFile)('wrk', args, { cwd: folder });
    return sampleOf(stdout, cpuMicrosecondsOfTree(serverPids) - before);
  } finally {
    await rm(folder, { recursive: true });
  }
}

function sampleOf(output: string, serverUs: number): Sample {
  const figures = output.trim().split('\n').at(-1)?.split('\t').map(Number) ?? [];
  const [answered = 0, durationUs = 0, p50Us = 0, p99Us = 0, clientUs = 0, errors = 0] = figures;
  const operations = answered - errors;
  if (!(operations > 0)) throw new Error(`wrk got no successful answer:\n${output}`);
  return {
    perSecond: (operations * 1e6) / durationUs,
    p50Ms: p50Us / 1000,
    p99Ms: p99Us / 1000,
    serverCpuUs: serverUs / operations,
    clientCpuUs: clientUs / operations,
    errors,
  };
}
