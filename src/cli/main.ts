#!/usr/bin/env node
import { existsSync } from 'node:fs';
import { enableCompileCache } from './compile-cache.ts';

enableCompileCache(import.meta.url);
const { runProcess } = await loadProgram();
await runProcess();

/**
 * Loads the command line. If the chaos suite is installed, its build is loaded, which has the same commands and
 * `chaos`.
 */
async function loadProgram(): Promise<typeof import('./run.ts')> {
  const withChaos = new URL('../../dist-chaos/run.js', import.meta.url);
  const needsChaos = process.argv.includes('chaos') && import.meta.url.endsWith('.js');
  if (needsChaos && existsSync(withChaos)) return await import(withChaos.href);
  return await import('./run.ts');
}
