import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { isInLoopbackNetwork } from '../../scripts/loopback-only.ts';
import { eventually, freePortRow } from '../../src/cli/local-cluster/index.ts';
import { requireResponse, VaultHttp } from '../../src/client/vault-http/index.ts';
import { invariant } from '../../src/lib/index.ts';
import type { Cluster, StartOptions } from '../environments/environment.ts';
import { environmentOf } from '../environments/processes/process-environment.ts';
import { control } from '../faults/fault.ts';
import type { PlannedNode } from '../scenario/scenario.ts';
import type { ClusterFault, Plan, PlannedFault } from './plan.ts';
import { Program, type ProgramOptions, VAULT_PROGRAM } from './program.ts';

type Heal = () => Promise<void>;

/** What the consumers log in to. */
export interface Server extends AsyncDisposable {
  /** As `https://host:port`. Consumers that take only one use the first. */
  readonly addresses: readonly string[];
  readonly ca: string;
  readonly rootToken: string;
  inject(fault: PlannedFault<ClusterFault>): Promise<Heal>;
  /** The path of each successful request, from the audit logs. Batch tokens leave no other trace. */
  servedPaths(): Promise<readonly string[]>;
}

const voter = (name: string): PlannedNode => ({ name, kind: 'voter', region: 'east' });
const NODES: Readonly<Record<Plan['shape'], readonly PlannedNode[]>> = {
  voters: ['east-1', 'east-2', 'east-3'].map(voter),
  regions: [voter('east-1'), { name: 'west-1', kind: 'replica', region: 'west' }],
};

/** Starts a cluster, which leaves its logs in the heal plan's folder. */
export async function startStrongroom(
  shape: Plan['shape'],
  program: string,
  options: Omit<StartOptions, 'needs'>,
): Promise<Server> {
  await using stack = new AsyncDisposableStack();
  const cluster = await environmentOf(program).start(
    { nodes: NODES[shape], seal: 'dev', betweenRegions: undefined },
    { ...options, needs: new Set(['clock.offset']) },
  );
  stack.use(cluster);
  stack.defer(() => cluster.collect(options.healPlan.folder));
  const client = await cluster.client();
  const { nodes } = await client.call('cluster.discover', {});
  const all = nodes.map(({ apiAddress }) => `https://${apiAddress}`);
  const { token } = await client.call('token.create', {});
  if (shape === 'regions')
    await client.call('consistency.set', { outageMs: 3_600_000, outageRoles: { items: ['app'] } });
  const ca = (await cluster.trusted?.()) ?? '';
  const started = stack.move();
  return {
    addresses: shape === 'regions' ? all.slice(1) : all,
    ca,
    rootToken: token,
    inject: (fault) => inject(cluster, all, fault),
    async servedPaths() {
      const files = await Promise.all(
        cluster.nodes.map(async ({ name }) => (await cluster.auditFiles?.(name)) ?? []),
      );
      return await servedPathsIn(files.flat());
    },
    [Symbol.asyncDispose]: () => started.disposeAsync(),
  };
}

async function inject(
  cluster: Cluster,
  addresses: readonly string[],
  { kind, stepMs }: PlannedFault<ClusterFault>,
): Promise<Heal> {
  if (kind === 'cut-consumers') return await dropTraffic(addresses);
  const names = cluster.nodes.map(({ name }) => name);
  const { leader = 'east-1' } = await cluster.observe();
  if (kind === 'kill-leader') {
    await control(cluster, 'process').kill(leader);
    return () => control(cluster, 'process').start(leader);
  }
  if (stepMs !== 0) {
    const nodes = kind === 'step-all-clocks' ? names : [leader];
    await control(cluster, 'clock').addLayer(kind, nodes, { offsetMs: stepMs });
    return () => control(cluster, 'clock').removeLayer(kind);
  }
  const shape = { blocked: 'drop' } as const;
  const links = names
    .filter((name) => name !== leader)
    .flatMap((name) => [
      { from: name, to: leader, shape },
      { from: leader, to: name, shape },
    ]);
  await control(cluster, 'network').addLayer(kind, links);
  const reconnect = await dropTraffic(kind === 'cut-region' ? addresses.slice(0, 1) : []);
  return async () => {
    await reconnect();
    await control(cluster, 'network').removeLayer(kind);
  };
}

/** Starts HashiCorp Vault, to show what its own programs do there. It has one node, so each fault becomes a cut. */
export async function startVault(options: ProgramOptions): Promise<Server> {
  const { folder } = options;
  const address = `127.0.0.1:${await freePortRow(2)}`;
  const flags = `server -dev-tls -dev-tls-cert-dir=. -dev-root-token-id=root -dev-listen-address=${address}`;
  await using stack = new AsyncDisposableStack();
  stack.use(new Program([VAULT_PROGRAM, ...flags.split(' ')], options));
  const addresses = [`https://${address}`];
  const auditFile = join(folder, 'audit.log');
  let ca = '';
  await eventually(async () => {
    ca = await readFile(join(folder, 'vault-ca.pem'), 'utf8');
    using http = new VaultHttp({ addresses, ca, token: 'root' });
    const body = { type: 'file', options: { file_path: auditFile } };
    requireResponse(
      await http.send({ method: 'PUT', path: 'sys/audit/file', body }),
      'Cannot audit',
    );
    return true;
  }, 'Vault serves');
  const started = stack.move();
  return {
    addresses,
    ca,
    rootToken: 'root',
    inject: () => dropTraffic(addresses),
    servedPaths: () => servedPathsIn([auditFile]),
    [Symbol.asyncDispose]: () => started.disposeAsync(),
  };
}

/** A proxy would not do, because our clients discover the nodes' own addresses. */
async function dropTraffic(addresses: readonly string[]): Promise<Heal> {
  invariant(isInLoopbackNetwork(), 'the firewall belongs to the search');
  const change = async (verb: '-A' | '-D') => {
    for (const address of addresses)
      for (const side of ['--dport', '--sport']) {
        const rule = ['INPUT', '-p', 'tcp', side, new URL(address).port, '-j', 'DROP'];
        const env = { PATH: `${process.env['PATH']}:/usr/sbin:/sbin` };
        await promisify(execFile)('iptables', ['--wait', verb, ...rule], { env });
      }
  };
  await change('-A');
  return () => change('-D');
}

interface AuditRecord {
  readonly type: string;
  readonly error?: unknown;
  readonly path?: string;
  /** Where Vault has the path. */
  readonly request?: { readonly path?: string };
}

async function servedPathsIn(files: readonly string[]): Promise<readonly string[]> {
  const texts = await Promise.all(files.map((file) => readFile(file, 'utf8')));
  return texts
    .flatMap((text) => text.split('\n').slice(0, -1))
    .map((line) => JSON.parse(line) as AuditRecord)
    .filter(({ type, error }) => type === 'response' && !error)
    .map(({ path, request }) => path ?? request?.path ?? '');
}
