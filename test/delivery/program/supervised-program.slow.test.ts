import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { type ProgramOptions, SupervisedProgram, statusOf } from '../../../src/delivery/index.ts';
import { processTable } from '../../../src/delivery/program/process-table.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { hasScript, TerminalSession } from '../../harness/terminal-session.ts';

const env = { PATH: process.env['PATH'] ?? '' };

/** A shell with this script and without a terminal, and its whole output. */
function shell(script: string, options: Partial<ProgramOptions> = {}) {
  const said = { text: '' };
  const program = new SupervisedProgram({
    command: 'sh',
    args: ['-c', script],
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
    sharesTerminal: false,
    killAfterMs: 300,
    gatherMs: 50,
    onStart: ({ stdout }) =>
      stdout?.on('data', (chunk: Buffer) => {
        said.text += chunk.toString();
      }),
    ...options,
  });
  const says = (text: string) => expect.poll(() => said.text).toContain(text);
  return { program, said, says };
}

const isRunning = (pid: number) => processTable().some((row) => row.pid === pid && !row.isZombie);

describe('a supervised program', () => {
  it('ends with the status of the program, or by its signal', async () => {
    const first = shell('exit 7').program;
    await first.start();
    expect(await first.ended).toEqual({ code: 7, signal: null });
    const second = shell('kill -USR2 $$').program;
    await second.start();
    const ending = await second.ended;
    expect(ending).toEqual({ code: null, signal: 'SIGUSR2' });
    expect(statusOf(ending)).toBe(140);
  });

  it('names a program that does not exist', async () => {
    const command = 'no-such-program';
    const program = new SupervisedProgram({ command, env });
    await expect(program.start()).rejects.toMatchObject({
      code: 'delivery.not-started',
      message: 'Cannot start "no-such-program": there is no such program',
    });
  });

  it('also stops its children, even those that ignore signals', async () => {
    const { program, said, says } = shell(
      `sleep 600 & echo $!; sh -c 'trap "" TERM; echo $$; while :; do sleep 0.05; done' & sleep 0.2; echo all; wait`,
    );
    await program.start();
    await says('all');
    const pids = said.text.match(/\d+/g)?.map(Number) ?? [];
    expect(pids.map(isRunning)).toEqual([true, true]);
    expect(await program.stop()).toEqual({ code: null, signal: 'SIGTERM' });
    await expect.poll(() => pids.map(isRunning)).toEqual([false, false]);
  });

  it('leaves its background processes alone if it exited by itself', async () => {
    const { program, said } = shell('sleep 600 > /dev/null & echo $!');
    await program.start();
    expect(await program.ended).toEqual({ code: 0, signal: null });
    await expect.poll(() => said.text).toMatch(/\d+\n/);
    const pid = Number(said.text);
    expect(isRunning(pid)).toBe(true);
    process.kill(pid);
  });

  it('has the leftovers of a failed run removed before it restarts', async () => {
    const script = 'echo "v=$V"; [ $V = 2 ] || { sleep 600 > /dev/null & echo "pid $!"; exit 1; }';
    const { program, said, says } = shell(script, { env: { ...env, V: '1' } });
    await program.start();
    await program.restart({ ...env, V: '2' });
    await says('v=2');
    expect(isRunning(Number(/pid (\d+)/.exec(said.text)?.[1]))).toBe(false);
  });

  it('is killed when it does not end in time', async () => {
    const { program, says } = shell('trap "" TERM; echo ready; while :; do sleep 0.05; done');
    await program.start();
    await says('ready');
    expect(await program.stop()).toEqual({ code: null, signal: 'SIGKILL' });
  });

  it('restarts once for all changes that come together, with the last of them', async () => {
    const { program, said, says } = shell('echo "v=$V"; exec sleep 600', {
      env: { ...env, V: '1' },
    });
    await program.start();
    await says('v=1');
    const one = program.restart({ ...env, V: '2' });
    await Promise.all([one, program.restart({ ...env, V: '3' })]);
    await says('v=3');
    await program.restart({ ...env, V: '4' });
    await says('v=4');
    await program.stop();
    expect(said.text).toBe('v=1\nv=3\nv=4\n');
  });

  it('restarts if it failed while a change was pending, but not if it succeeded', async () => {
    const failing = shell('echo "v=$V"; [ $V = 2 ] || exit 1', { env: { ...env, V: '1' } });
    await failing.program.start();
    await failing.program.restart({ ...env, V: '2' });
    expect(await failing.program.ended).toEqual({ code: 0, signal: null });
    await failing.says('v=2');

    const done = shell('echo done');
    await done.program.start();
    await done.program.restart();
    expect(await done.program.ended).toEqual({ code: 0, signal: null });
    expect(done.said.text).toBe('done\n');
  });

  it('does not wait for further changes after an urgent one', async () => {
    const { program, says } = shell('echo ready; exec sleep 600', { gatherMs: 3_600_000 });
    await program.start();
    await says('ready');
    void program.restart();
    expect(await program.restart(undefined, { isUrgent: true })).toBe(true);
    await program.stop();
  });

  it('is not started again if it is stopped during a restart', async () => {
    const { program, said, says } = shell('echo ready; exec sleep 600', { gatherMs: 10_000 });
    await program.start();
    await says('ready');
    const restart = program.restart();
    program.signal('SIGINT');
    await restart;
    expect(await program.ended).toMatchObject({ code: null });
    expect(said.text).toBe('ready\n');
  });
});

const supervise = [resolve('test/delivery/program/supervise.ts')];

/** Prints the signals that it receives, and runs the lines that it reads. */
const PROBE = `
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGCONT'])
  process.on(name, () => console.log('got ' + name));
process.stdin.on('data', (text) => {
  if (String(text) === 'end\\n') process.exit(7);
  console.log('read ' + text);
});
console.log('ready', process.stdout.columns, process.ppid);
`;

function probe(): string {
  const path = join(temporaryFolder(), 'probe.mjs');
  writeFileSync(path, PROBE);
  return path;
}

describe('a program behind another process', () => {
  it.runIf(hasScript)(
    'has the terminal, its keys and job control as if it ran directly',
    async () => {
      await using terminal = new TerminalSession();
      terminal.type(`node ${supervise.join(' ')} node ${probe()}\n`);
      await terminal.sees('ready 77');
      terminal.type('\u0003');
      await terminal.sees('got SIGINT');
      terminal.type('\u001a');
      await terminal.sees('Stopped');
      terminal.type('fg\n');
      await terminal.sees('got SIGCONT');
      terminal.type('hello\n');
      // Nothing arrived twice.
      expect(await terminal.sees(/([^]*)read hello/)).not.toContain('got');
      terminal.type('end\n');
      terminal.type('echo "status $?"\n');
      await terminal.sees('status 7');
    },
  );

  it('gets each signal, and its parent exits in the same way', async () => {
    const child = spawn(process.execPath, [...supervise, process.execPath, probe()], {
      stdio: ['pipe', 'pipe', 'inherit'],
      // Without the terminal of the test, if there is one.
      detached: true,
    });
    const ended = once(child, 'exit');
    let said = '';
    child.stdout.on('data', (chunk: Buffer) => {
      said += chunk.toString();
    });
    await expect.poll(() => said).toContain('ready');
    const names = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGCONT'] as const;
    for (const name of names) {
      child.kill(name);
      await expect.poll(() => said).toContain(`got ${name}`);
    }
    expect(said.match(/got/g)).toHaveLength(names.length);
    const program = processTable().find(({ parent }) => parent === child.pid)?.pid ?? 0;
    process.kill(program, 'SIGKILL');
    expect(await ended).toEqual([137, null]);
  });

  it.runIf(hasScript)('makes its parent die of Ctrl-C too, so that scripts stop', async () => {
    await using terminal = new TerminalSession();
    // The program is no shell, because dash loses a Ctrl-C that arrives while it starts a command.
    const program = 'node -e "console.log(/go/); setTimeout(Date, 600000)"';
    const loop = `for i in 1 2; do node ${supervise.join(' ')} ${program}; done; echo over`;
    terminal.type(`bash -c '${loop}'\n`);
    await terminal.sees('go');
    terminal.type('\u0003');
    // A shell may discard text that is typed immediately after the command.
    const typing = setInterval(() => terminal.type('echo "status $?"\n'), 200);
    const said = await terminal.sees(/([^]*status \d+)/).finally(() => clearInterval(typing));
    expect(said).not.toMatch(/go|over/);
  });
});
