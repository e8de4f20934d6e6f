import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';

/**
 * A lock that one process at a time can hold, as a file. The lock of a killed process is free again, even if another
 * process has reused its pid.
 *
 * @returns a handle that releases the lock; undefined while another process holds it.
 */
export function takeProcessLock(file: string): Disposable | undefined {
  const own = `${process.pid} ${startTimeOf(process.pid)}`;
  const found = readOf(file);
  if (found !== undefined && !isHeld(found) && !removeIf(file, found)) return undefined;
  try {
    writeFileSync(file, own, { mode: 0o600, flag: 'wx' });
  } catch (cause) {
    if (!(cause instanceof Error && 'code' in cause && cause.code === 'EEXIST')) throw cause;
    return undefined;
  }
  return { [Symbol.dispose]: () => readOf(file) === own && rmSync(file, { force: true }) };
}

/**
 * Removes the lock of an ended process. Another process may have replaced it meanwhile: that one is put back.
 *
 * @returns false if another process holds the lock.
 */
function removeIf(file: string, content: string): boolean {
  const aside = `${file}.${process.pid}`;
  try {
    renameSync(file, aside);
  } catch (cause) {
    if (cause instanceof Error && 'code' in cause && cause.code === 'ENOENT') return true;
    throw cause;
  }
  const isExpected = readOf(aside) === content;
  if (isExpected) rmSync(aside, { force: true });
  else renameSync(aside, file);
  return isExpected;
}

function isHeld(content: string): boolean {
  const [pid, startTime] = content.split(' ');
  return startTime !== undefined && startTimeOf(Number(pid)) === startTime;
}

/** Returns the start time of a process, to detect a reused pid; '' if it does not exist. See proc(5), field 22. */
function startTimeOf(pid: number): string {
  const stat = readOf(`/proc/${pid}/stat`) ?? '';
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19] ?? '';
}

function readOf(file: string): string | undefined {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return undefined;
  }
}
