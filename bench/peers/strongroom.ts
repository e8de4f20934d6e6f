import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { freePortRow } from '../../src/cli/local-cluster/index.ts';
import { connect, type StrongroomClient } from '../../src/client/index.ts';
import type { HttpCluster } from './hashicorp.ts';

const exec = promisify(execFile);
const builtHere = fileURLToPath(new URL('../../dist', import.meta.url));

export interface BenchNode {
  readonly id: number;
  readonly role: string;
  readonly grpcAddress: string;
  readonly pid: number;
  readonly dataDir: string;
}

/** The parts of a node's configuration file that benchmarks change. */
interface NodeFile {
  readonly raft?: object;
  readonly audit: { readonly files: readonly object[] };
}

/** A running local cluster with encryption, policy and audit on. */
export interface StrongroomCluster extends AsyncDisposable {
  readonly nodes: readonly BenchNode[];
  readonly token: string;
  readonly caFile: string;
  readonly urlOf: (node: Pick<BenchNode, 'grpcAddress'>) => string;
  /** Knows all voters, and holds the root token. */
  readonly client: StrongroomClient;
  readonly pids: readonly number[];
  readonly replicas: readonly BenchNode[];
  /** The current leader, looked up for each call. */
  leader(): Promise<BenchNode>;
  /** Starts nodes that were killed. */
  restart(): Promise<void>;
  /** Restarts all nodes with a changed configuration. */
  reconfigure(change: (config: NodeFile) => NodeFile): Promise<void>;
}

/** @throws Error with the message of `strongroom up` if that fails. */
export async function startStrongroom(options: {
  readonly basePort: number;
  readonly replicas: number;
  /** By default, three. */
  readonly voters?: number;
  /** Folder with the `cli/main.js` of another build. */
  readonly dist?: string;
  /** Node's executable; by default, that of this process. */
  readonly node?: string | undefined;
  /** Whether clients use TLS; otherwise plain text. */
  readonly tls?: boolean;
  /** Whether its audit files are set to `sync`. */
  readonly syncsAudit?: boolean;
}): Promise<StrongroomCluster> {
  const isSecure = options.tls === true;
  const urlOf = ({ grpcAddress }: Pick<BenchNode, 'grpcAddress'>) =>
    `${isSecure ? 'https' : 'http'}://${grpcAddress}`;
  const runtime = options.node ?? process.execPath;
  const cli = join(options.dist ?? builtHere, 'cli', 'main.js');
  const folder = await mkdtemp(join(tmpdir(), 'strongroom-bench-'));
  const data = join(folder, 'data');
  const up = async () => {
    const replicas =
      options.replicas === 0 ? ['--no-replicas'] : ['--replica', `west=${options.replicas}`];
    const { stdout } = await exec(
      runtime,
      [
        cli,
        'up',
        '--detach',
        '--format',
        'json',
        '--data',
        data,
        '--base-port',
        String(options.basePort),
        ...(isSecure ? [] : ['--insecure-plaintext']),
        ...(options.voters === undefined ? [] : ['--voters', String(options.voters)]),
        ...replicas,
      ],
      { maxBuffer: 16 << 20 },
    );
    return JSON.parse(stdout) as { nodes: BenchNode[]; rootTokenFile: string; caFile: string };
  };
  const down = () => exec(runtime, [cli, 'down', '--data', data]);
  const stop = async () => {
    await down().catch(() => {});
    await rm(folder, { recursive: true, force: true });
  };
  const upWith = async (nodes: readonly BenchNode[], change: (config: NodeFile) => NodeFile) => {
    await down();
    for (const { dataDir } of nodes) {
      const file = join(dataDir, '..', 'node.json');
      await writeFile(file, JSON.stringify(change(JSON.parse(await readFile(file, 'utf8')))));
    }
    return await up();
  };
  const start = async () => {
    const first = await up();
    return options.syncsAudit === true ? await upWith(first.nodes, withSyncedAudit) : first;
  };
  let document = await start().catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  const token = (await readFile(document.rootTokenFile, 'utf8')).trim();
  const client = await connect({
    addresses: document.nodes.filter((node) => node.role !== 'replica').map(urlOf),
    ...(isSecure ? { ca: await readFile(document.caFile, 'utf8') } : {}),
    token,
  });
  return {
    get nodes() {
      return document.nodes;
    },
    get pids() {
      return document.nodes.map((node) => node.pid);
    },
    get replicas() {
      return document.nodes.filter((node) => node.role === 'replica');
    },
    token,
    caFile: document.caFile,
    urlOf,
    client,
    async leader() {
      const { members } = await client.call('cluster.status', {});
      const leader = (members as readonly { node: number; role: string }[]).find(
        (member) => member.role === 'leader',
      );
      const node = document.nodes.find((one) => one.id === leader?.node);
      if (node === undefined) throw new Error('The leader is not one of the local nodes');
      return node;
    },
    async restart() {
      document = await up();
    },
    async reconfigure(change) {
      document = await upWith(document.nodes, change);
    },
    async [Symbol.asyncDispose]() {
      await client.close();
      await stop();
    },
  };
}

/** Starts voters with TLS, for the same load as Vault's. @param dist the folder of another build */
export async function startOverHttp(
  voters: number,
  dist = builtHere,
): Promise<HttpCluster & AsyncDisposable> {
  const basePort = await freePortRow(30);
  const own = await startStrongroom({ basePort, voters, replicas: 0, tls: true, dist });
  return {
    token: own.token,
    caFile: own.caFile,
    ca: await readFile(own.caFile, 'utf8'),
    nodes: () => own.nodes.map((node) => ({ url: own.urlOf(node), pid: node.pid })),
    restart: () => own.restart(),
    restartAll: () => own.reconfigure((config) => config),
    [Symbol.asyncDispose]: () => own[Symbol.asyncDispose](),
  };
}

function withSyncedAudit(config: NodeFile): NodeFile {
  const files = config.audit.files.map((file) => ({ ...file, sync: true }));
  return { ...config, audit: { ...config.audit, files } };
}
