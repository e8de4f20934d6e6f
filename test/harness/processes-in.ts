import { readdirSync, readFileSync, readlinkSync } from 'node:fs';

export interface RunningProcess {
  readonly pid: number;
  readonly parent: number;
  readonly command: string;
}

/**
 * Processes whose environment, arguments or working folder contain `folder`. Parent processes would be less
 * reliable, because a process whose parent has ended gets another one. Systems without /proc have no such
 * list.
 */
export function processesIn(folder: string): readonly RunningProcess[] {
  return pids().flatMap((pid) => {
    if (pid === process.pid) return [];
    const about = (name: string) => readOr(() => readFileSync(`/proc/${pid}/${name}`, 'utf8'));
    const command = about('cmdline');
    const isInside =
      command.includes(folder) ||
      about('environ').includes(folder) ||
      readOr(() => readlinkSync(`/proc/${pid}/cwd`)).startsWith(folder);
    if (!isInside) return [];
    // The name before it may have spaces and brackets (proc(5)).
    const parent = Number(/.*\) \S (\d+)/s.exec(about('stat'))?.[1]);
    return [{ pid, parent, command: command.replaceAll('\0', ' ').trim() }];
  });
}

export function sendSignal(signal: NodeJS.Signals, pid: number): void {
  try {
    process.kill(pid, signal);
  } catch {
    // It has already ended.
  }
}

function pids(): readonly number[] {
  try {
    return readdirSync('/proc').map(Number).filter(Number.isInteger);
  } catch {
    return [];
  }
}

/** Processes may end during the listing, and those of other users can't be read. */
function readOr(read: () => string): string {
  try {
    return read();
  } catch {
    return '';
  }
}
