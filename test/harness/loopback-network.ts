import { type ChildProcess, type SpawnOptions, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import type { Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { INSIDE, IS_ROOT, isInLoopbackNetwork, UNSHARE } from '../../scripts/loopback-only.ts';
import { requirement } from './requirements.ts';

const RELAY = fileURLToPath(new URL('loopback-relay.ts', import.meta.url));

export const hasLoopbackNetwork = () =>
  requirement(
    'network namespaces',
    spawnSync('unshare', [...UNSHARE, 'true']).status === 0,
    'install iproute2, and allow user namespaces',
  );

/** A port of 127.0.0.1, `host:port`, or a URL. */
export type Endpoint = number | string;

/**
 * A network namespace that has only loopback, for other makers' programs, which may contact their maker or a cloud.
 * Chosen TCP ports are relayed, and have the same address on both sides. Files and Unix sockets are shared.
 */
export class LoopbackNetwork implements AsyncDisposable {
  /** The programs' home and default working folder. It is deleted at the end. */
  readonly home = mkdtempSync(join(tmpdir(), 'strongroom-loopback-'));
  readonly #children: ChildProcess[] = [];
  readonly #relayed = new Set<string>();
  #ends: Readonly<Record<'inner' | 'outer', ChildProcess>> | undefined;
  #queue: Promise<unknown> = Promise.resolve();

  private constructor() {}

  static async start(): Promise<LoopbackNetwork> {
    const network = new LoopbackNetwork();
    if (isInLoopbackNetwork()) return network;
    // Both ends are processes, so they also relay while a test waits in `spawnSync`.
    const options: SpawnOptions = { stdio: ['ignore', 'ignore', 'inherit', 'ipc'] };
    const inner = spawn('unshare', [...UNSHARE, process.execPath, RELAY], options);
    const outer = spawn(process.execPath, [RELAY], options);
    network.#ends = { inner, outer };
    network.#children.push(inner, outer);
    try {
      await Promise.all([replyOf(inner), replyOf(outer)]);
      return network;
    } catch (error) {
      await network[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Lets the programs inside connect to these servers of the test. */
  async reach(...servers: readonly Endpoint[]): Promise<void> {
    for (const server of servers) await this.#relay(server, 'inner', 'outer');
  }

  /** Lets the test connect to these servers inside. Take their ports from `freePort`. */
  async expose(...servers: readonly Endpoint[]): Promise<void> {
    for (const server of servers) await this.#relay(server, 'outer', 'inner');
  }

  /** The command line that runs a program inside. Each wrapper is replaced by the next, so signals reach the program. */
  command(program: string, args: readonly string[]): [program: string, args: string[]] {
    const mortal = ['--pdeathsig=KILL', program, ...args];
    if (this.#ends === undefined) return ['setpriv', mortal];
    const user = IS_ROOT ? [] : ['--user', '--preserve-credentials'];
    return [
      'nsenter',
      [`--target=${this.#ends.inner.pid}`, '--net', ...user, 'setpriv', ...mortal],
    ];
  }

  /** Starts a program, which is killed at the end. It inherits only `PATH` from the test. */
  spawn(program: string, args: readonly string[], options: SpawnOptions = {}): ChildProcess {
    const own = { PATH: process.env['PATH'], HOME: this.home, TMPDIR: this.home, [INSIDE]: '1' };
    const env = { ...own, ...options.env };
    const child = spawn(...this.command(program, args), { cwd: this.home, ...options, env });
    this.#children.push(child);
    return child;
  }

  /** Runs a program to its end. */
  async run(
    program: string,
    args: readonly string[],
    { input, ...options }: SpawnOptions & { readonly input?: string } = {},
  ): Promise<{ status: number | null; stdout: string; stderr: string }> {
    const child = this.spawn(program, args, options);
    const output = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const)
      child[name]?.setEncoding('utf8').on('data', (text: string) => {
        output[name] += text;
      });
    // A program may exit without reading its input.
    child.stdin?.on('error', () => {}).end(input);
    await once(child, 'close');
    return { status: child.exitCode, ...output };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const killed = this.#children.filter((child) => child.kill('SIGKILL'));
    await Promise.all(killed.map((child) => once(child, 'exit')));
    rmSync(this.home, { recursive: true, force: true });
  }

  #relay(server: Endpoint, from: 'inner' | 'outer', to: 'inner' | 'outer'): Promise<void> {
    const address = addressOf(server);
    const name = `${address.host}:${address.port}`;
    const done = this.#queue.then(async () => {
      if (this.#ends === undefined || this.#relayed.has(name)) return;
      this.#ends[from].send(address);
      const listener = await replyOf(this.#ends[from]);
      listener?.on('connection', (early) => early.destroy());
      this.#ends[to].send(address, listener);
      await replyOf(this.#ends[to]);
      listener?.close();
      this.#relayed.add(name);
    });
    this.#queue = done.catch(() => {});
    return done;
  }
}

function addressOf(server: Endpoint): { readonly host: string; readonly port: number } {
  if (typeof server === 'number') return { host: '127.0.0.1', port: server };
  const { hostname, port } = new URL(server.includes('://') ? server : `tcp://${server}`);
  const host = hostname === 'localhost' ? '127.0.0.1' : hostname;
  if (!/^127(?:\.\d+){3}$/.test(host) || port === '')
    throw new Error(`Cannot relay ${hostname}: it needs a loopback address and a port`);
  return { host, port: Number(port) };
}

function replyOf(end: ChildProcess): Promise<Server | undefined> {
  return new Promise((resolve, reject) => {
    const fail = () => reject(new Error('The relay of the loopback network has exited'));
    end.once('exit', fail).once('error', fail);
    end.once('message', ({ error }: { error?: string }, listener?: Server) => {
      end.off('exit', fail).off('error', fail);
      if (error === undefined) resolve(listener);
      else reject(new Error(`Cannot relay: ${error}`));
    });
  });
}
