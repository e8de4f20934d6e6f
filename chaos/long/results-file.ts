import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { StrongroomError } from '../../src/lib/index.ts';
import type { RunResult } from './result.ts';

const VERSION = 1;
const FILE = 'results.json';

interface Stored {
  readonly version: number;
  readonly runs: readonly RunResult[];
}

/** The results so far, in the folder of a long run, so it can be interrupted and continued. */
export class ResultsFile {
  readonly runs: RunResult[];
  readonly #folder: string;

  private constructor(folder: string, runs: readonly RunResult[]) {
    this.#folder = folder;
    this.runs = [...runs];
  }

  /** @throws StrongroomError `cli.file-exists` if the existing results cannot be continued. */
  static async open(folder: string): Promise<ResultsFile> {
    await mkdir(folder, { recursive: true });
    return new ResultsFile(folder, (await runsIn(folder)) ?? []);
  }

  /**
   * Reads the results in a folder without changing it.
   * @throws StrongroomError as `mergedRuns`.
   */
  static async read(folder: string): Promise<readonly RunResult[]> {
    const runs = await runsIn(folder);
    if (runs !== undefined) return runs;
    throw new StrongroomError('cli.file-unreadable', `${folder} has no ${FILE} of a long run`);
  }

  /** Returns how long a scenario has already run, and its next seed. */
  progressOf(
    scenario: string,
    fromSeed: number,
  ): { readonly ranMs: number; readonly nextSeed: number } {
    const own = this.runs.filter((one) => one.scenario === scenario);
    return {
      ranMs: own.reduce((sum, one) => sum + one.durationMs, 0),
      nextSeed: Math.max(fromSeed, ...own.map((one) => one.seed + 1)),
    };
  }

  async add(result: RunResult): Promise<void> {
    this.runs.push(result);
    const path = join(this.#folder, FILE);
    const stored: Stored = { version: VERSION, runs: this.runs };
    await writeFile(`${path}.new`, `${JSON.stringify(stored, undefined, 1)}\n`);
    await rename(`${path}.new`, path);
  }
}

async function runsIn(folder: string): Promise<readonly RunResult[] | undefined> {
  const path = join(folder, FILE);
  const text = await readFile(path, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined;
    throw error;
  });
  return text === undefined ? undefined : parse(path, text).runs;
}

function parse(path: string, text: string): Stored {
  try {
    const stored = JSON.parse(text) as Stored;
    if (stored.version === VERSION && Array.isArray(stored.runs)) return stored;
  } catch {
    // The error for unreadable results is thrown below.
  }
  throw new StrongroomError(
    'cli.file-exists',
    `${path} is not of a long run of this version: name another folder with --out`,
  );
}
