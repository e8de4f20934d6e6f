import type { Clock } from '../../lib/index.ts';
import type { DutyContext } from '../plugin/hooks/duty-context.ts';
import { mountedKind } from '../records/lease-record.ts';
import type { StorageAccess } from '../storage/storage-access.ts';
import type { LeaseEnder } from './lease-ender.ts';
import { putUnreachable, readUnreachable } from './waiting-leases.ts';

/** Limit on leases that are revoked together. The number starts at one, and doubles each time the server responds. */
const TOGETHER_MAX = 16;
/** After this time, the worker continues with other records, and returns a moment later. */
const TIME_SLICE_MS = 20_000;

interface Parts {
  readonly ender: Pick<LeaseEnder, 'end'>;
  readonly storage: StorageAccess;
  readonly clock: Clock;
}

/**
 * Tries a server that didn't respond, using one of the leases that wait for it. If it responds, all of them are ended.
 * This node may fail after any step, because the next leader finds the server still due, with the remaining leases.
 */
export async function tryServer(parts: Parts, c: DutyContext, server: string): Promise<void> {
  const away = await c.transact((storage) => readUnreachable(storage, c.mount, server));
  if (away === undefined) return;
  const { found, triedBy } = await endWaiting(parts, c, { server, triedBy: away.triedBy });
  await c.transact(async (storage) => {
    const stored = readUnreachable(storage, c.mount, server);
    if (stored === undefined) return;
    const waiting = c.mount.area(mountedKind.waitingLease);
    // Reading the list causes a conflict if another lease starts to wait at the same time.
    const { names } = await storage.list(waiting, [server], { limit: 1 });
    if (names.length === 0) {
      storage.delete(c.mount.area(mountedKind.awayServer), [server]);
      return;
    }
    const { triedBy: _, ...rest } = stored;
    putUnreachable(storage, c.mount, server, {
      ...rest,
      tries: triesAfter[found] ?? stored.tries + 1,
      triedAtMs: parts.clock.wallMs(),
      ...(triedBy === undefined ? {} : { triedBy }),
    });
  });
}

/** A tried server. `away`: no response. `back`: all of its leases were tried. `more`: some remain. */
type ServerState = 'away' | 'back' | 'more';
const triesAfter: Readonly<Record<ServerState, number | undefined>> = {
  away: undefined,
  back: 1,
  more: 0,
};

async function endWaiting(
  parts: Parts,
  c: DutyContext,
  { server, triedBy }: { readonly server: string; readonly triedBy: readonly string[] | undefined },
): Promise<{ readonly found: ServerState; readonly triedBy: readonly string[] | undefined }> {
  const { ender, clock } = parts;
  const untilMs = clock.monotonicMs() + TIME_SLICE_MS;
  let found: ServerState = 'away';
  let last = triedBy;
  for (let count = 1; clock.monotonicMs() < untilMs; count = Math.min(2 * count, TOGETHER_MAX)) {
    let paths = await waitingBehind(parts, c, { server, last, count });
    // After the last lease, it starts again with the first one.
    if (paths.length === 0 && found === 'away' && last !== undefined)
      paths = await waitingBehind(parts, c, { server, last: undefined, count });
    if (paths.length === 0) return { found, triedBy: undefined };
    last = paths.at(-1);
    const outcomes = await Promise.all(paths.map((path) => ender.end(c, path, 'now')));
    const answered = paths.filter((_, at) => outcomes[at] !== 'waits');
    // A lease may time out although its server is available, so the next attempt uses other leases.
    if (answered.length === 0) return { found, triedBy: last };
    found = 'back';
    await forget(c, server, answered);
  }
  return { found: 'more', triedBy: last };
}

/** The paths of some leases that wait for a server. */
async function waitingBehind(
  { storage }: Parts,
  { mount }: DutyContext,
  from: {
    readonly server: string;
    readonly last: readonly string[] | undefined;
    readonly count: number;
  },
): Promise<readonly (readonly string[])[]> {
  const { server, last, count } = from;
  const area = mount.area(mountedKind.waitingLease);
  const found: (readonly string[])[] = [];
  using view = storage.view();
  for await (const { path } of view.walkPast(area, [server], last && [server, ...last])) {
    found.push(path.slice(1));
    if (found.length === count) break;
  }
  return found;
}

/**
 * Deletes a lease's entry in a server's waiting list. This matters only if the lease was gone or unreadable, because it
 * otherwise does so itself.
 */
async function forget(
  { transact, mount }: DutyContext,
  server: string,
  paths: readonly (readonly string[])[],
): Promise<void> {
  const waiting = mount.area(mountedKind.waitingLease);
  await transact((storage) => {
    for (const path of paths)
      if (storage.has(waiting, [server, ...path])) storage.delete(waiting, [server, ...path]);
  });
}
