import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { CallName } from './load/calls.ts';
import type { HttpCall } from './load/http1-requests.ts';
import type { LoadPlan, LoadResult } from './load/measured-load.ts';
import { cpuMicrosecondsOfTree } from './measure.ts';
import type { StrongroomCluster } from './peers/strongroom.ts';
import type { Sample } from './report.ts';

const exec = promisify(execFile);

/** The generators. Each is a program that reads its plan as JSON and prints its result as JSON. */
const generators = {
  unary: fileURLToPath(new URL('load/http2-load.ts', import.meta.url)),
  pipelined: fileURLToPath(new URL('load/pipeline-load.ts', import.meta.url)),
  http1: fileURLToPath(new URL('load/http1-load.ts', import.meta.url)),
};

/** Number of secrets that the load writes and reads. */
export const KEYS = 10_000;

export type Generator = keyof typeof generators;

export interface NodeLoad {
  readonly generator: Generator;
  /** A call that the generator supports. */
  readonly call: CallName | HttpCall;
  readonly inFlight: number;
  readonly seconds: number;
}

/** Loads one node of a cluster. All comparisons of builds use it, so their figures are for the same load. */
export function loadNode(
  { token, pids }: Pick<StrongroomCluster, 'token' | 'pids'>,
  { grpcAddress, role }: { readonly grpcAddress: string; readonly role: string },
  load: NodeLoad,
): Promise<Sample> {
  const { generator, call, inFlight, seconds } = load;
  const plan = {
    urls: [`http://${grpcAddress}`],
    call,
    inFlight,
    seconds,
    warmupSeconds: 1,
    // HTTP/1.1 can only have one request in flight on each connection.
    connections: generator === 'http1' ? inFlight : Math.min(4, inFlight),
    headers: {
      authorization: `Bearer ${token}`,
      // Replicas are meant to answer from their own state.
      ...(role === 'replica' ? { 'x-strongroom-consistency': 'eventual' } : {}),
    },
    keys: KEYS,
    valueBytes: 256,
  };
  return runLoad(generator, plan, pids);
}

/** Stores all keys, because reads must find something. */
export async function fill(cluster: StrongroomCluster): Promise<void> {
  const leader = await cluster.leader();
  const load = { generator: 'pipelined', call: 'strongroom.put', inFlight: 256 } as const;
  await loadAllKeys((seconds) => loadNode(cluster, leader, { ...load, seconds }));
}

/**
 * Repeats a load until one run has reached all keys. Several short runs would leave gaps, because each
 * counts its keys up from a random start.
 */
export async function loadAllKeys(
  load: (seconds: number) => Promise<Sample>,
  keys = KEYS,
): Promise<void> {
  let seconds = 4;
  while ((await load(seconds)).perSecond * seconds < keys * 1.1) seconds *= 2;
}

/** Runs a generator in a process of its own beside the servers, and measures both. */
export async function runLoad(
  generator: Generator,
  plan: LoadPlan<string>,
  serverPids: readonly number[],
): Promise<Sample> {
  const before = cpuMicrosecondsOfTree(serverPids);
  const running = exec(process.execPath, [generators[generator]]);
  running.child.stdin?.end(JSON.stringify(plan));
  const { stdout } = await running;
  const used = cpuMicrosecondsOfTree(serverPids) - before;
  const result = JSON.parse(stdout) as LoadResult;
  if (result.operations === 0)
    throw new Error(`${plan.call} did nothing: ${result.firstError ?? 'no answer'}`);
  // The servers' time includes the warm-up, so it is divided by all operations.
  const share = result.seconds / (result.seconds + plan.warmupSeconds);
  return {
    perSecond: result.perSecond,
    p50Ms: result.p50Ms,
    p99Ms: result.p99Ms,
    serverCpuUs: (used * share) / result.operations,
    clientCpuUs: result.clientCpuMicroseconds,
    errors: result.errors,
  };
}
