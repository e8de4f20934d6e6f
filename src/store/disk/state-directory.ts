import { mkdir, open, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { StrongroomError } from '../../lib/index.ts';
import { diskRefused } from './disk-failure.ts';

const POINTER = 'current';
const NAME = /^state-([0-9]{1,15})$/;

/**
 * A directory with one live state, which the file `current` names. A new state is created next to it and becomes the
 * live one by a single rename, so a crash at any step leaves either the old or the new one.
 */
export class StateDirectory {
  readonly #directory: string;
  #live: string;
  #last: number;

  private constructor(directory: string, live: string, last: number) {
    this.#directory = directory;
    this.#live = live;
    this.#last = last;
  }

  /**
   * Finds the live state.
   *
   * @throws StrongroomError `store.corrupt` if there are states but none is named as the live one; `store.disk-failed`.
   */
  static async open(directory: string): Promise<StateDirectory> {
    try {
      return await StateDirectory.#open(directory);
    } catch (error) {
      if (error instanceof StrongroomError) throw error;
      throw diskRefused(`open the state in ${directory}`, error);
    }
  }

  static async #open(directory: string): Promise<StateDirectory> {
    await mkdir(directory, { recursive: true, mode: 0o700 });
    const names = await statesIn(directory);
    const last = Math.max(0, ...names.map(numberOf));
    const pointer = await readPointer(directory);
    // A damaged pointer is an error, because following it would create an empty state and delete the existing one.
    if (names.length > 0 && !names.includes(pointer ?? '')) throw noPointer(directory);
    const states = new StateDirectory(directory, pointer ?? 'state-1', Math.max(last, 1));
    if (pointer === undefined) await states.switchTo(states.#live);
    return states;
  }

  /**
   * Removes what a crash left next to the live state. Only the process that has the live state open may call this,
   * because another one may be creating a new state.
   */
  async tidy(): Promise<void> {
    for (const name of await statesIn(this.#directory)) {
      if (name !== this.#live) await this.remove(name);
    }
    await rm(join(this.#directory, `${POINTER}.new`), { force: true });
  }

  get live(): string {
    return join(this.#directory, this.#live);
  }

  get pointer(): string {
    return join(this.#directory, POINTER);
  }

  get liveName(): string {
    return this.#live;
  }

  /** Returns a name for a new state, without creating anything. */
  stage(): { readonly name: string; readonly path: string } {
    this.#last++;
    const name = `state-${this.#last}`;
    return { name, path: join(this.#directory, name) };
  }

  /** Makes `name` the live state, for this process and all later ones. */
  async switchTo(name: string): Promise<void> {
    const staged = join(this.#directory, `${POINTER}.new`);
    await writeFile(staged, `${name}\n`, { flush: true, mode: 0o600 });
    await rename(staged, join(this.#directory, POINTER));
    await syncDirectory(this.#directory);
    this.#live = name;
  }

  async remove(name: string): Promise<void> {
    await rm(join(this.#directory, name), { recursive: true, force: true });
  }
}

async function statesIn(directory: string): Promise<readonly string[]> {
  return (await readdir(directory)).filter((name) => NAME.test(name));
}

async function readPointer(directory: string): Promise<string | undefined> {
  let text: string;
  try {
    text = await readFile(join(directory, POINTER), 'utf8');
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined;
    throw error;
  }
  if (!text.endsWith('\n') || !NAME.test(text.trimEnd())) throw noPointer(directory);
  return text.trimEnd();
}

function noPointer(directory: string): StrongroomError {
  return new StrongroomError(
    'store.corrupt',
    `Cannot open the state in ${directory}: the file "${POINTER}" does not name one`,
  );
}

function numberOf(name: string): number {
  return Number(NAME.exec(name)?.[1] ?? 0);
}

async function syncDirectory(directory: string): Promise<void> {
  const handle = await open(directory, 'r');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}
