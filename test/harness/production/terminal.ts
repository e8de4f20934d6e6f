import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

export interface Outcome {
  readonly status: number;
  readonly out: string;
  readonly err: string;
}

/** Only ends a command that hangs. A game day takes five minutes. */
const HANGS_MS = 900_000;

/** Supplies what people would type at the prompts of ceremonies and logins. */
export const answeringCommand = (program: string): string => `#!/bin/sh
case "$1 $2 $*" in
  'ceremony run '* | 'ceremony rehearse '* | 'ceremony resume '* | 'ceremony abandon '*) set -- "$@" --answers answers.json ;;
  'login --method '*) set -- "$@" password=@passphrase ;;
  *' --identity '*) set -- "$@" --passphrase-from @passphrase ;;
esac
exec ${program} "$@"
`;

/** One person's shell, which remembers exported variables and logins. */
export class Terminal {
  readonly #folder: string;
  readonly #home: string;
  readonly #environment: Readonly<Record<string, string>>;

  /** @param folder where commands run. The person's home is below it. */
  constructor(folder: string, person: string, environment: Readonly<Record<string, string>>) {
    this.#folder = folder;
    this.#home = join(folder, 'home', person);
    mkdirSync(this.#home, { recursive: true });
    writeFileSync(join(this.#home, 'strongroom'), answeringCommand(resolve('bin/strongroom')), {
      mode: 0o755,
    });
    writeFileSync(join(this.#home, 'exported'), '', { flag: 'a' });
    this.#environment = {
      ...environment,
      HOME: this.#home,
      PATH: `${this.#home}:${process.env['PATH']}`,
    };
  }

  /** @param options.onOutput gets all output so far, whenever there is more. */
  async run(
    command: string,
    { typed = '', onOutput }: { typed?: string; onOutput?: (all: string) => void } = {},
  ): Promise<Outcome> {
    const exported = join(this.#home, 'exported');
    const remember = /\b(?:export|unset) [A-Z]/.test(command) ? `declare -px > ${exported}` : '';
    const script = `set -eo pipefail\n. ${exported}\n${command}\n${remember}`;
    const child = spawn('bash', ['-c', script], {
      cwd: this.#folder,
      env: this.#environment,
      timeout: HANGS_MS,
    });
    // A command need not read its input.
    child.stdin.on('error', () => {}).end(typed);
    const text = { out: '', err: '' };
    for (const name of ['out', 'err'] as const)
      child[`std${name}`].setEncoding('utf8').on('data', (chunk: string) => {
        text[name] += chunk;
        onOutput?.(text.out + text.err);
      });
    await once(child, 'close');
    return { status: child.exitCode ?? 1, ...text };
  }

  /** @returns the command's standard output. @throws Error with all its output if it fails. */
  async type(command: string, typed?: string): Promise<string> {
    return outputOf(command, await this.run(command, { typed: typed ?? '' }));
  }
}

export function outputOf(command: string, { status, out, err }: Outcome): string {
  if (status !== 0) throw new Error(`${command}\nexited with ${status}:\n${out}${err}`);
  return out.trim();
}
