import type { Logger } from '../../../lib/telemetry/index.ts';
import { passSignals } from '../../program/pass-signals.ts';
import { type Ending, SupervisedProgram } from '../../program/supervised-program.ts';
import type { ProgramConfig } from '../config/agent-config.ts';

export interface SuppliedProgramOptions {
  readonly config: ProgramConfig;
  /** Variables that must be set before the program can start. */
  readonly names: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly log: Logger;
}

const KILL_AFTER_MS = 30_000;

/** Runs a program with secrets in its environment, and restarts it when they change. */
export class SuppliedProgram {
  readonly #options: SuppliedProgramOptions;
  readonly #values = new Map<string, string>();
  #program: SupervisedProgram | undefined;
  #signals: Disposable | undefined;
  readonly ended: Promise<Ending>;
  #end: (ending: Ending) => void = () => {};
  #fail: (error: unknown) => void = () => {};

  constructor(options: SuppliedProgramOptions) {
    this.#options = options;
    this.ended = new Promise((resolve, reject) => {
      this.#end = resolve;
      this.#fail = reject;
    });
    this.ended.catch(() => {});
  }

  /** Sets a variable. The program starts as soon as no variable is missing. */
  async put(name: string, value: string, { isUrgent = false } = {}): Promise<void> {
    const { names, config, log } = this.#options;
    if (this.#values.get(name) === value) return;
    this.#values.set(name, value);
    if (this.#values.size < names.length) return;
    if (this.#program === undefined) return await this.#start();
    if (!config.restarts) {
      log.info(
        { variable: name },
        'A secret has changed; the program is configured not to restart',
      );
      return;
    }
    log.info({ variable: name }, 'A secret has changed: restarting the program');
    this.#program.restart(this.#env(), { isUrgent }).catch(this.#fail);
  }

  /** @param wasSignalled whether the program has already received the signal that ends it. */
  async stop(wasSignalled: boolean): Promise<Ending | undefined> {
    if (this.#program === undefined) return undefined;
    const ending = await (wasSignalled ? this.#program.ended : this.#program.stop());
    this.#signals?.[Symbol.dispose]();
    return ending;
  }

  async #start(): Promise<void> {
    const { command, stopSignal } = this.#options.config;
    const [first = '', ...args] = command;
    const isLine = command.length === 1 && /\s/.test(first.trim());
    const program = new SupervisedProgram({
      command: isLine ? 'sh' : first,
      args: isLine ? ['-c', first] : args,
      env: this.#env(),
      stopSignal,
      killAfterMs: KILL_AFTER_MS,
    });
    this.#program = program;
    try {
      await program.start();
    } catch (error) {
      this.#fail(error);
      return;
    }
    this.#signals = passSignals(program);
    void program.ended.then(this.#end);
  }

  #env(): Readonly<Record<string, string>> {
    const own = Object.entries(this.#options.env).flatMap(([name, value]) =>
      value === undefined ? [] : [[name, value] as const],
    );
    return { ...Object.fromEntries(own), ...Object.fromEntries(this.#values) };
  }
}
