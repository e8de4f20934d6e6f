#!/usr/bin/env node
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { enableCompileCache } from './compile-cache.ts';
import { everydayCommand } from './everyday/everyday-command.ts';
import { runEveryday } from './everyday/run-everyday.ts';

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

/**
 * Loads the command line. If the chaos suite is installed, its build is loaded, which has the same commands and
 * `chaos`.
 */
async function loadProgram(): Promise<typeof import('./run.ts')> {
  const withChaos = new URL('../../dist-chaos/run.js', import.meta.url);
  const needsChaos = process.argv.includes('chaos') && isBuilt;
  if (needsChaos && existsSync(withChaos)) return await import(withChaos.href);
  return await import('./run.ts');
}
