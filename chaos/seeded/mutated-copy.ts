import { spawnSync } from 'node:child_process';
import { cpSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeOwnedFolder } from './owned-folder.ts';
import { patchSources } from './patched-source.ts';
import type { Patch } from './seeded-fault.ts';

const COMPILE_MS = 600_000;

/** A copy of the project with seeded faults, in a temporary folder that is deleted on disposal. */
export class MutatedCopy implements Disposable {
  readonly folder: string;
  readonly #project: string;

  /** @throws Error if the text to replace does not occur exactly once. */
  constructor(project: string, patches: readonly Patch[]) {
    this.#project = project;
    this.folder = makeOwnedFolder('copy');
    try {
      for (const name of ['src', 'chaos', 'package.json', 'tsconfig.json', 'tsconfig.build.json'])
        cpSync(join(project, name), join(this.folder, name), { recursive: true });
      for (const name of ['node_modules', 'proto'])
        symlinkSync(join(project, name), join(this.folder, name));
      patchSources(join(this.folder, 'src'), patches);
    } catch (error) {
      this[Symbol.dispose]();
      throw error;
    }
  }

  /**
   * Compiles the program like a release, including type checks.
   * @returns its main module.
   * @throws Error with the compiler's output.
   */
  build(): string {
    this.checkTypes();
    const script = join(this.#project, 'scripts/build.mjs');
    run(process.execPath, [script, '--root', this.folder]);
    return join(this.folder, 'dist/cli/main.js');
  }

  /** @throws Error with the compiler's output. */
  checkTypes(): void {
    const config = join(this.folder, 'tsconfig.check.json');
    writeFileSync(config, JSON.stringify(this.#compilerOptions()));
    run(join(this.#project, 'node_modules/.bin/tsc'), ['-p', config]);
  }

  [Symbol.dispose](): void {
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Returns the compiler options for the copy. They allow unused code, because a fault may leave some behind. */
  #compilerOptions() {
    return {
      extends: join(this.folder, 'tsconfig.json'),
      compilerOptions: { noUnusedLocals: false, noUnusedParameters: false },
      include: [join(this.folder, 'src')],
    };
  }
}

function run(program: string, args: readonly string[]): void {
  const { status, stdout, stderr } = spawnSync(program, args, {
    encoding: 'utf8',
    timeout: COMPILE_MS,
  });
  if (status !== 0) throw new Error(`The seeded source does not compile:\n${stdout}${stderr}`);
}
