// Checks import rules, cycles, and which files use cryptography or open sockets. The cruiser also succeeds when it could
// read no files at all, so a small count is a failure here.
import { spawnSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { cryptographyProblems, SECURITY_MODEL } from './cryptography-list.ts';
import { importCycles } from './import-cycles.ts';
import { otherWaysOut } from './ways-out.ts';

const result = spawnSync(
  process.execPath,
  [
    '--require',
    './scripts/read-using.cjs',
    join('node_modules', '.bin', 'depcruise'),
    '--config',
    '.dependency-cruiser.cjs',
    '--output-type',
    'json',
    'src',
    'console',
    'chaos',
    'test',
    'bench',
    'scripts',
  ],
  { encoding: 'utf8', maxBuffer: 256 * 1024 * 1024 },
);
let report;
try {
  report = JSON.parse(result.stdout);
} catch {
  process.stdout.write(`${result.stdout}${result.stderr}`);
  process.exit(1);
}
const { totalCruised, violations } = report.summary;
const errors = [
  ...violations
    .filter(({ rule }) => rule.severity === 'error')
    .map(({ rule, from, to }) => `${rule.name}: ${from} -> ${to}`),
  ...importCycles(report.modules).map((cycle) => `no-cycles: ${cycle.join(' -> ')}`),
];
for (const error of errors) process.stdout.write(`${error}\n`);
const read = (path) => readFileSync(path, 'utf8');
const product = globSync('{src,console}/**/*.{ts,tsx}', { exclude: ['**/node_modules/**'] });
const sources = new Map(product.map((path) => [path, read(path)]));
const unlisted = cryptographyProblems(sources, read(SECURITY_MODEL));
for (const problem of unlisted) process.stdout.write(`cryptography: ${problem}\n`);
const waysOut = otherWaysOut(sources);
for (const problem of waysOut) process.stdout.write(`egress: ${problem}\n`);
const MODULES_MIN = 40;
if (totalCruised < MODULES_MIN) {
  process.stdout.write(
    `Only ${totalCruised} modules were read: the TypeScript reader is missing\n`,
  );
}
const problems = errors.length + unlisted.length + waysOut.length;
process.exit(problems > 0 || totalCruised < MODULES_MIN ? 1 : 0);
