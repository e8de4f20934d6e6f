import { spawn } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Mutant } from './mutant.ts';

export interface Verdict {
  readonly mutant: Mutant;
  readonly caught: boolean;
  /** The first failed test, or why the mutant could not be run. */
  readonly by: string;
}

const vitest = (...paths: readonly string[]) => [
  join('node_modules', 'vitest', 'vitest.mjs'),
  'run',
  '--config=chaos/mutants/vitest.config.ts',
  '--bail',
  '1',
  '--no-color',
  ...paths,
];
const simulate = (seeds: number) => [
  join('chaos', 'simulation', 'main.ts'),
  '--seeds',
  String(seeds),
];

/** Checks that run in the copy, by the part of the code that a mutant changes. The first failure catches the mutant. */
const CHECKS = {
  core: [
    vitest('test/raft/core', 'test/paper', 'chaos/test/trace.slow.test.ts'),
    [...simulate(300), '--focus', 'members'],
  ],
  driver: [
    vitest(
      'test/raft/driver/log',
      'test/raft/driver/transport',
      'test/raft/driver/applier.test.ts',
      'test/raft/driver/committed-stream.test.ts',
      'test/raft/driver/hello.test.ts',
      'test/raft/driver/open-state.test.ts',
      'test/raft/driver/rollback-check.test.ts',
      'test/raft/driver/ignored-peers.test.ts',
      'test/raft/driver/recovery-records.test.ts',
      'test/raft/driver/proposals.test.ts',
      'test/raft/driver/recovery.test.ts',
      'test/raft/driver/slow-state.test.ts',
      'test/raft/driver/storage-writer.test.ts',
      'test/raft/driver/founder-start.test.ts',
    ),
    simulate(300),
  ],
} as const;
type Part = keyof typeof CHECKS;
const partOf = ({ file }: Mutant): Part => (file.startsWith('raft/core/') ? 'core' : 'driver');

/** Timeout of the tests. A mutant that makes them hang counts as caught. */
const CHECK_MS_MAX = 120_000;
const OUTPUT_CHARACTERS_MAX = 1_000_000;

/** A copy of the project whose sources can be changed. */
export class MutantWorkshop implements Disposable {
  readonly folder: string;
  readonly #project: string;

  constructor(project: string) {
    this.#project = project;
    this.folder = mkdtempSync(join(tmpdir(), 'strongroom-mutants-'));
    for (const name of [
      'src',
      'console',
      'test',
      'chaos',
      'scripts',
      'package.json',
      'tsconfig.json',
      'vitest.config.ts',
    ]) {
      cpSync(join(project, name), join(this.folder, name), { recursive: true });
    }
    symlinkSync(join(project, 'node_modules'), join(this.folder, 'node_modules'));
  }

  [Symbol.dispose](): void {
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Runs the checks on the unchanged copy. If they fail there, results for mutants are meaningless. */
  async baseline(): Promise<boolean> {
    return (await this.#check('core')).passed && (await this.#check('driver')).passed;
  }

  async judge(mutant: Mutant): Promise<Verdict> {
    const path = join(this.folder, 'src', mutant.file);
    const original = readFileSync(join(this.#project, 'src', mutant.file), 'utf8');
    const occurrences = original.split(mutant.search).length - 1;
    if (occurrences !== 1) {
      return { mutant, caught: false, by: `the text to change occurs ${occurrences} times` };
    }
    writeFileSync(
      path,
      original.replace(mutant.search, () => mutant.replacement),
    );
    try {
      const { passed, firstFailure } = await this.#check(partOf(mutant));
      return { mutant, caught: !passed, by: firstFailure };
    } finally {
      writeFileSync(path, original);
    }
  }

  async #check(part: Part): Promise<{ readonly passed: boolean; readonly firstFailure: string }> {
    for (const command of CHECKS[part]) {
      const { status, output } = await run(command, this.folder);
      if (status === 0) continue;
      const failure = /(?:FAIL|×)\s+(.*)|(seed \d+ FAILED.*)/.exec(output);
      return { passed: false, firstFailure: failure?.[1] ?? failure?.[2] ?? 'a hang or a crash' };
    }
    return { passed: true, firstFailure: '' };
  }
}

async function run(
  args: readonly string[],
  folder: string,
): Promise<{ readonly status: number | null; readonly output: string }> {
  const child = spawn(process.execPath, args, {
    cwd: folder,
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: CHECK_MS_MAX,
    killSignal: 'SIGKILL',
    env: { ...process.env, STRONGROOM_SCHEDULES: '400' },
  });
  let output = '';
  const collect = (chunk: Buffer): void => {
    if (output.length < OUTPUT_CHARACTERS_MAX) output += chunk.toString('utf8');
  };
  child.stdout.on('data', collect);
  child.stderr.on('data', collect);
  return await new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('close', (status) => resolve({ status, output }));
  });
}
