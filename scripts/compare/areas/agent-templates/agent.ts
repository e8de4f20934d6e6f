import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { vaultProgram } from '../../../../test/harness/servers/hashicorp-vault.ts';
import { ended } from '../../../../test/harness/servers/own-server.ts';
import type { Side } from '../../search/index.ts';

export interface Template {
  readonly text: string;
  /** `error_on_missing_key`; undefined for the agent's default. */
  readonly isStrict: boolean | undefined;
}

export type Result = { readonly bytes: Buffer } | { readonly error: string };

const RUN_MS_MAX = 60_000;

/** The real agent of one side. A start is expensive, so one run renders the templates of all cases that begin together. */
export class Agent {
  readonly #side: Side;
  readonly #env: NodeJS.ProcessEnv;
  #waiting: Promise<readonly Template[]>[] = [];
  #next: Promise<ReadonlyMap<Template, Result>> | undefined;

  constructor(side: Side, env: NodeJS.ProcessEnv) {
    this.#side = side;
    this.#env = env;
  }

  /** @param templates resolves when their secrets are stored. */
  render(templates: Promise<readonly Template[]>): Promise<ReadonlyMap<Template, Result>> {
    this.#waiting.push(templates);
    this.#next ??= setImmediate().then(async () => {
      this.#next = undefined;
      const cases = await Promise.allSettled(this.#waiting.splice(0));
      return await this.#run(cases.flatMap((one) => (one.status === 'fulfilled' ? one.value : [])));
    });
    return this.#next;
  }

  async #run(templates: readonly Template[]): Promise<ReadonlyMap<Template, Result>> {
    const results = new Map<Template, Result>();
    // Our agent refuses to start with an invalid template, so it is started again without that one.
    while (results.size < templates.length) {
      const folder = mkdtempSync(join(tmpdir(), 'strongroom-agent-'));
      try {
        await this.#start(
          folder,
          templates.filter((one) => !results.has(one)),
          results,
        );
      } finally {
        rmSync(folder, { recursive: true, force: true });
      }
    }
    return results;
  }

  /** Runs the agent until its log has a result for each template, or it ends. */
  async #start(
    folder: string,
    templates: readonly Template[],
    results: Map<Template, Result>,
  ): Promise<void> {
    const args = ['agent', `-config=${this.#configure(folder, templates)}`];
    const [program, words] =
      this.#side.name === 'ours'
        ? [process.execPath, ['dist/cli/main.js', ...args]]
        : [vaultProgram(), args];
    const env = { ...this.#env, HOME: folder, TZ: 'UTC' };
    const child = spawn(program, words, {
      env,
      stdio: ['ignore', 'ignore', 'pipe'],
      timeout: RUN_MS_MAX,
      killSignal: 'SIGKILL',
    });
    const waiting = new Map(templates.entries());
    let last = '';
    for await (const line of linesOf(child.stderr)) {
      last = line;
      const at = Number(/\/(\d+)\.(?:in|out)\b/.exec(line)?.[1]);
      const template = waiting.get(at);
      const result = resultIn(line, join(folder, `${at}.out`));
      if (template === undefined || result === undefined) continue;
      results.set(template, result);
      waiting.delete(at);
      if (waiting.size === 0) break;
    }
    const isStuck = child.killed || waiting.size === templates.length;
    if (child.signalCode === null) await ended(child, 'SIGKILL');
    if (isStuck) throw new Error(`No result for ${[...waiting.values()][0]?.text}: ${last}`);
  }

  #configure(folder: string, templates: readonly Template[]): string {
    const write = (name: string, text: string) => {
      writeFileSync(join(folder, name), text);
      return join(folder, name);
    };
    const blocks = templates.map(
      // Vault's agent renders equal templates as one.
      ({ text, isStrict }, at) => `template {
        source = "${write(`${at}.in`, `${text}{{/* ${at} */}}`)}"
        destination = "${folder}/${at}.out"
        error_fatal = false
        ${isStrict === undefined ? '' : `error_on_missing_key = ${isStrict}`}
      }`,
    );
    const login = `method "token_file" { config = { token_file_path = "${write('token', this.#side.token)}" } }`;
    const server = `vault { address = "${this.#side.address}" }`;
    return write(
      'agent.hcl',
      ['log_format = "json"', server, `auto_auth { ${login} }`, ...blocks].join('\n'),
    );
  }
}

/** Node's `readline` would also split at U+2028, which JSON doesn't escape. */
async function* linesOf(stream: Readable): AsyncGenerator<string> {
  let rest = '';
  for await (const chunk of stream.setEncoding('utf8')) {
    const lines = `${rest}${chunk}`.split('\n');
    rest = lines.pop() ?? '';
    yield* lines;
  }
}

function resultIn(line: string, file: string): Result | undefined {
  if (/\) rendered "?|Wrote the file/.test(line) && existsSync(file))
    return { bytes: readFileSync(file) };
  if (!line.startsWith('{')) return undefined;
  const { '@level': level, '@message': message, error = message } = JSON.parse(line);
  // Only the cause, which is the same for many templates.
  const cause = String(error).replace(/^.*?(?: at <.*?>|line \d+|parse: template: :\d+): /s, '');
  return level === 'error' ? { error: cause } : undefined;
}
