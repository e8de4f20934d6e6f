import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { ProductionCluster } from './production-cluster.ts';

const CALL = 'process.exit((await fetch(process.argv[1])).ok ? 0 : 1)';

/**
 * Ana writes the target file `production.yaml` and its token. Its hooks end and start the cluster's processes until the
 * result is disposed of. That allows two exercises of the standard day: the fail-over and the restart.
 */
export async function prepareGameDay(cluster: ProductionCluster): Promise<AsyncDisposable> {
  const down = new Set<string>();
  const act = async (action: string, name: string) => {
    if (action === 'start') return down.delete(name) && (await cluster.node(name).start());
    down.add(name);
    return await cluster.node(name).stop(action === 'kill' ? 'SIGKILL' : 'SIGTERM');
  };
  const server = createServer(({ url = '' }, response) => {
    const [, action = '', name = ''] = url.split('/');
    act(action, name).then(
      () => response.end(),
      () => response.writeHead(500).end(),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const command = (action: string) => [
    process.execPath,
    '-e',
    CALL,
    `http://127.0.0.1:${port}/${action}/{node}`,
  ];
  const hook = (action: string) => ({
    inject: command(action),
    heal: command('start'),
    timeout: '2m',
  });
  const { clusterId } = JSON.parse(
    await cluster.type('strongroom operator members list --format json'),
  );
  const target = {
    name: 'production',
    cluster: clusterId,
    'token-file': 'production.token',
    'ca-file': 'production-ca.pem',
    allow: ['kill', 'rolling-restart', 'transfer-leadership', 'rotate'],
    hooks: { 'process.kill': hook('kill'), 'process.stop': hook('stop') },
  };
  writeFileSync(join(cluster.folder, 'production.yaml'), JSON.stringify(target));
  await cluster.type('strongroom chaos target production.yaml');
  return server;
}
