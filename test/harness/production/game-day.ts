import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { ProductionCluster } from './production-cluster.ts';

const CALL = 'process.exit((await fetch(process.argv[1])).ok ? 0 : 1)';

/** Causes or heals a fault of a node, or of its link to another. */
export type Hook = (isInjected: boolean, node: string, to: string) => unknown;

/**
 * Ana writes the target file `production.yaml` and its token. Its hooks end and start the cluster's processes until the
 * result is disposed of. That allows two exercises of the standard day, and `more` can allow the others.
 */
export async function prepareGameDay(
  cluster: ProductionCluster,
  more: {
    readonly allow?: readonly string[];
    readonly hooks?: Readonly<Record<string, Hook>>;
  } = {},
): Promise<AsyncDisposable> {
  const ending =
    (signal: NodeJS.Signals): Hook =>
    (isInjected, name) => {
      const node = cluster.node(name);
      return isInjected ? node.stop(signal) : node.running || node.start();
    };
  const hooks: Readonly<Record<string, Hook>> = {
    'process.kill': ending('SIGKILL'),
    'process.stop': ending('SIGTERM'),
    ...more.hooks,
  };
  const server = createServer(({ url = '' }, response) => {
    const [, kind = '', action, node = '', to = ''] = url.split('/');
    Promise.resolve(hooks[kind]?.(action === 'inject', node, to)).then(
      () => response.end(),
      () => response.writeHead(500).end(),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const command = (kind: string, action: string) => {
    const names = kind.startsWith('network.') ? '{from}/{to}' : '{node}';
    return [process.execPath, '-e', CALL, `http://127.0.0.1:${port}/${kind}/${action}/${names}`];
  };
  const commands = Object.keys(hooks).map((kind) => [
    kind,
    { inject: command(kind, 'inject'), heal: command(kind, 'heal'), timeout: '2m' },
  ]);
  const { clusterId } = JSON.parse(
    await cluster.type('strongroom operator members list --format json'),
  );
  const target = {
    name: 'production',
    cluster: clusterId,
    'token-file': 'production.token',
    'ca-file': 'production-ca.pem',
    allow: ['kill', 'rolling-restart', 'transfer-leadership', 'rotate', ...(more.allow ?? [])],
    hooks: Object.fromEntries(commands),
  };
  writeFileSync(join(cluster.folder, 'production.yaml'), JSON.stringify(target));
  await cluster.type('strongroom chaos target production.yaml');
  return server;
}
