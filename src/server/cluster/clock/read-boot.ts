import { readFileSync } from 'node:fs';
import { uptime } from 'node:os';

/** A clock that outlives the process, includes suspensions, and cannot be set. */
export interface Boot {
  /** Uptimes can be compared only if this is the same. Empty if it is unknown. */
  readonly id: string;
  readonly uptimeMs: number;
}

export function readBoot(): Boot {
  return { id: bootId(), uptimeMs: Math.round(uptime() * 1000) };
}

function bootId(): string {
  try {
    return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
  } catch {
    // A service manager that hides that file can pass the id instead.
    return process.env['STRONGROOM_BOOT_ID'] ?? '';
  }
}
