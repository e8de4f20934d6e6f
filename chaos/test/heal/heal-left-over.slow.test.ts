import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../../test/harness/temporary-folder.ts';
import { healLeftOver } from '../../heal/heal-left-over.ts';
import { HealPlan, healScriptFile, healStateFile } from '../../heal/heal-plan.ts';
import { runStep } from '../../heal/heal-step.ts';
import { isRunning, processIdentity } from '../../heal/process-identity.ts';

/** Creates a run folder whose plan ends a process and removes its data, and starts that process. */
async function leftOver() {
  const run = temporaryFolder();
  const data = join(temporaryFolder(), "it's data");
  mkdirSync(data);
  const plan = new HealPlan(run, { scenario: 's', ground: 'processes', startedAt: 'now' });
  plan.add({ id: 'folder', what: 'remove the data', kind: 'remove-folder', folder: data });
  plan.add({ id: 'nodes', what: 'end the nodes', kind: 'end-processes', folder: data });
  const config = join(data, 'n1.yaml');
  const wait = 'console.log("up"); setInterval(() => {}, 1000)';
  const node = spawn(process.execPath, ['-e', wait, config], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  await once(node.stdout, 'data');
  return { run, data, plan, node, ended: once(node, 'exit') };
}

/** Makes the runner look dead, because no process has this id and start time. */
function forgetRunner(run: string): void {
  const path = join(run, healStateFile);
  const state = JSON.parse(readFileSync(path, 'utf8')) as object;
  writeFileSync(path, JSON.stringify({ ...state, runner: { pid: process.pid, started: '1' } }));
}

test('the faults of a dead runner are undone in reverse order', async () => {
  const { run, data, ended } = await leftOver();
  forgetRunner(run);
  expect(await healLeftOver(run)).toEqual(['end the nodes', 'remove the data']);
  expect(await ended).toEqual([null, 'SIGKILL']);
  expect(existsSync(data)).toBe(false);
  expect(existsSync(join(run, healScriptFile))).toBe(false);
  await expect(healLeftOver(run)).rejects.toThrow('Nothing to heal');
});

test('healing returns only when the processes have exited', async () => {
  const { data, node } = await leftOver();
  const identity = processIdentity(node.pid ?? 0);
  expect(
    await runStep({ id: 'a', what: 'end', kind: 'end-processes', folder: data }),
  ).toBeUndefined();
  expect(isRunning(identity)).toBe(false);
});

test('a program that does nothing but heal stays alive until it has finished', async () => {
  const { run, data } = await leftOver();
  forgetRunner(run);
  const module = new URL('../../heal/heal-left-over.ts', import.meta.url).href;
  const script = `import { healLeftOver } from '${module}'; await healLeftOver(process.argv[1]);`;
  execFileSync(process.execPath, ['--input-type=module', '-e', script, run]);
  expect(existsSync(data)).toBe(false);
});

test('a run whose runner is alive is not healed by others', async () => {
  const { run, data, node, ended } = await leftOver();
  await expect(healLeftOver(run)).rejects.toThrow('is still in progress');
  expect(existsSync(data)).toBe(true);
  node.kill('SIGKILL');
  await ended;
});

test('the heal script works without strongroom, and may be run twice', async () => {
  const { run, data, ended } = await leftOver();
  execFileSync(join(run, healScriptFile));
  expect(await ended).toEqual([null, 'SIGKILL']);
  expect(existsSync(data)).toBe(false);
  execFileSync(join(run, healScriptFile));
});

test('a plan whose every step was undone leaves nothing behind', async () => {
  const { run, plan, node, ended } = await leftOver();
  plan.done();
  expect(existsSync(join(run, healStateFile))).toBe(false);
  node.kill('SIGKILL');
  await ended;
});

test('a failed hook command stays in the plan with its reason, and successful ones are removed', async () => {
  const run = temporaryFolder();
  const plan = new HealPlan(run, { scenario: 's', ground: 'live', startedAt: 'now' });
  const done = join(run, 'done');
  const mended = join(run, 'mended');
  const note = `require('fs').appendFileSync(${JSON.stringify(done)}, 'x')`;
  const fails = `if (!require('fs').existsSync(${JSON.stringify(mended)})) { console.error('no route'); process.exit(3); }`;
  const hook = { kind: 'hook', timeoutMs: 10_000 } as const;
  plan.add({ ...hook, id: 'a', what: 'join b', command: [process.execPath, '-e', fails] });
  plan.add({ ...hook, id: 'b', what: 'start b', command: [process.execPath, '-e', note] });
  forgetRunner(run);
  await expect(healLeftOver(run)).rejects.toMatchObject({
    code: 'cli.not-healed',
    message: expect.stringMatching(/cannot join b: exit status 3: no route/) as string,
  });
  writeFileSync(mended, '');
  expect(await healLeftOver(run)).toEqual(['join b']);
  expect(readFileSync(done, 'utf8')).toBe('x');
  expect(existsSync(join(run, healStateFile))).toBe(false);
});

test('a node is started only after its HSM and peers are reachable again, whatever the order of the faults', async () => {
  const run = temporaryFolder();
  const plan = new HealPlan(run, { scenario: 's', ground: 'live', startedAt: 'now' });
  const done = join(run, 'done');
  const hook = (what: string, startsNode = false) => {
    const note = `require('fs').appendFileSync(${JSON.stringify(done)}, ${JSON.stringify(`${what}\n`)})`;
    const command = [process.execPath, '-e', note] as const;
    plan.add({ kind: 'hook', timeoutMs: 10_000, id: what, what, command, startsNode });
  };
  hook('free the HSM');
  hook('start n1', true);
  hook('free the link');
  const order = ['free the link', 'free the HSM', 'start n1'];
  execFileSync(join(run, healScriptFile));
  expect(readFileSync(done, 'utf8').trim().split('\n')).toEqual(order);
  forgetRunner(run);
  expect(await healLeftOver(run)).toEqual(order);
});
