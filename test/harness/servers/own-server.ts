import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { issue } from '../certificates.ts';
import { libraryEnvironment } from '../system-files.ts';
import type { TestIdentity } from '../tls.ts';

const NOBODY = 65_534;
const SERVERS = '1.3.6.1.5.5.7.3.1';

/** A folder for a server from Debian's packages, which doesn't run as root. */
export class ServerFolder implements Disposable {
  readonly path: string;
  readonly #user: number | undefined;

  /** @param user is only used if the tests run as root. An unpacked package has no user of its own. */
  constructor(name: string, user = NOBODY) {
    this.path = mkdtempSync(join(tmpdir(), `strongroom-${name}-`));
    this.#user = process.getuid?.() === 0 ? user : undefined;
  }

  file(name: string): string {
    return join(this.path, name);
  }

  /** Writes the server's certificate to its folder. */
  writeIdentity({ ca, certificate, privateKey }: TestIdentity) {
    const files = {
      ca: this.file('ca.pem'),
      certificate: this.file('certificate.pem'),
      privateKey: this.file('key.pem'),
    };
    writeFileSync(files.ca, ca);
    writeFileSync(files.certificate, certificate);
    writeFileSync(files.privateKey, privateKey, { mode: 0o600 });
    return files;
  }

  /** Makes the server's user the owner of all files. */
  give(): void {
    if (this.#user !== undefined) execFileSync('chown', ['-R', String(this.#user), this.path]);
  }

  run(command: string, args: readonly string[], input?: string): void {
    const [program, all] = this.#as(command, args);
    execFileSync(program, all, {
      stdio: [input === undefined ? 'ignore' : 'pipe', 'ignore', 'pipe'],
      input,
      env: this.#environment(process.env),
    });
  }

  spawn(
    command: string,
    args: readonly string[],
    env: NodeJS.ProcessEnv = process.env,
  ): ChildProcess {
    const [program, all] = this.#as(command, args);
    return spawn(program, all, {
      stdio: 'ignore',
      env: this.#environment(env),
      cwd: this.path,
    });
  }

  [Symbol.dispose](): void {
    rmSync(this.path, { recursive: true, force: true });
  }

  /** Each server has its own temporary folder, because a starting MariaDB deletes all temporary tables that it finds there. */
  #environment(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
    return { ...env, ...libraryEnvironment, TMPDIR: this.path };
  }

  #as(command: string, args: readonly string[]): [string, string[]] {
    // `setpriv` is replaced by the server, so that signals reach it.
    return this.#user === undefined
      ? [command, [...args]]
      : [
          'setpriv',
          [`--reuid=${this.#user}`, `--regid=${this.#user}`, '--clear-groups', command, ...args],
        ];
  }
}

/** A certificate for a server at a loopback address. It isn't valid for other names, such as "localhost". */
export async function serverIdentity(address = '127.0.0.1'): Promise<TestIdentity> {
  const nowMs = Date.now();
  const by = await issue({ name: 'CN=Authority of a test', isCa: true }, nowMs);
  const names = { name: 'CN=server', ips: [address], usages: [SERVERS] };
  const { certificate, privateKey } = await issue({ ...names, by }, nowMs);
  return { ca: by.certificate, certificate, privateKey };
}

/** Retries until it answers, or its process has ended. */
export async function untilAnswering<T>(child: ChildProcess, ask: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await ask();
    } catch (error) {
      if (child.exitCode !== null) throw new Error('The server has ended', { cause: error });
      await new Promise((resolve) => setTimeout(resolve, 30));
    }
  }
}

/** @param signal ends the server quickly and cleanly. */
export async function ended(child: ChildProcess, signal: NodeJS.Signals): Promise<void> {
  if (child.exitCode !== null) return;
  const exit = once(child, 'exit');
  child.kill(signal);
  await exit;
}
