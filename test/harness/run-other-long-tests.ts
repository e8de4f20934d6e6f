/**
 * The last step of `.ci/run`: runs the long tests that are not essential, and names those for which there was no time.
 * Its arguments are the seconds after which it begins no file, and those after which it ends the running ones.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { longTests, otherLongTests } from './long-tests.ts';
import { type Outcome, runWithinBudget } from './within-budget.ts';

const DAY_SECONDS = 24 * 3_600;
const [budgetMs = 0, cutMs = 0] = process.argv.slice(2).map((seconds) => Number(seconds) * 1_000);

/** Prints nothing without git, or without a history. */
function git(...args: readonly string[]): readonly string[] {
  const { stdout } = spawnSync('git', args, { encoding: 'utf8', maxBuffer: 2 ** 26 });
  return (stdout ?? '').split('\n').filter((line) => line !== '');
}

/** The files that this branch changes. On main itself, those that changed in the day before its last commit. */
function changedFiles(): readonly string[] {
  const onBranch = git('diff', '--name-only', '--merge-base', 'origin/main');
  if (onBranch.length > 0) return onBranch;
  const since = Number(git('log', '-1', '--format=%ct')[0] ?? DAY_SECONDS) - DAY_SECONDS;
  // The first commit of a shallow clone seems to add every file.
  return [
    ...new Set(git('log', `--since=@${since}`, '--min-parents=1', '--name-only', '--format=')),
  ];
}

async function run(file: string): Promise<Outcome> {
  // A file ends at its first failure, or the failure would be lost if the file were cut later.
  const child = spawn('node_modules/.bin/vitest', ['run', '--project=long', '--bail=1', file], {
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: Math.max(1, Math.ceil(cutMs - performance.now())),
  });
  const [output, errors] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'close'),
  ]);
  process.stdout.write(output + errors);
  if (child.killed) return 'cut';
  return child.exitCode === 0 ? 'passed' : 'failed';
}

const files = otherLongTests(changedFiles(), git('rev-parse', 'HEAD').join());
const hasTime = () => performance.now() < budgetMs;
// On a slow machine, the first build of a release would take longer than a test may. If it fails, the tests say why.
const build = "import('./test/harness/release.ts').then((one) => one.releaseFolder())";
if (hasTime())
  spawnSync(process.execPath, ['--eval', build], { timeout: Math.ceil(cutMs - performance.now()) });
const ofRelease = await runWithinBudget(longTests('release'), { lanes: 1, hasTime, run });
const others = await runWithinBudget(files, { lanes: 4, hasTime, run });
const failed = [...ofRelease.failed, ...others.failed];
const leftOut = [...ofRelease.leftOut, ...others.leftOut];
for (const file of failed) console.log(` FAIL ${file}`);
for (const file of leftOut) console.log(`Left out for lack of time: ${file}`);
process.exitCode = failed.length === 0 ? 0 : 1;
