import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, openSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { compiledSources } from '../harness/compiled-once.ts';
import { freePort } from '../harness/free-port.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

/** Runs the command line in a process of its own, which ends when nothing keeps it alive. */
async function strongroom(
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
  out: number | 'nobody reads' = 'nobody reads',
) {
  const child = spawn(process.execPath, ['src/cli/main.ts', ...args], {
    env: {
      PATH: process.env['PATH'],
      HOME: '/nonexistent',
      NODE_COMPILE_CACHE: compiledSources,
      ...env,
    },
    stdio: ['ignore', out === 'nobody reads' ? 'pipe' : out, 'pipe'],
  });
  child.stdout?.destroy();
  let err = '';
  child.stderr?.on('data', (chunk: Buffer) => {
    err += chunk.toString();
  });
  const [status] = (await once(child, 'close')) as [number];
  return { status, err };
}

describe('a command in a process of its own', () => {
  it('reports that no node can be reached, instead of exiting while it waits', async () => {
    const STRONGROOM_ADDR = `127.0.0.1:${await freePort()}`;
    const { status, err } = await strongroom(['status', '-timeout=1s'], { STRONGROOM_ADDR });
    expect(err).toContain('the connection was refused');
    expect(err).toContain('Code:  client.unreachable');
    expect(status).toBe(4);
  });

  it("exits when it has its response, even if the lookup of a node's name hangs", async () => {
    const folder = temporaryFolder();
    const lookupFile = join(folder, 'asked');
    // Simulates a name server that is down: it never answers, and records the requested name.
    const script = `#!/bin/sh\necho "$$ $2" >> ${lookupFile}\nexec sleep 600\n`;
    writeFileSync(join(folder, 'getent'), script, { mode: 0o755 });
    const { status } = await strongroom(['status', '-timeout=1s'], {
      PATH: `${folder}:${process.env['PATH']}`,
      STRONGROOM_ADDR: 'vault-1.example.test:8200',
    });
    expect(status).toBe(4);
    const [pid, host] = readFileSync(lookupFile, 'utf8').trim().split(' ');
    expect(host).toBe('vault-1.example.test');
    await expect.poll(() => commandOf(pid)).toBe('');
  });

  it('does not fail when the reader of its output has exited', async () => {
    expect(await strongroom(['completion', 'bash'])).toEqual({ status: 0, err: '' });
  });

  it.runIf(existsSync('/dev/full'))('fails when the disk has no space for its output', async () => {
    const full = openSync('/dev/full', 'w');
    const { status, err } = await strongroom(['completion', 'bash'], {}, full);
    closeSync(full);
    expect(err).toContain('Cannot write to standard output: ENOSPC');
    expect(status).toBe(1);
  });

  it('refuses standard input that is not text, and ends with Ctrl-C while it waits for input', async () => {
    const args = ['src/cli/main.ts', 'kv', 'put', 'secret/a', 'v=-'];
    const start = () => spawn(process.execPath, args, { stdio: ['pipe', 'ignore', 'pipe'] });
    const binary = start();
    binary.stdin.end(Uint8Array.of(0xff));
    const [said] = (await once(binary.stderr, 'data')) as [Buffer];
    expect(said.toString()).toContain('standard input: line 1, column 1 is not UTF-8');

    const waiting = start();
    // It has begun to read.
    await new Promise<void>((resolve) => waiting.stdin.write('x', () => resolve()));
    await expect.poll(() => readsFromPipe(waiting.pid ?? 0)).toBe(true);
    waiting.kill('SIGINT');
    expect(await once(waiting, 'close')).toEqual([130, null]);
  });
});

/** Whether its standard input is registered with its event loop. */
function readsFromPipe(pid: number): boolean {
  return readdirSync(`/proc/${pid}/fdinfo`).some((fd) =>
    /^tfd:\s+0\b/m.test(readFileSync(`/proc/${pid}/fdinfo/${fd}`, 'utf8')),
  );
}

/** Empty for a process that has ended, even if its parent hasn't noticed yet. */
function commandOf(pid: string | undefined): string {
  const file = `/proc/${pid}/cmdline`;
  return existsSync(file) ? readFileSync(file, 'utf8') : '';
}
