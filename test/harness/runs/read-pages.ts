import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, TestRunner } from 'vitest';

declare module 'vitest' {
  interface TaskMeta {
    /** The pages that a test file has read, and the folders that it has copied or linked to. */
    reads?: readonly string[];
  }
}

const root = process.cwd();
const ofFile = new Set<string>();
/** A helper is only imported once, so what it reads then counts for all later files of this process. */
const ofHelpers = new Set<string>();

/**
 * Records which pages the current test file reads, for `SourceKeys`. It doesn't see what other processes read, so a
 * test gives them a copy of the pages, or a link to them.
 */
export function recordReadPages(): void {
  const { file } = TestRunner.getCurrentSuite();
  afterAll(() => {
    file.meta.reads = [...new Set([...ofFile, ...ofHelpers])];
    ofFile.clear();
  });
}

function watch(module: object, names: readonly string[], isRelevant: (path: string) => boolean) {
  for (const name of names) {
    const watched = new Proxy(Reflect.get(module, name), {
      apply(original, self, args) {
        const [source] = args;
        const path = source instanceof URL ? fileURLToPath(source) : source;
        if (typeof path === 'string' && isRelevant(path)) record(relative(root, path));
        return Reflect.apply(original, self, args);
      },
    });
    Reflect.set(module, name, watched);
  }
}

function record(path: string): void {
  if (path.startsWith('..')) return;
  const isOfFile = new Error().stack?.includes('.test.ts') === true;
  (isOfFile ? ofFile : ofHelpers).add(path);
}

const isMarkdown = (path: string) => path.endsWith('.md');
watch(fs, ['readFileSync', 'readFile', 'createReadStream'], isMarkdown);
watch(fs.promises, ['readFile'], isMarkdown);
watch(fs, ['cpSync', 'cp', 'copyFileSync', 'copyFile', 'symlinkSync'], () => true);
watch(fs.promises, ['cp', 'copyFile', 'symlink'], () => true);
syncBuiltinESMExports();
