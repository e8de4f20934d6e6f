import { execFileSync } from 'node:child_process';
import { onTestFinished } from 'vitest';
import { strongroomProgram } from '../../harness/brokered-shop.ts';
import { rootToken } from '../../harness/development-node.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { type Tour } from './journey.ts';
import { type Site } from './site.ts';

/** Runs a line of shell as a user of the command line. */
export function shell({ origin, namespace }: Site, line: string, token = rootToken): string {
  const env = {
    PATH: process.env['PATH'],
    HOME: temporaryFolder(),
    STRONGROOM_ADDR: origin,
    STRONGROOM_NAMESPACE: namespace,
    STRONGROOM_TOKEN: token,
  };
  const script = `strongroom() { "${process.execPath}" "${strongroomProgram}" --insecure-plaintext "$@"; }\n${line}`;
  return execFileSync('sh', ['-ec', script], { env, encoding: 'utf8' }).trim();
}

/** Stops a server after the run. A tenant reaches the node's own machine only if its profile says so. */
export async function reachable<Server extends AsyncDisposable>(site: Site, server: Server) {
  onTestFinished(async () => await server[Symbol.asyncDispose]());
  if (site.namespace !== '')
    shell(
      { ...site, namespace: '' },
      `strongroom write sys/tenants/profiles/local networks=127.0.0.0/8
      strongroom write sys/tenants/assignments/${site.namespace} profile=local`,
    );
  return server;
}

export async function follow({ press }: Tour, ...names: (string | RegExp)[]) {
  for (const name of names) await press(name);
}
