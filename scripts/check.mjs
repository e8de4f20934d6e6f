// Runs all checks: format, types, lint, import rules, protocol, tidiness. It always runs every check, and
// then lists the failed ones.
import { spawn } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
const bin = (name) => join('node_modules', '.bin', name);
const node = process.execPath;
const folders = ['src', 'console', 'test', 'chaos', 'bench', 'scripts'];

const checks = [
  ['setup', node, ['scripts/setup.mjs', '--test']],
  ['format', bin('biome'), ['check', '--error-on-warnings', '.']],
  // The linter checks the types, too, because it needs them for its rules. It uses the nearest `tsconfig.json` of each file.
  ['types and lint', bin('oxlint'), ['--type-aware', '--type-check', '--quiet', ...folders]],
  // Browsers lack Node's globals, so the files of `src/` that the console imports are checked again.
  ['types of the console', bin('tsc'), ['-p', 'console', '--checkers', '1']],
  ['imports', node, ['scripts/check-imports.mjs']],
  ['dead code', bin('knip'), ['--no-progress']],
  ['protocol', bin('buf'), ['lint']],
  ['tidy', node, ['scripts/tidy.ts']],
];

const only = process.argv.slice(2);
const failed = [];

async function check([name, command, args]) {
  const started = performance.now();
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  const ended = new Promise((resolve) => {
    child.once('error', (error) => resolve(error.message));
    child.once('close', resolve);
  });
  const [status, ...output] = await Promise.all([ended, text(child.stdout), text(child.stderr)]);
  const seconds = ((performance.now() - started) / 1000).toFixed(1);
  process.stdout.write(`${status === 0 ? 'ok    ' : 'FAILED'} ${name} (${seconds} s)\n`);
  if (status === 0) return;
  failed.push(name);
  process.stdout.write(`${output.join('')}${typeof status === 'string' ? status : ''}\n`);
}

const [setup, ...others] = checks;
await check(setup);
const waiting = others.filter(
  ([name]) => only.length === 0 || only.some((one) => name.includes(one)),
);
// Several checks use one core only. Two at a time are enough for a laptop's memory.
const lanes = Array.from({ length: Math.min(2, availableParallelism()) }, async () => {
  for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) await check(next);
});
await Promise.all(lanes);
if (failed.length > 0) {
  process.stdout.write(`\nFailed: ${failed.join(', ')}\n`);
  process.exit(1);
}
