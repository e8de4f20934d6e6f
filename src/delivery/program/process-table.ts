import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';

export interface ProcessRow {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  /** Whether the process has ended, and its parent has not read its status yet. */
  readonly isZombie: boolean;
  /** The start time, which distinguishes the process from a later one with the same id. */
  readonly startedAt: string;
}

/** The running processes that this user can see. */
export function processTable(): readonly ProcessRow[] {
  return process.platform === 'linux' ? fromProc() : fromPs();
}

/** All processes below a process, but not the process itself. */
export function descendantsOf(pid: number, table: readonly ProcessRow[]): readonly ProcessRow[] {
  const found = new Set<number>([pid]);
  const below: ProcessRow[] = [];
  // A parent can have a higher id than its child, so one pass is not enough.
  for (let before = -1; below.length > before; ) {
    before = below.length;
    for (const row of table) {
      if (found.has(row.pid) || !found.has(row.parent)) continue;
      found.add(row.pid);
      below.push(row);
    }
  }
  return below;
}

function fromProc(): readonly ProcessRow[] {
  return readdirSync('/proc').flatMap((name) => {
    if (!/^\d+$/.test(name)) return [];
    const row = rowOf(Number(name));
    return row === undefined ? [] : [row];
  });
}

function rowOf(pid: number): ProcessRow | undefined {
  let text: string;
  try {
    text = readFileSync(`/proc/${pid}/stat`, 'latin1');
  } catch {
    // The process has ended in the meantime.
    return undefined;
  }
  // The name of the program comes first, in brackets, and can contain any character (proc(5)).
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  const [state = '', parent, group] = fields;
  return {
    pid,
    parent: Number(parent),
    group: Number(group),
    isZombie: state === 'Z' || state === 'X',
    startedAt: fields[19] ?? '',
  };
}

function fromPs(): readonly ProcessRow[] {
  const text = execFileSync('ps', ['-A', '-o', 'pid=,ppid=,pgid=,stat=,lstart='], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  return text.split('\n').flatMap((line) => {
    const [pid, parent, group, state = '', ...started] = line.trim().split(/\s+/);
    if (!pid) return [];
    return {
      pid: Number(pid),
      parent: Number(parent),
      group: Number(group),
      isZombie: state.startsWith('Z'),
      startedAt: started.join(' '),
    };
  });
}
