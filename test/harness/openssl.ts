import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { TestRunner } from 'vitest';
import { requirement } from './requirements.ts';
import { temporaryFolder } from './temporary-folder.ts';

export const hasOpenssl = requirement(
  'OpenSSL',
  spawnSync('openssl', ['version']).status === 0,
  'install openssl',
);

/** Ends the running test as skipped if OpenSSL is missing, because many tests use it for one step only. */
export function requireOpenssl(): void {
  if (!hasOpenssl) TestRunner.getCurrentTest()?.context.skip();
}

/** Runs `openssl` in a folder of the running test. Commands are split at spaces, and name files of that folder. */
export function opensslFolder() {
  requireOpenssl();
  const cwd = temporaryFolder();
  const attempt = (command: string) =>
    spawnSync('openssl', command.split(/ +/).filter(Boolean), { cwd, maxBuffer: 2 ** 26 });
  return {
    attempt,
    run(command: string): Buffer {
      const { status, stdout, stderr } = attempt(command);
      if (status !== 0) throw new Error(`openssl ${command}: ${String(stderr)}`);
      return stdout;
    },
    read: (name: string): Buffer => readFileSync(join(cwd, name)),
    write: (name: string, content: Uint8Array | string) => writeFileSync(join(cwd, name), content),
  };
}
