import type { ChildProcess } from 'node:child_process';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { freePortRow } from '../../../src/cli/local-cluster/index.ts';
import { type Endpoint, hasLoopbackNetwork, LoopbackNetwork } from '../loopback-network.ts';
import { processesIn, sendSignal } from '../processes-in.ts';
import { requirement } from '../requirements.ts';
import { ended, ServerFolder, untilAnswering } from './own-server.ts';

/** `scripts/setup.mjs` installs them. The first is the default. */
export const VAULT_VERSIONS = ['2.0.1', '1.19.0'] as const;
export type VaultVersion = (typeof VAULT_VERSIONS)[number];

/** Run it only in a `LoopbackNetwork`. */
export const vaultProgram = (version: VaultVersion = VAULT_VERSIONS[0]) =>
  fileURLToPath(new URL(`../../../node_modules/.vault-${version}/bin/vault`, import.meta.url));

export const hasHashicorpVault =
  requirement(
    'HashiCorp Vault',
    VAULT_VERSIONS.every((version) => existsSync(vaultProgram(version))),
    'get micromamba, with which `npm run test:long` installs it',
  ) && hasLoopbackNetwork();

export interface HashicorpVaultOptions {
  readonly version?: VaultVersion;
  /** `dev` is in memory, with the token "root" and `secret/`. `raft` is on disk, with three shares of which two unseal. */
  readonly storage?: 'dev' | 'raft';
  /** Servers of the test that Vault connects to. */
  readonly reach?: readonly Endpoint[];
  /** By default it gets its own. */
  readonly network?: LoopbackNetwork;
  /** More top-level settings of its configuration. */
  readonly config?: Readonly<Record<string, unknown>>;
  /** Adds a listener with TLS at `tlsUrl`, which asks for client certificates. */
  readonly identity?: Parameters<ServerFolder['writeIdentity']>[0];
}

export type HashicorpVault = Awaited<ReturnType<typeof startHashicorpVault>>;

type Json = ReturnType<typeof JSON.parse>;

/** A real HashiCorp Vault, unsealed and active, that can reach only loopback. It is deleted at the end of its scope. */
export async function startHashicorpVault(options: HashicorpVaultOptions = {}) {
  const { version = VAULT_VERSIONS[0], storage = 'dev' } = options;
  const network = options.network ?? (await LoopbackNetwork.start());
  const folder = new ServerFolder('hashicorp-vault');
  const port = await freePortRow(4);
  const url = `http://127.0.0.1:${port}`;
  const flags = configure(folder, port, options);
  const log = () => readFileSync(folder.file('log'), 'utf8');
  let token = 'root';
  let shares: readonly string[] = [];
  let child: ChildProcess | undefined;

  async function request(method: string, path: string, body?: unknown, as = token) {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
    const response = await fetch(`${url}/v1/${path}`, {
      method,
      headers: { 'content-type': type, 'x-vault-token': as },
      ...(body !== undefined && { body: JSON.stringify(body) }),
    });
    const text = await response.text();
    const isJson = text !== '' && response.headers.get('content-type') === 'application/json';
    return { status: response.status, body: (isJson ? JSON.parse(text) : text) as Json };
  }
  async function call(method: string, path: string, body?: unknown, as = token): Promise<Json> {
    const response = await request(method, path, body, as);
    if (response.status < 300) return response.body;
    throw new Error(`${method} ${path}: ${response.status} ${JSON.stringify(response.body)}`);
  }
  async function start(): Promise<void> {
    const output = openSync(folder.file('log'), 'a');
    child = network.spawn(vaultProgram(version), flags, {
      stdio: ['ignore', output, output],
      env: { AWS_EC2_METADATA_DISABLED: 'true' },
    });
    closeSync(output);
    const status = await untilAnswering(child, () => call('GET', 'sys/seal-status'));
    if (storage === 'dev') return untilAnswering(child, () => call('GET', 'secret/config'));
    if (!status.initialized) {
      const created = await call('PUT', 'sys/init', { secret_shares: 3, secret_threshold: 2 });
      token = created.root_token;
      shares = created.keys_base64;
    }
    for (const key of shares.slice(0, 2)) await call('PUT', 'sys/unseal', { key });
    await untilAnswering(child, () => call('GET', 'sys/mounts'));
  }
  async function kill(): Promise<void> {
    if (child?.signalCode === null) await ended(child, 'SIGKILL');
    // Vault's plug-ins outlive it. Our nodes may run the same files, but with another home.
    const own = new Set(processesIn(network.home).map(({ pid }) => pid));
    for (const { pid } of processesIn(folder.file('plugins')))
      if (own.has(pid)) sendSignal('SIGKILL', pid);
  }
  async function dispose(): Promise<void> {
    await kill();
    if (options.network === undefined) await network[Symbol.asyncDispose]();
    folder[Symbol.dispose]();
  }

  try {
    await network.expose(port, port + 2);
    await network.reach(...(options.reach ?? []));
    await start();
  } catch (cause) {
    const output = child === undefined ? '' : log();
    await dispose();
    throw new Error(`Vault ${version} did not start\n${output}`, { cause });
  }
  return {
    version,
    url,
    tlsUrl: `https://127.0.0.1:${port + 2}`,
    token,
    /** In base64; none with `dev`. */
    shares,
    network,
    pluginFolder: folder.file('plugins'),
    log,
    /** Sends a request to a path below `/v1/`, by default as root. */
    request,
    /** Like `request`, but returns the body, and rejects if the request failed. */
    call,
    /** Runs Vault's command line, by default as root against this server. */
    cli: (args: readonly string[], env: NodeJS.ProcessEnv = {}) =>
      network.run(vaultProgram(version), args, {
        env: { VAULT_ADDR: url, VAULT_TOKEN: token, ...env },
      }),
    /** Stops it like a crash. */
    kill,
    /** Starts it again on the same port, and unseals it. */
    start,
    [Symbol.asyncDispose]: dispose,
  };
}

/** Writes the configuration, and returns the arguments that start the server. */
function configure(folder: ServerFolder, port: number, options: HashicorpVaultOptions): string[] {
  const address = `127.0.0.1:${port}`;
  const isRaft = options.storage === 'raft';
  for (const name of ['plugins', 'data']) mkdirSync(folder.file(name));
  const listener: object[] = isRaft ? [{ tcp: { address, tls_disable: true } }] : [];
  if (options.identity !== undefined) {
    const { certificate, privateKey } = folder.writeIdentity(options.identity);
    const files = { tls_cert_file: certificate, tls_key_file: privateKey };
    listener.push({ tcp: { address: `127.0.0.1:${port + 2}`, ...files } });
  }
  const config = {
    disable_mlock: true,
    plugin_directory: folder.file('plugins'),
    ...(listener.length > 0 && { listener }),
    ...(isRaft && {
      api_addr: `http://${address}`,
      cluster_addr: `https://127.0.0.1:${port + 1}`,
      storage: { raft: { path: folder.file('data'), node_id: 'a', performance_multiplier: '1' } },
    }),
    ...options.config,
  };
  writeFileSync(folder.file('config.json'), JSON.stringify(config));
  const dev = [
    '-dev',
    '-dev-no-store-token',
    '-dev-root-token-id=root',
    `-dev-listen-address=${address}`,
  ];
  return ['server', `-config=${folder.file('config.json')}`, ...(isRaft ? [] : dev)];
}
