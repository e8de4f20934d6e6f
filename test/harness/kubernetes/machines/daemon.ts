import { execFile, spawn } from 'node:child_process';
import { openSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

/** The address of the control plane and the name server. */
export const HOST = '10.200.0.1';
export const SERVICES = '10.96.0.0/16';
const START_MS = 180_000;
const POLL_MS = 250;
const LOG_CHARS_MAX = 3_000;

/** Starts a program that logs to the working folder. If it exits, so does this process. */
export function startDaemon(program: string, flags: Readonly<Record<string, string>>): void {
  const file = `${program}.log`;
  const log = openSync(file, 'a');
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
  spawn(program, args, { stdio: ['ignore', log, log] }).once('exit', (status) => {
    const end = readFileSync(file, 'utf8').slice(-LOG_CHARS_MAX);
    throw new Error(`${program} exited with ${status}:\n${end}`);
  });
}

export const shell = (script: string) => promisify(execFile)('bash', ['-euc', script]);

/** Repeats a script until it succeeds. */
export async function until(script: string): Promise<void> {
  const deadlineMs = Date.now() + START_MS;
  for (;;) {
    try {
      await shell(script);
      return;
    } catch (error) {
      if (Date.now() > deadlineMs) throw error;
      await sleep(POLL_MS);
    }
  }
}

/** Writes a file to the working folder. JSON is valid YAML. @returns its name */
export function jsonFile(name: string, content: unknown): string {
  writeFileSync(name, JSON.stringify(content));
  return name;
}
