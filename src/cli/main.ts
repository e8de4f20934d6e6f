#!/usr/bin/env node
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { enableCompileCache } from './compile-cache.ts';
import { everydayCommand } from './everyday/everyday-command.ts';
import { runEveryday } from './everyday/run-everyday.ts';

const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
if (major < 24 || (major === 24 && minor < 9)) {
  const advice = "Install Node 24.9 or newer, or use the release's executable";
  process.stderr.write(`Error: Cannot run on Node ${process.versions.node}. ${advice}\n`);
  process.exit(1);
}

const isBuilt = import.meta.url.endsWith('.js');
// The executable's cache is below HOME, so that variable would decide which code a node runs.
const isReleasedNode =
  process.argv[1]?.startsWith(`${process.execPath}/`) === true && process.argv.includes('server');
const cacheFolder = isReleasedNode ? undefined : enableCompileCache(import.meta.url);
const command = everydayCommand(process.argv.slice(2));
if (isBuilt && command !== undefined) {
  const folder = fileURLToPath(new URL('../everyday', import.meta.url));
  const read = (name: string) => readFileSync(join(folder, name));
  await runEveryday(command, { folder, read, cacheFolder });
}
const { runProcess } = await loadProgram();
await runProcess();

/** Loads the command line. `chaos` has a build of its own, so that no node or other command loads any of its code. */
async function loadProgram(): Promise<typeof import('./run.ts')> {
  if (!isBuilt || !isChaos(process.argv.slice(2))) return await import('./run.ts');
  const withChaos = new URL('../../dist-chaos/run.js', import.meta.url);
  // Without that build, the command itself explains what is missing.
  return await import(withChaos.href).catch(() => import('./run.ts'));
}

/** Whether "chaos" is the command, which only flags and their values may precede. */
function isChaos(words: readonly string[]): boolean {
  if (!words.includes('chaos')) return false;
  const before = words.slice(0, words.indexOf('chaos'));
  return before.every((word, at) => word.startsWith('-') || before[at - 1]?.startsWith('-'));
}
