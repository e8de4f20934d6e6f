import { runCli } from '../../../src/cli/index.ts';
import { processIo } from '../../../src/cli/process-io.ts';
import type { LocalCluster } from '../../environments/processes/local-cluster.ts';
import type { SearchRun } from '../search-run.ts';

/** The commands that repair something. A `take-back` is only an offer. */
const ADVICE =
  /strongroom ((?:--namespace \S+ )?(?:deleted undelete|operator snapshot carry-forward) [\w/-]+)/g;

/** A person at a terminal, who runs commands and remembers what they print. */
export class Operator {
  /** The commands that the product has advised and that nobody has run yet, the latest last. */
  readonly advice: string[] = [];
  readonly #cluster: LocalCluster;
  readonly #run: Pick<SearchRun, 'signal' | 'note'>;
  #transcript = '';

  constructor(cluster: LocalCluster, run: Pick<SearchRun, 'signal' | 'note'>) {
    this.#cluster = cluster;
    this.#run = run;
  }

  /** @throws Error with the output if the command fails. */
  async run(line: string, namespace = ''): Promise<void> {
    const whole = namespace === '' ? line : `--namespace ${namespace} ${line}`;
    const { status, out, err } = await this.#execute(whole);
    this.#run.note(`$ ${whole}\n${err}${out}`.trimEnd());
    this.#read(err + out);
    if (status !== 0) throw new Error(`"${whole}" ended with status ${status}: ${err.trim()}`);
  }

  /** Runs `doctor`, and notes its advice. @returns its findings about replaced states. */
  async consultDoctor(): Promise<string> {
    const { checks } = JSON.parse((await this.#execute('doctor --format json')).out) as {
      checks: { id: string; troubles: { found: string; mend: string }[] }[];
    };
    const troubles = checks.find(({ id }) => id === 'replaced-states')?.troubles ?? [];
    const text = troubles.map(({ found, mend }) => `${found}: ${mend}`).join('\n');
    this.#run.note(`$ doctor\n${text}`);
    this.#read(text);
    return text;
  }

  /** A name, and the others that the output has given to the item because that was taken. */
  namesOf(name: string): readonly string[] {
    if (name === '') return [name];
    const others = this.#transcript.match(new RegExp(`\\b${name}(-restored(-\\d+)?)+`, 'g'));
    return [name, ...new Set(others)];
  }

  #read(output: string): void {
    this.#transcript += output;
    for (const [, line = ''] of output.matchAll(ADVICE))
      if (!this.advice.includes(line)) this.advice.push(line);
  }

  async #execute(line: string) {
    const { addresses, caFile, rootToken, folder } = this.#cluster;
    const output = { out: '', err: '' };
    const status = await runCli(line.split(' '), {
      ...processIo(this.#run.signal),
      out: (text) => (output.out += text),
      err: (text) => (output.err += text),
      isTerminal: true,
      homeDir: folder,
      env: {
        NO_COLOR: '1',
        STRONGROOM_ADDR: addresses.join(),
        STRONGROOM_CACERT: caFile,
        STRONGROOM_TOKEN: rootToken,
      },
    });
    return { status, ...output };
  }
}
