import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { TestRunner } from 'vitest';
import { freePortRow } from '../../../src/cli/local-cluster/index.ts';
import { type ExampleSite, startExampleSite } from '../example-site.ts';
import { type TestIdentity, testIdentity } from '../tls.ts';
import { pageServers } from './page-servers.ts';
import { type Sample, samplesOf, stepsOf } from './samples.ts';
import { unexpectedWarnings } from './warnings.ts';

/** Parts of the output that differ between runs: ids, times, tokens and keys, and remaining lifetimes. */
const VARYING =
  /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|\d{4}-\d\d-\d\dT[\d:.]+Z|\b\d+-[0-9a-z]{8}\b|\b(?:srt|hvs|hvb)\.[\w.-]+|(?<![\w/-])(?=[\w-]*\d)[\w-]{20,}|\b(?:\d+[hms]){2,}\b/g;

const START = 'strongroom up --detach --no-replicas --seal dev';
const CA_FILE = '$PWD/.strongroom/voter-1/data/tls/ca.pem';
/** Where the pages expect the voters of a local cluster. */
const VOTER_ADDRESSES = ['127.0.0.1:8200', '127.0.0.1:8203', '127.0.0.1:8206'];
const PORTS_PER_NODE = 3;
/** Commands that samples can run besides the product. None of them changes the machine. */
const TOOLS =
  'age age-keygen amtool base64 bash bwrap cat chmod curl cut date dirname env git grep head initdb jq ls mkdir node openssl pg_ctl pgrep psql rm script sed sh sleep sort ssh-keygen stty tail tr';
/** Addresses of other sites. Names in `.example` belong to nobody (RFC 2606 2), and an `otpauth:` address is a key. */
const STRANGER =
  /\b(?!otpauth)[a-z]+:\/\/(?!(?:[^\s/@]*@)?127(?:\.\d+){3}|localhost|[\w.-]+\.example\b)/;

/** A host name of the pages. A sample that really connects must have none left. The domain `corp.example` is no host. */
const EXAMPLE_HOST = /[\w-](?<![=@]corp)\.example\b/;

/** The only other server that samples can reach. It wants a token, and accepts any. */
const EXAMPLE_API = 'api.shop.example';

/** A sample that takes this long waits for something that never happens. */
const HANGS_MS = 60_000;

interface Outcome {
  readonly status: number;
  readonly out: string;
  readonly err: string;
}

/** Runs the samples of a page, in a folder and with a cluster of its own. */
export class Reader implements AsyncDisposable {
  /** The folder in which the samples run. */
  readonly folder: string;
  /** Beside the folder, as the home folder is never inside a project. */
  readonly #homes: string;
  readonly #exports: string;
  readonly #startCommand: string;
  /** It starts with the first command, because some pages only show files. */
  #cluster: Promise<void> | undefined;
  #isEarlierPage = false;
  #site: ExampleSite | undefined;
  /** The certificate of all servers, so that a page needs only one `ca.pem`. */
  #identity: Promise<TestIdentity> | undefined;
  readonly #servers: AsyncDisposable[] = [];
  /** CA certificates of the site and the servers, which all programs trust. */
  readonly #trusted: string[] = [];
  /** Values of this run, by the ones that the page shows instead. */
  readonly #actual = new Map<string, string>();

  private constructor(parent: string, voters: number, port: number) {
    const folder = join(parent, 'project');
    mkdirSync(folder);
    this.folder = folder;
    this.#homes = join(parent, 'home');
    this.#startCommand = `${START} --voters ${voters} --base-port ${port}`;
    const addresses = VOTER_ADDRESSES.slice(0, voters).join();
    this.#exports = `export STRONGROOM_ADDR=${addresses}\nexport STRONGROOM_CACERT="${CA_FILE}"`;
    mkdirSync(join(folder, 'node_modules'));
    // The checkout has the same exports as the client's package.
    for (const name of ['strongroom', 'strongroom-client'])
      symlinkSync(resolve('.'), join(folder, 'node_modules', name));
    symlinkSync(resolve('node_modules/pg'), join(folder, 'node_modules/pg'));
    for (const part of ['bin', 'dist']) symlinkSync(resolve(part), join(folder, part));
    // Outside the project, because the sandbox runs no tool that its program could replace.
    mkdirSync(join(parent, 'tools'));
    const places = (process.env['PATH'] ?? '').split(delimiter);
    for (const tool of TOOLS.split(' ')) {
      const found = places.map((place) => join(place, tool)).find(existsSync);
      if (found !== undefined) symlinkSync(found, join(parent, 'tools', tool));
    }
    writeFileSync(join(folder, 'package.json'), '{"type":"module"}');
  }

  /** @param voters one starts much faster than three, but only three survive the loss of one. */
  static async start(folder: string, voters: 1 | 3 = 1): Promise<Reader> {
    const port = await freePortRow(voters * PORTS_PER_NODE);
    const reader = new Reader(folder, voters, port);
    for (const [at, address] of VOTER_ADDRESSES.slice(0, voters).entries())
      reader.#actual.set(address, `127.0.0.1:${port + at * PORTS_PER_NODE}`);
    return reader;
  }

  async #startCluster(): Promise<void> {
    const { status, out, err } = await this.#run(this.#startCommand);
    if (status !== 0) throw new Error(out + err);
    await this.#run('export STRONGROOM_TOKEN="$(cat .strongroom/root-token)"');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#site?.[Symbol.asyncDispose]();
    // In a new terminal, because the page may have changed the other one in any way.
    if (this.#cluster !== undefined) await this.#run('strongroom down', 'last');
    for (const server of this.#servers) await server[Symbol.asyncDispose]();
  }

  /**
   * Runs all samples of a page.
   * @param options.isEarlier whether the page is from an earlier release. The output may then have more lines and warnings.
   * @returns where the output differs from the page.
   */
  async follow(page: string, { isEarlier = false } = {}): Promise<readonly string[]> {
    this.#isEarlierPage = isEarlier;
    if (page.includes(`https://${EXAMPLE_API}/`)) await this.#startSite();
    const runnable = samplesOf(page).filter(({ notRun }) => notRun === undefined);
    const samples = runnable.filter(({ needs }) => pageServers[needs ?? ''] !== false);
    for (const name of new Set(samples.flatMap(({ needs }) => needs ?? [])))
      await this.#startServer(name);
    const surprises: string[] = [];
    for (const sample of samples) {
      const { language, line, before = '' } = sample;
      if (
        sample.needs !== undefined &&
        EXAMPLE_HOST.test(this.#translate(`${before}\n${sample.text}`))
      )
        throw new Error(`Line ${line} names a host that no server of the test stands for`);
      const isTyped = ['sh', 'console'].includes(language);
      // Readers don't see these commands, so any warning is accepted.
      const found = await this.#type({ language: 'sh', text: before, warns: '' });
      if (sample.file !== undefined) this.#write(sample.file, sample.text);
      else if (['js', 'ts'].includes(language))
        found.push('a program needs a name (`NAME.mjs`:) and a command that runs it');
      else if (isTyped && STRANGER.test(this.#translate(sample.text)))
        found.push('it asks somebody outside, and was not run');
      else if (isTyped) found.push(...(await this.#type(sample)));
      surprises.push(...found.map((surprise) => `line ${line}: ${surprise}`));
    }
    if (surprises.length === 0 && samples.length < runnable.length)
      TestRunner.getCurrentTest()?.context.skip('Some samples need a server that is not installed');
    return surprises;
  }

  async #startSite(): Promise<void> {
    this.#site = await startExampleSite([EXAMPLE_API], ({ headers }, response) => {
      if (headers.authorization === undefined) response.statusCode = 401;
      response.end(headers.authorization === undefined ? 'Who are you?\n' : '{"orders":3}\n');
    });
    this.#trust(this.#site.ca);
  }

  async #startServer(name: string): Promise<void> {
    const start = pageServers[name];
    if (typeof start !== 'function') throw new Error(`No server is called "${name}"`);
    const identity = await (this.#identity ??= testIdentity());
    const vault = this.#translate(VOTER_ADDRESSES[0] ?? '');
    const { server, actual, files, ca = identity.ca } = await start(identity, vault);
    if (server !== undefined) this.#servers.push(server);
    this.#trust(ca);
    for (const [shown, real] of Object.entries(actual)) this.#actual.set(shown, real);
    for (const [file, content] of Object.entries(files)) this.#write(file, content);
  }

  #trust(ca: string): void {
    this.#trusted.push(ca);
    writeFileSync(join(this.#homes, '..', 'trusted.pem'), this.#trusted.join('\n'));
  }

  async #type(sample: Pick<Sample, 'language' | 'text' | 'typed' | 'warns'>): Promise<string[]> {
    const surprises: string[] = [];
    for (const { command, person, prints } of stepsOf(sample)) {
      await (this.#cluster ??= this.#startCluster());
      const outcome = await this.#run(command, person, sample.typed);
      if (!this.#isAsShown(outcome, prints))
        surprises.push(`${command}\n${outcome.out}${outcome.err}`);
      if (this.#isEarlierPage) continue;
      for (const warning of unexpectedWarnings(outcome, prints, sample.warns))
        surprises.push(`${command}\nwarns, which the page doesn't expect: ${warning}`);
    }
    return surprises;
  }

  /** "..." matches anything, and alone on a line any number of lines. Columns may be wider than shown. */
  #isAsShown({ status, out, err }: Outcome, shown?: string): boolean {
    if (status !== 0 && shown?.includes('Error: ') !== true) return false;
    if (shown === undefined) return true;
    const expected = this.#translate(shown).trimEnd();
    const known = new Set(this.#actual.values());
    const varying = (expected.match(VARYING) ?? []).filter((value) => !known.has(value));
    let pattern = expected.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');
    for (const value of varying) pattern = pattern.replace(value.replaceAll('.', '\\.'), '(\\S+)');
    pattern = pattern
      .replace(/={3,}/g, '=+')
      .replace(/^\\\.\\\.\\\.$/gm, '[^]*?')
      .replaceAll('\\.\\.\\.', '.*')
      .replace(/ +/g, ' +');
    if (this.#isEarlierPage) pattern = `${pattern.replace(/^/gm, '(?:.*\\n)*?')}(?:\\n.*)*`;
    // A terminal shows messages before or after the output.
    const found = [out + err, err + out]
      .map((text) => new RegExp(`^${pattern}$`).exec(text.replace(/[ \r]+$/gm, '').trimEnd()))
      .find((one) => one !== null);
    for (const [at, value] of varying.entries()) this.#actual.set(value, found?.[at + 1] ?? value);
    return found !== undefined;
  }

  #write(name: string, shown: string): void {
    writeFileSync(join(this.folder, name), this.#translate(shown));
  }

  #translate(shown: string): string {
    let translated = shown;
    for (const [value, actual] of this.#actual) translated = translated.replaceAll(value, actual);
    return translated;
  }

  /**
   * Runs a command in this person's terminal, which remembers exported variables.
   * @param typed answers to its questions.
   */
  async #run(command: string, person = '', typed?: string): Promise<Outcome> {
    const home = join(this.#homes, person);
    const [script, exported] = [join(home, '.script'), join(home, '.exported')];
    mkdirSync(home, { recursive: true });
    const start = `set -eo pipefail\n${this.#exports}\n[ ! -e ${exported} ] || . ${exported}\nset -a`;
    writeFileSync(script, this.#translate(`${start}\n${command}\ndeclare -px > ${exported}\n`));
    const [program, ...args] =
      typed === undefined
        ? ['bash', script]
        : ['script', '-qe', '-E', 'never', '-c', `stty -echo; bash ${script}`, '/dev/null'];
    const child = spawn(program, args, {
      cwd: this.folder,
      env: {
        PATH: `${resolve('bin')}:${join(this.folder, '..', 'tools')}`,
        HOME: home,
        TERM: 'dumb',
        XDG_RUNTIME_DIR: process.env['XDG_RUNTIME_DIR'],
        ...this.#site?.environment,
        ...(this.#trusted.length > 0 && {
          NODE_EXTRA_CA_CERTS: join(this.#homes, '..', 'trusted.pem'),
        }),
      },
      timeout: HANGS_MS,
    });
    if (typed === undefined) child.stdin.end();
    else child.stdin.write(`${this.#translate(typed)}\n`);
    const ended = new Promise<number>((done) => child.once('close', (code) => done(code ?? 1)));
    const [status, out, err] = await Promise.all([ended, text(child.stdout), text(child.stderr)]);
    return { status, out, err };
  }
}
