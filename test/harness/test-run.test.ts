import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { processesIn } from './processes-in.ts';

/**
 * Sets up a test run without Vitest, and runs the program in it.
 * @returns its output.
 */
async function runOf(program: string) {
  const start = `
    import { spawn } from 'node:child_process';
    import { setup } from './test/harness/test-run.ts';
    import { requirement } from './test/harness/requirements.ts';
    setup();
    ${program}`;
  const { STRONGROOM_TEST_RUN: _, ...env } = process.env;
  const child = spawn(process.execPath, ['--input-type=module', '--eval', start], {
    env: { ...env, STRONGROOM_TEST_STRICT: '', VAULT_TOKEN: 'own', GIT_DIR: '/own' },
  });
  const [out, err] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'exit'),
  ]);
  return { out: JSON.parse(out), err };
}

it('a run has a home of its own, and lists once what it lacked', async () => {
  const { out, err } = await runOf(`
    for (const _ of [1, 2]) requirement('a unicorn', false, 'install unicorn');
    requirement('a horse', true, 'install horse');
    const { HOME, VAULT_TOKEN, GIT_DIR } = process.env;
    console.log(JSON.stringify({ HOME, VAULT_TOKEN, GIT_DIR }));`);
  expect(out).toEqual({ HOME: expect.not.stringContaining(String(process.env['HOME'])) });
  expect(existsSync(out.HOME)).toBe(false);
  expect(err.match(/^ {2}.*$/gm)).toEqual(['  a unicorn: install unicorn']);
});

it('a strict run fails if a program is missing, and only skips for other reasons', async () => {
  const { out } = await runOf(`
    process.env.STRONGROOM_TEST_STRICT = '1';
    const outcomes = [requirement('an engine', false, 'start one')];
    try {
      requirement('a unicorn', false, 'install unicorn');
    } catch (error) {
      outcomes.push(error.message);
    }
    console.log(JSON.stringify(outcomes));`);
  expect(out).toEqual([false, 'This machine lacks a unicorn: install unicorn']);
});

it('what a run has started ends when the terminal is closed', async () => {
  const { out, err } = await runOf(`
    spawn('sleep', ['600'], { detached: true, stdio: 'ignore' });
    console.log(JSON.stringify({ folder: process.env.TMPDIR }));
    process.kill(process.pid, 'SIGHUP');
    setInterval(() => {}, 1000);`);
  expect(processesIn(out.folder)).toEqual([]);
  expect(existsSync(out.folder)).toBe(false);
  expect(err).toBe('');
});
