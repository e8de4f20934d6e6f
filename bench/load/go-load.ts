import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { cpuMicrosecondsOfTree } from '../measure.ts';

const exec = promisify(execFile);
const fileAt = (path: string) => fileURLToPath(new URL(`../../${path}`, import.meta.url));
const PROGRAM = fileAt('node_modules/.cache/go-load');

/** A request that the program in `bench/go/` repeats. */
export interface GoRequest {
  /**
   * `open` shares one connection, and `new` connects for each request. `grpc` uses our gRPC API. With `rush`, each
   * program connects, logs in with the body, and reads five secrets.
   */
  readonly client?: 'open' | 'new' | 'grpc' | 'rush';
  /** The request path, without `/v1/`. The generator replaces `{key}` with a number from 0 to `keys` - 1. */
  readonly path: string;
  readonly keys?: number;
  /** Without a body, the request is a read. */
  readonly body?: object;
  /** The client's certificate and its key, as PEM. */
  readonly certificate?: string;
  readonly privateKey?: string;
}

export interface GoPlan extends GoRequest {
  readonly urls: readonly string[];
  readonly caFile: string;
  readonly token: string;
  readonly workers: number;
  /** The load lasts for at least this time, and at least this number of requests. */
  readonly seconds?: number;
  readonly count?: number;
}

export interface GoResult {
  readonly operations: number;
  readonly errors: number;
  readonly firstError: string;
  readonly seconds: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** The protocol and the TLS group that were negotiated. */
  readonly transport: string;
  /** The servers' processor time for one request. */
  readonly serverCpuUs: number;
}

/** The first build downloads the libraries, so it needs the machine's network. */
export async function buildGoLoad(): Promise<void> {
  const PATH = `${process.env['PATH']}:${fileAt('node_modules/.go/bin')}`;
  await exec('go', ['build', '-buildvcs=false', '-o', PROGRAM, '.'], {
    cwd: fileAt('bench/go'),
    env: { ...process.env, PATH, CGO_ENABLED: '0' },
  });
}

export async function runGoLoad(plan: GoPlan, serverPids: readonly number[]): Promise<GoResult> {
  const beforeUs = cpuMicrosecondsOfTree(serverPids);
  // The library would take its settings from VAULT_ADDR and other variables.
  const running = exec(PROGRAM, [], { env: {} });
  const descriptors = fileAt('proto/descriptors.binpb');
  const body = JSON.stringify(plan.body);
  running.child.stdin?.end(JSON.stringify({ client: 'open', keys: 1, ...plan, body, descriptors }));
  const result = JSON.parse((await running).stdout) as Omit<GoResult, 'serverCpuUs'>;
  const usedUs = cpuMicrosecondsOfTree(serverPids) - beforeUs;
  return { ...result, serverCpuUs: usedUs / result.operations };
}
