import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createWriteStream, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { strongroomProgram } from '../../heal/program-files.ts';
import type { AgentControl, AgentFile, AgentLogin } from '../fault-controls.ts';
import type { LocalCluster } from './local-cluster.ts';
import { hasFileSizeLimit, isSilentThrough } from './system-signs.ts';
import { TcpProxy } from './tcp-proxy.ts';

/** Space on an almost full disk: less than any file of a program needs. */
const LEFT_BYTES = 16;

/**
 * An agent that runs next to the nodes and writes secrets to files, with a proxy between it and each node. Its files
 * are deleted with the cluster's folder.
 */
export class ChaosAgent implements AgentControl, AsyncDisposable {
  readonly #folder: string;
  readonly #files: string;
  readonly #caFile: string;
  /** Main module of the build that the nodes also run. */
  readonly #program: string;
  readonly #proxies: readonly TcpProxy[];
  #child: ChildProcess | undefined;
  /** The latest process, even if it was killed. */
  #latest: ChildProcess | undefined;
  readonly #nodePorts: readonly number[];
  #isFull = false;

  static async prepare({ folder, caFile, addresses, program }: LocalCluster): Promise<ChaosAgent> {
    const ports = addresses.map((address) => Number(address.split(':').pop()));
    const proxies = await Promise.all(ports.map((port) => TcpProxy.listen({ port })));
    return new ChaosAgent(
      join(folder, 'agent'),
      caFile,
      program ?? strongroomProgram,
      proxies,
      ports,
    );
  }

  private constructor(
    folder: string,
    caFile: string,
    program: string,
    proxies: readonly TcpProxy[],
    nodePorts: readonly number[],
  ) {
    this.#nodePorts = nodePorts;
    this.#program = program;
    this.#folder = folder;
    this.#files = join(folder, 'files');
    this.#caFile = caFile;
    this.#proxies = proxies;
    mkdirSync(this.#files, { recursive: true });
  }

  pathOf(name: string): string {
    return join(this.#files, name);
  }

  async supply(
    { mount, roleId, secretId }: AgentLogin,
    files: readonly AgentFile[],
  ): Promise<void> {
    const written = {
      role: join(this.#folder, 'role-id'),
      secret: join(this.#folder, 'secret-id'),
    };
    writeFileSync(written.role, roleId, { mode: 0o600 });
    writeFileSync(written.secret, secretId, { mode: 0o600 });
    const config = {
      vault: {
        address: this.#proxies.map(({ port }) => `https://127.0.0.1:${port}`).join(','),
        ca_cert: this.#caFile,
      },
      auto_auth: {
        method: {
          type: 'approle',
          mount_path: `auth/${mount}`,
          config: { role_id_file_path: written.role, secret_id_file_path: written.secret },
        },
      },
      // The agent may be killed while no node responds. It then continues with its cached secrets.
      cache: { persist: { type: 'file', path: join(this.#folder, 'kept') } },
      template: files.map(({ name, contents }) => ({ contents, destination: this.pathOf(name) })),
    };
    writeFileSync(this.#configFile, JSON.stringify(config), { mode: 0o600 });
    await this.start();
  }

  async start(): Promise<void> {
    if (this.#child !== undefined) return;
    const child = spawn(process.execPath, [this.#program, 'agent', '--config', this.#configFile], {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { PATH: process.env['PATH'] },
    });
    this.#child = child;
    this.#latest = child;
    // This process writes the log, because the agent itself may have no disk space.
    const log = createWriteStream(this.logFile, { flags: 'a' });
    child.stdout.pipe(log, { end: false });
    child.stderr.pipe(log, { end: false });
    child.once('close', () => log.end());
    await once(child, 'spawn');
    if (this.#isFull) await this.fill();
  }

  async kill(): Promise<void> {
    const child = this.#child;
    this.#child = undefined;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const ended = once(child, 'exit');
    child.kill('SIGKILL');
    await ended;
  }

  isDown(): Promise<boolean> {
    return Promise.resolve(this.#latest?.exitCode !== null || this.#latest.signalCode !== null);
  }

  async isCutOff(): Promise<boolean> {
    const routes = this.#proxies.map(({ port }, at) =>
      isSilentThrough(port, this.#nodePorts[at] ?? port),
    );
    return (await Promise.all(routes)).some(Boolean);
  }

  isOutOfSpace(): Promise<boolean> {
    return hasFileSizeLimit(this.#latest?.pid ?? 0);
  }

  cutOff(): Promise<void> {
    for (const proxy of this.#proxies) proxy.set({ kind: 'stall' });
    return Promise.resolve();
  }

  /** Discards the traffic that was held back, because it is useless by now. */
  connect(): Promise<void> {
    for (const proxy of this.#proxies) {
      if (proxy.state('forth').kind === 'pass') continue;
      proxy.resetConnections();
      proxy.set({ kind: 'pass' });
    }
    return Promise.resolve();
  }

  async fill(): Promise<void> {
    this.#isFull = true;
    await this.#limitFiles(String(LEFT_BYTES));
  }

  async free(): Promise<void> {
    this.#isFull = false;
    await this.#limitFiles('unlimited');
  }

  async heal(): Promise<void> {
    await this.connect();
    await this.free();
    if (existsSync(this.#configFile)) await this.start();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    await Promise.all(this.#proxies.map((proxy) => proxy[Symbol.asyncDispose]()));
  }

  get logFile(): string {
    return join(this.#folder, 'agent.log');
  }

  get #configFile(): string {
    return join(this.#folder, 'agent.json');
  }

  /** A write beyond the limit is cut off in the middle and the next one fails, as on a disk that becomes full. */
  async #limitFiles(bytes: string): Promise<void> {
    const pid = this.#child?.pid;
    if (pid === undefined) return;
    await promisify(execFile)('prlimit', ['--pid', String(pid), `--fsize=${bytes}:`]);
  }
}
