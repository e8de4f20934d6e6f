import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type HealStep, shellOf } from './heal-step.ts';
import { type ProcessIdentity, processIdentity } from './process-identity.ts';

/** The state file that `chaos heal` reads. */
export interface HealState {
  readonly version: 1;
  readonly scenario: string;
  readonly ground: string;
  /** The target file of a running cluster, with which `chaos heal` checks its members. */
  readonly targetFile?: string | undefined;
  /** Process of the runner. It heals by itself while it is alive. */
  readonly runner: ProcessIdentity;
  readonly startedAt: string;
  /** The undo steps in the order in which they were added. `undoOrder` returns the order in which they run. */
  readonly steps: readonly HealStep[];
}

export const healStateFile = 'state.json';
export const healScriptFile = 'heal.sh';

/**
 * Writes each undo step to disk before the step that it undoes. A runner that is killed leaves `state.json` for
 * `strongroom chaos heal`, and `heal.sh` for machines without strongroom.
 */
export class HealPlan {
  readonly folder: string;
  readonly #about: Pick<HealState, 'scenario' | 'ground' | 'startedAt' | 'targetFile'>;
  #steps: readonly HealStep[] = [];
  readonly #aside = new Map<string, HealStep>();

  /** Writes an empty plan at once, so an unwritable folder is detected before any change. */
  constructor(
    folder: string,
    about: Pick<HealState, 'scenario' | 'ground' | 'startedAt' | 'targetFile'>,
  ) {
    this.folder = folder;
    this.#about = about;
    mkdirSync(folder, { recursive: true });
    this.#write();
  }

  get steps(): readonly HealStep[] {
    return this.#steps;
  }

  /** Adds an undo step. Must be called before the change that it undoes. A step with the same id is replaced. */
  add(step: HealStep): void {
    this.#steps = [...this.#steps.filter((one) => one.id !== step.id), step];
    this.#write();
  }

  /** Removes a step that was completed. */
  remove(id: string): void {
    if (!this.#steps.some((step) => step.id === id)) return;
    this.#steps = this.#steps.filter((step) => step.id !== id);
    this.#write();
  }

  /** Removes a step that has run, but whose success only the cluster can show. */
  setAside(id: string): void {
    const step = this.#steps.find((one) => one.id === id);
    if (step !== undefined) this.#aside.set(id, step);
    this.remove(id);
  }

  /** Adds the steps again that were set aside, because the cluster is still broken. */
  reopen(): void {
    for (const step of this.#aside.values()) this.add(step);
  }

  /** Deletes the files after everything was undone, because they would be misleading. */
  done(): void {
    for (const name of [healStateFile, healScriptFile])
      rmSync(join(this.folder, name), { force: true });
  }

  // Synchronous and atomic (by renaming), because the next change must not begin before the plan is on disk.
  #write(): void {
    const state: HealState = {
      version: 1,
      ...this.#about,
      runner: processIdentity(process.pid),
      steps: this.#steps,
    };
    this.#replace(healStateFile, `${JSON.stringify(state, undefined, 2)}\n`, 0o600);
    this.#replace(healScriptFile, scriptOf(this.#steps), 0o700);
  }

  #replace(name: string, text: string, mode: number): void {
    const path = join(this.folder, name);
    writeFileSync(`${path}.new`, text, { mode });
    renameSync(`${path}.new`, path);
  }
}

/**
 * Returns the steps from last to first, but those that need the cluster come at the end. No node can unseal while an
 * earlier fault still blocks its HSM or its peers.
 */
export function undoOrder(steps: readonly HealStep[]): readonly HealStep[] {
  const [needy, free] = [true, false].map((needs) =>
    steps.filter((step) => needsCluster(step) === needs).reverse(),
  );
  return [...(free ?? []), ...(needy ?? [])];
}

const needsCluster = (step: HealStep) =>
  step.kind === 'strongroom' || (step.kind === 'hook' && step.startsNode === true);

function scriptOf(steps: readonly HealStep[]): string {
  const lines = undoOrder(steps).map((step) => `# ${step.what}\n${shellOf(step)}\n`);
  return `#!/bin/sh\n# Undoes what this chaos run has left. Safe to run again.\n${lines.join('\n')}`;
}
