import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { RunningNodes } from './running-nodes.ts';
import { temporaryFolder } from './temporary-folder.ts';

const isPending = (wait: Promise<void>) => Promise.race([wait.then(() => false), nextTurn(true)]);
const workerIn = (folder: string) => new RunningNodes(folder, 3);

test('workers wait while too many nodes run, and a later one does not overtake them', async () => {
  const folder = temporaryFolder();
  const busy = workerIn(folder);
  busy.add(3);
  expect(await isPending(workerIn(folder).untilWithinLimit())).toBe(false);
  const excess = busy.add(1);
  const first = workerIn(folder).untilWithinLimit();
  expect(await isPending(first)).toBe(true);
  excess[Symbol.dispose]();
  await workerIn(folder).untilWithinLimit();
  expect(await isPending(first)).toBe(false);
});

test('workers that have nodes never wait for each other, and a reset releases their nodes', async () => {
  const folder = temporaryFolder();
  const workers = [workerIn(folder), workerIn(folder)];
  for (const worker of workers) worker.add(4);
  for (const worker of workers) expect(await isPending(worker.untilWithinLimit())).toBe(false);
  for (const worker of workers) worker.reset();
  expect(await isPending(workerIn(folder).untilWithinLimit())).toBe(false);
});

test('the nodes and the queue position of a killed worker block nobody', async () => {
  const folder = temporaryFolder();
  const script = `const { RunningNodes } = await import('./test/harness/running-nodes.ts');
    new RunningNodes(process.argv[1], 3).add(4);
    new RunningNodes(process.argv[1], 3).untilWithinLimit();
    console.log('waiting');`;
  const worker = spawn(process.execPath, ['--input-type=module', '-e', script, folder]);
  onTestFinished(() => void worker.kill('SIGKILL'));
  await once(worker.stdout, 'data');
  const wait = workerIn(folder).untilWithinLimit();
  expect(await isPending(wait)).toBe(true);
  worker.kill('SIGKILL');
  await wait;
});
