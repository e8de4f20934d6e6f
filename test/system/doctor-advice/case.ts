/** A case causes findings of `doctor`, follows the advice that it prints, and sees them go. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { eventually } from '../../../src/cli/local-cluster/index.ts';
import type { DoctorResult, RunOptions } from '../../harness/production/production-cluster.ts';
import { type Outcome, outputOf } from '../../harness/production/terminal.ts';

/** A cluster with its operator's terminal. */
export interface Site {
  run(command: string, options?: RunOptions): Promise<Outcome>;
}

export interface Case<Cluster> {
  readonly name: string;
  /** The ids of the checks whose advice the case follows. */
  readonly checks: readonly string[];
  /** Whether this machine has the programs that the case needs. */
  readonly canRun?: boolean;
  /** Such a case comes early, because items that others delete would become overdue. */
  readonly passesDays?: true;
  play(cluster: Cluster, mend: Mend): Promise<void>;
}

/** Waits for a finding of a check, calls `follow` with its advice, and waits until the finding is gone. */
export type Mend = (
  check: string,
  found: RegExp,
  follow: (advice: Advice) => Promise<unknown>,
  options?: Looking,
) => Promise<void>;

interface Looking {
  /** Returns the command line, if it is not just `strongroom doctor`. */
  readonly doctor?: () => string;
}

/** Nodes test their slots only every half minute, so more frequent runs would just load them. */
const POLL_MS = 3_000;
/** Allows several runs of `doctor`, each of which can take over a minute while a seal-wrapped mount has no HSM. */
const WAIT_MS = 480_000;

/** @returns the checks whose findings came and went. */
export async function play<Cluster extends Site>(one: Case<Cluster>, cluster: Cluster) {
  const mended = new Set<string>();
  await one.play(cluster, async (check, found, follow, options = {}) => {
    const matchIn = (result?: DoctorResult) => result?.troubles.find((at) => found.test(at.found));
    const before = await until(cluster, check, options, (result) => matchIn(result) !== undefined);
    await follow(new Advice(cluster, matchIn(before)?.mend ?? ''));
    const isGone = (result?: DoctorResult) =>
      matchIn(result) === undefined && result?.result !== 'unknown' && result?.result !== 'skipped';
    await until(cluster, check, options, isGone);
    mended.add(check);
  });
  return mended;
}

async function until(
  site: Site,
  check: string,
  { doctor = () => 'strongroom doctor' }: Looking,
  isAwaited: (result: DoctorResult | undefined) => boolean,
): Promise<DoctorResult | undefined> {
  let result: DoctorResult | undefined;
  await eventually(
    async () => {
      const { out, err } = await site.run(`${doctor()} --format json`);
      assert.notEqual(out, '', err);
      const checks: readonly DoctorResult[] = JSON.parse(out).checks;
      result = checks.find(({ id }) => id === check);
      if (isAwaited(result)) return true;
      await pause(POLL_MS);
      // A check is left out if its facts are unavailable, and the other findings say why.
      throw new Error(
        JSON.stringify(result ?? checks.filter(({ troubles }) => troubles.length > 0)),
      );
    },
    `${check}: ${isAwaited.name || 'the finding appears'}`,
    WAIT_MS,
  );
  return result;
}

/** A command begins with the program or an assignment, and ends at a comma or full stop. */
const COMMANDS = /(?:text=\$\(|(?<=^|: )strongroom ).*?(?=[,.] |$)/g;
const PLACEHOLDERS = /(?<=[ =/])[A-Z]{2,}(?=[ =]|$)/g;
/** These commands need a terminal. */
const PROMPTS = / --confirm$|unseal --address/;

export class Advice {
  readonly #site: Site;
  readonly #text: string;

  constructor(site: Site, text: string) {
    this.#site = site;
    this.#text = text;
  }

  /** Asserts that the advice names the step that the case takes by hand. */
  says(step: RegExp): this {
    assert.match(this.#text, step);
    return this;
  }

  /**
   * Types the commands in their order, with values for their placeholders.
   * @param options.only selects commands, if the advice offers a choice or has a step by hand between them.
   * @returns the output of the last.
   */
  async run(
    values: Readonly<Record<string, string>> = {},
    { only = /./, ...options }: RunOptions & { readonly only?: RegExp } = {},
  ): Promise<string> {
    const commands = (this.#text.match(COMMANDS) ?? []).filter((command) => only.test(command));
    assert.notEqual(commands.length, 0, `No such command in: ${this.#text}`);
    let output = '';
    for (const command of commands) {
      const filled = command.replace(
        PLACEHOLDERS,
        (name) => values[name] ?? assert.fail(`${name} needs a value in: ${command}`),
      );
      const line = PROMPTS.test(filled) ? `script -qec '${filled}' /dev/null` : filled;
      output = outputOf(filled, await this.#site.run(line, options));
    }
    return output;
  }
}
