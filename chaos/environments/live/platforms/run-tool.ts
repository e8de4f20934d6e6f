import { spawn } from 'node:child_process';
import { safeForTerminal } from '../../../../src/cli/output/table.ts';
import { deferred } from '../../../../src/lib/index.ts';
import { hookEnvironment } from '../../../heal/heal-step.ts';
import type { RemoteShell } from './remote-action.ts';

/** Longer than a node may take to stop. */
export const TOOL_MS = 60_000;
const OUTPUT_CHARS_MAX = 2 ** 22;
const ERROR_CHARS_MAX = 600;

/**
 * Runs `ssh` or `kubectl` without a terminal, so that Ctrl-C does not interrupt a heal.
 * @returns its output.
 * @throws Error with the end of its error output.
 */
export function runTool(
  [program = '', ...args]: readonly string[],
  input = '',
  timeoutMs = TOOL_MS,
): Promise<string> {
  const child = spawn(program, args, { env: hookEnvironment(), detached: true });
  let output = '';
  let errors = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    output = (output + text).slice(-OUTPUT_CHARS_MAX);
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    errors = (errors + text).slice(-ERROR_CHARS_MAX);
  });
  child.stdin.on('error', () => undefined).end(input);
  const { promise, resolve, reject } = deferred<string>();
  const fail = (why: string) =>
    reject(new Error(`${program}: ${safeForTerminal(why.replaceAll(/\s+/g, ' '))}`));
  const timer = setTimeout(() => {
    child.kill('SIGKILL');
    fail(`no response within ${timeoutMs / 1_000} s`);
  }, timeoutMs);
  child.once('error', ({ code, message }: NodeJS.ErrnoException) =>
    fail(code === 'ENOENT' ? 'it is not installed on this machine' : message),
  );
  child.once('close', (status) => {
    if (status === 0) resolve(output);
    else fail(errors.trim() || output.trim().slice(-ERROR_CHARS_MAX) || `exit status ${status}`);
  });
  return promise.finally(() => clearTimeout(timer));
}

export const runScript = (
  { command }: Pick<RemoteShell, 'command'>,
  script: string,
  timeoutMs?: number,
) => runTool(command, wholeScript(script), timeoutMs);

/** With the braces, a shell runs nothing of a script that a broken connection has cut short. */
export const wholeScript = (script: string) =>
  `{\nPATH=$PATH:/usr/sbin:/sbin\n${script}\n} < /dev/null\n`;
