import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { takeProcessLock } from '../../../src/lib/index.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

it('a process lock is held once, and is free again after its release', () => {
  const file = join(temporaryFolder(), 'lock');
  const lock = takeProcessLock(file);
  expect(takeProcessLock(file)).toBeUndefined();
  lock?.[Symbol.dispose]();
  expect(existsSync(file)).toBe(false);
  using again = takeProcessLock(file);
  expect(again).toBeDefined();
});

it('a process lock is free if its process has ended, even if another one has its id', () => {
  const folder = temporaryFolder();
  const file = join(folder, 'lock');
  const ended = execFileSync(process.execPath, ['-p', 'process.pid'], { encoding: 'utf8' }).trim();
  for (const stale of [`${ended} 1`, `${process.pid} 1`, '']) {
    writeFileSync(file, stale);
    using lock = takeProcessLock(file);
    expect(lock).toBeDefined();
    expect(readdirSync(folder)).toEqual(['lock']);
  }
});
