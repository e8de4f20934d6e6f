import { readdirSync, readFileSync, readlinkSync } from 'node:fs';

/** The TCP ports on which a process listens. */
export function portsOf(pid: number): readonly number[] {
  const LISTENING = '0A';
  const table = ['tcp', 'tcp6'].flatMap((name) =>
    readFileSync(`/proc/${pid}/net/${name}`, 'utf8').trim().split('\n').slice(1),
  );
  const ports = new Map<string, number>();
  for (const line of table) {
    const [, local = '', , state, , , , , , inode = ''] = line.trim().split(/\s+/);
    if (state === LISTENING) ports.set(`socket:[${inode}]`, Number.parseInt(local.slice(-4), 16));
  }
  const open = readdirSync(`/proc/${pid}/fd`).map((fd) => {
    try {
      return readlinkSync(`/proc/${pid}/fd/${fd}`);
    } catch {
      return '';
    }
  });
  return open.flatMap((name) => ports.get(name) ?? []).sort((a, b) => a - b);
}
