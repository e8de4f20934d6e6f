import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import type { Logger } from '../../../lib/telemetry/index.ts';

/**
 * Disables core dumps of this process and of those that it starts, because a dump would hold every key in memory. Node
 * has no call for the limit, so `prlimit` of util-linux sets it.
 *
 * The limit is one byte. A kernel that pipes dumps to a program (core(5), "Piping core dumps to a program") ignores
 * every limit except this one, which it takes for a crash of that very program. No dump file is as small.
 */
export async function disableCoreDumps(log: Logger): Promise<void> {
  const limit = isLimited()
    ? Promise.resolve()
    : promisify(execFile)('prlimit', ['--core=1:1', '--pid', String(process.pid)]);
  // If there is a dump anyway, it contains no memory. This helps where the limit is 0 and nobody may raise it.
  const filter = writeFile('/proc/self/coredump_filter', '0');
  const [limited, filtered] = await Promise.allSettled([limit, filter]);
  const failures = [limited, filtered].flatMap((result) =>
    result.status === 'rejected' ? [String(result.reason)] : [],
  );
  if (failures.length === 0) return;
  log.warn(
    { failures, memoryIsLeftOut: filtered.status === 'fulfilled' },
    'Could not disable core dumps; set the limit to one byte where the node is started (LimitCORE=1, prlimit --core=1:1)',
  );
}

/** Whether the unit or container has already disabled core dumps. Checking is faster than starting `prlimit`. */
function isLimited(): boolean {
  try {
    return /^Max core file size\s+1\s+1\s/m.test(readFileSync('/proc/self/limits', 'utf8'));
  } catch {
    return false;
  }
}
