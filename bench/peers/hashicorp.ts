import type { ChildProcess } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePortRow } from '../../src/cli/local-cluster/index.ts';
import { VaultHttp } from '../../src/client/vault-http/index.ts';
import { LoopbackNetwork } from '../../test/harness/loopback-network.ts';
import { vaultProgram } from '../../test/harness/servers/hashicorp-vault.ts';
import { ended, ServerFolder, serverIdentity } from '../../test/harness/servers/own-server.ts';

/** Three voters that offer Vault's API over TLS. */
export interface HttpCluster {
  readonly token: string;
  readonly caFile: string;
  readonly ca: string;
  nodes(): readonly { readonly url: string; readonly pid: number }[];
  /** Starts and unseals nodes that were killed. */
  restart(): Promise<void>;
  restartAll(): Promise<void>;
}

const WAIT_MS_MAX = 120_000;

/**
 * Starts three voters of HashiCorp Vault with an audit file, and KV version 2 at `secret/`. The caller has to run in a
 * loopback network itself, because no port is relayed.
 * @param multiplier Vault's `performance_multiplier`, which scales its Raft timeouts.
 */
export async function startHashicorp(multiplier: string): Promise<HttpCluster & AsyncDisposable> {
  const network = await LoopbackNetwork.start();
  const folder = new ServerFolder('bench-vault');
  const identity = await serverIdentity();
  const files = folder.writeIdentity(identity);
  const basePort = await freePortRow(6);
  const ports = [0, 2, 4].map((offset) => basePort + offset);
  const children = new Map<number, ChildProcess>();
  const access = { ca: identity.ca, token: '' };
  const call = <Body>(port: number, path: string, body?: object) =>
    retry(() => send<Body>(access, urlOf(port), path, body));
  const launch = (port: number) => {
    const config = writeConfig(folder.file(`${port}`), port, files, multiplier);
    // Linux divides busy cores between sessions, and each of our nodes has its own, too.
    const options = { cwd: folder.file(`${port}`), stdio: 'ignore', detached: true } as const;
    children.set(port, network.spawn(vaultProgram(), ['server', `-config=${config}`], options));
  };
  const dispose = async () => {
    await network[Symbol.asyncDispose]();
    folder[Symbol.dispose]();
  };
  try {
    for (const port of ports) launch(port);
    const counts = { secret_shares: 1, secret_threshold: 1 };
    const created = await call<{ keys: string[]; root_token: string }>(
      basePort,
      'sys/init',
      counts,
    );
    access.token = created.root_token;
    const unseal = (port: number) => call(port, 'sys/unseal', { key: created.keys[0] });
    await unseal(basePort);
    await call(basePort, 'sys/mounts/secret', { type: 'kv-v2' });
    // The path is relative, so each node has its own file.
    await call(basePort, 'sys/audit/file', { type: 'file', options: { file_path: 'audit.log' } });
    for (const port of ports.slice(1)) {
      const leader = { leader_api_addr: urlOf(basePort), leader_ca_cert: identity.ca };
      await call(port, 'sys/storage/raft/join', leader);
      await unseal(port);
    }
    await retry(async () => {
      const path = 'sys/storage/raft/autopilot/state';
      const { data } = await call<{ data: { voters: string[] } }>(basePort, path);
      if (data.voters.length < ports.length) throw new Error('Vault has too few voters');
    });
    const restart = async () => {
      for (const port of ports.filter((one) => children.get(one)?.signalCode)) {
        launch(port);
        await unseal(port);
      }
    };
    return {
      ...access,
      caFile: files.ca,
      nodes: () => [...children].map(([port, { pid = 0 }]) => ({ url: urlOf(port), pid })),
      restart,
      async restartAll() {
        for (const child of children.values()) await ended(child, 'SIGKILL');
        await restart();
      },
      [Symbol.asyncDispose]: dispose,
    };
  } catch (error) {
    await dispose();
    throw error;
  }
}

/** Reads a path, or writes the body to it, on a new connection. @throws Error unless it succeeds */
export async function send<Body>(
  { ca, token }: Pick<HttpCluster, 'ca' | 'token'>,
  url: string,
  path: string,
  body?: object,
): Promise<Body> {
  using http = new VaultHttp({ addresses: [url], token, ca });
  const response = await http.send(body ? { method: 'POST', path, body } : { method: 'GET', path });
  if (response.status >= 300) throw new Error(`${url} answered ${path} with ${response.status}`);
  return response.body as Body;
}

export function stateOf(cluster: HttpCluster, url: string) {
  return send<{ is_self?: boolean; raft_applied_index: number }>(cluster, url, 'sys/leader');
}

export function leaderOf(cluster: HttpCluster) {
  return retry(async () => {
    for (const node of cluster.nodes()) if ((await stateOf(cluster, node.url)).is_self) return node;
    throw new Error('The cluster has no leader');
  });
}

export async function retry<Result>(attempt: () => Promise<Result>): Promise<Result> {
  const deadlineMs = performance.now() + WAIT_MS_MAX;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() > deadlineMs) throw error;
      await sleep(200);
    }
  }
}

const urlOf = (port: number) => `https://127.0.0.1:${port}`;

function writeConfig(
  path: string,
  port: number,
  files: ReturnType<ServerFolder['writeIdentity']>,
  multiplier: string,
): string {
  const tls = { tls_cert_file: files.certificate, tls_key_file: files.privateKey };
  const config = {
    disable_mlock: true,
    api_addr: urlOf(port),
    cluster_addr: urlOf(port + 1),
    listener: { tcp: { address: `127.0.0.1:${port}`, ...tls } },
    storage: { raft: { path, node_id: `${port}`, performance_multiplier: multiplier } },
  };
  mkdirSync(path, { recursive: true });
  writeFileSync(`${path}/config.json`, JSON.stringify(config));
  return `${path}/config.json`;
}
