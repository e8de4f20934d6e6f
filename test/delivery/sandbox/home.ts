import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { lstatSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { dirname, join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { onTestFinished, vi } from 'vitest';
import { type ReachableServer, Sandbox } from '../../../src/delivery/sandbox/index.ts';
import { deferred } from '../../../src/lib/index.ts';
import { compiledSources } from '../../harness/compiled-once.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

type Files = Readonly<Record<string, string>>;

export interface RunOptions {
  /** Where the program starts, relative to the project. */
  readonly folder?: string;
  readonly readable?: readonly string[];
  readonly writable?: readonly string[];
  readonly servers?: readonly ReachableServer[];
  /** Answers at the proxy and the servers. Default: the socket's name and the address. */
  readonly answer?: RequestListener;
  readonly httpsHosts?: readonly string[];
  readonly published?: readonly number[];
  readonly path?: string;
}

const DATE = '2026-01-01T00:00:00Z';
const USER = '[user]\n\tname = Ana\n\temail = ana@example.com\n[init]\n\tdefaultBranch = main\n';

/** The home folder of a user, with a project. Paths are relative to the project, or begin with "~". */
export class Home {
  readonly root = temporaryFolder();
  readonly path = join(this.root, 'home');
  readonly project = join(this.path, 'src/shop');
  readonly #temporary = join(this.root, 'tmp');
  /** The program writes its output here. */
  readonly #output = join(this.root, 'output');
  /** Without the variables of whoever runs the tests. */
  readonly env = {
    PATH: `${dirname(process.execPath)}:/usr/bin:/bin`,
    HOME: this.path,
    TMPDIR: this.#temporary,
    GIT_AUTHOR_DATE: DATE,
    GIT_COMMITTER_DATE: DATE,
  };
  #runs = 0;

  constructor(files: Files = {}) {
    for (const folder of [this.#temporary, this.#output]) mkdirSync(folder);
    this.write({ 'README.md': 'a shop', '~/.gitconfig': USER, ...files });
  }

  at(path: string): string {
    return resolve(this.project, path.replace(/^~/, this.path));
  }

  /** Files that begin with "#!" become executable. */
  write(files: Files): void {
    for (const [name, content] of Object.entries(files)) {
      mkdirSync(dirname(this.at(name)), { recursive: true });
      writeFileSync(this.at(name), content, { mode: content.startsWith('#!') ? 0o755 : 0o644 });
    }
  }

  read(path: string): string {
    return readFileSync(this.at(path), 'utf8');
  }

  has(path: string): boolean {
    return lstatSync(this.at(path), { throwIfNoEntry: false }) !== undefined;
  }

  /** Makes the project a repository with all its files, and runs further commands. */
  committed(script = ''): this {
    this.sh(`set -e; git init -q --template=; git add -A; git commit -qm Begin; ${script}`);
    return this;
  }

  /** Runs a script outside of the sandbox. */
  sh(script: string, folder = '.'): string {
    const options = {
      cwd: this.at(folder),
      env: this.env,
      encoding: 'utf8',
      stdio: 'pipe',
    } as const;
    return execFileSync('sh', ['-c', script], options);
  }

  /** The sandbox must not read the settings of whoever runs the tests, or leave files in their temporary folder. */
  isolate(): void {
    for (const name of ['XDG_CONFIG_HOME', 'GIT_CONFIG_GLOBAL']) vi.stubEnv(name, undefined);
    vi.stubEnv('TMPDIR', this.#temporary);
    onTestFinished(() => void vi.unstubAllEnvs());
  }

  open(options: RunOptions = {}): Sandbox {
    this.isolate();
    const paths = (named: readonly string[] = []) => named.map((path) => this.at(path));
    return Sandbox.open({
      folder: this.at(options.folder ?? '.'),
      home: this.path,
      path: options.path ?? this.env.PATH,
      readable: paths(options.readable),
      writable: [...paths(options.writable), this.#output],
    });
  }

  /** Runs a script in a sandbox of this process. */
  async run(script: string, options: RunOptions = {}) {
    return await (await this.start(script, options)).ended();
  }

  /** Starts a script in a sandbox. At its command `pause`, it waits for the call of `ended`. */
  async start(script: string, options: RunOptions = {}) {
    const { servers = [], httpsHosts = [], published = [] } = options;
    const sandbox = this.open(options);
    onTestFinished(() => sandbox[Symbol.dispose]());
    let pause = deferred<() => void>();
    for (const name of ['proxy', ...servers.flatMap(({ socket }) => socket ?? [])]) {
      const server = createServer((request, response) => {
        if (request.url === 'http://pause.example/') pause.resolve(() => response.end());
        else if (options.answer !== undefined) options.answer(request, response);
        else request.resume().once('end', () => response.end(`${name}: ${request.url}\n`));
      });
      server.on('connect', ({ url }, socket) =>
        socket.end(`HTTP/1.1 200 OK\r\n\r\ntunnel: ${url}\n`),
      );
      await once(server.listen(sandbox.socket(name)), 'listening');
      onTestFinished(() => void server.close());
    }
    for (const port of published) await sandbox.publish(port);
    const output = join(this.#output, String(this.#runs++));
    const begin = `exec </dev/null >${output} 2>${output}.err; pause() { curl -s http://pause.example/; }`;
    const program = sandbox.start({
      command: 'sh',
      args: ['-c', `${begin}\n${script}`],
      env: this.env,
      caCert: 'the CA of the proxy',
      servers,
      httpsHosts,
      sharesTerminal: false,
    });
    onTestFinished(() => program[Symbol.dispose]());
    await program.started;
    const ended = async () => {
      void pause.promise.then((resume) => resume());
      const { code, signal } = await program.ended;
      const notes = [...sandbox.notes, ...sandbox.finish()].join('\n');
      return { out: this.read(output), err: this.read(`${output}.err`), notes, code, signal };
    };
    const paused = () => Promise.race([pause.promise, program.ended]);
    const nextPause = async () => {
      const resume = await pause.promise;
      pause = deferred();
      resume();
      await paused();
    };
    return { program, paused: paused(), nextPause, ended };
  }

  /** Runs a script in the sandbox of another process. @param as a command that changes the user. */
  async runApart(script: string, as: readonly string[] = []) {
    const child = this.startApart(script, as);
    const [out, err, [status]] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, 'exit'),
    ]);
    return { out, err, status: status as number | null };
  }

  startApart(script: string, as: readonly string[] = []) {
    const command = [process.execPath, join(import.meta.dirname, 'enclose.ts')];
    const [program, ...args] = [...as, ...command, 'sh', '-c', script];
    if (as.length > 0) execFileSync('chown', ['-R', '65534', this.root]);
    const { STRONGROOM_COMPILED = '' } = process.env;
    return spawn(program, args, {
      cwd: this.project,
      env: { ...this.env, STRONGROOM_COMPILED, NODE_COMPILE_CACHE: compiledSources },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
  }
}
