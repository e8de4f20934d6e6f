import { execFile } from 'node:child_process';
import type { TestCluster } from './cluster.ts';

export interface Outcome {
  readonly status: number;
  readonly out: string;
  readonly err: string;
}

/** Runs `strongroom` as people do, with a cluster and a home folder of its own. */
export function strongroom(
  cluster: TestCluster,
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
  program = 'dist/cli/main.js',
): Promise<Outcome> {
  const env = {
    PATH: process.env['PATH'],
    HOME: cluster.folder,
    STRONGROOM_ADDR: cluster.addresses.join(','),
    STRONGROOM_CACERT: cluster.caFile,
    STRONGROOM_TOKEN: cluster.rootToken,
    ...environment,
  };
  return new Promise((resolve) => {
    const command = [program, ...args];
    execFile(process.execPath, command, { env, encoding: 'utf8' }, (error, out, err) =>
      resolve({ status: Number(error?.code ?? 0), out, err }),
    );
  });
}
