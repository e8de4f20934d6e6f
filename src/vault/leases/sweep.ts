import { hasCode } from '../../lib/index.ts';
import { revision } from '../plugin/messages/common-fields.ts';
import { message } from '../plugin/messages/message.ts';
import type { ProcedureContext } from '../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../plugin/operations/define-operation.ts';
import { requireNotHeld } from '../records/hold.ts';
import { DAMAGED } from '../storage/damaged.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import { leaseWithin, markEnding, readSoundLease } from './lease-store.ts';

/** The most accounts that one request reports for each server. */
const FOUND_MAX = 1_000;
const REMOVED_AT_ONCE = 8;
/** Time limit for each server. */
const SWEEP_MS = 45_000;

/** An account in the engine's own records. */
export interface RegisteredAccount {
  readonly account: string;
  /** The id of the account's lease. */
  readonly lease: string;
  /** False if another connection of the mount created the account. That connection may lead to the same server. */
  readonly isHere: boolean;
}

/** A server whose accounts are compared with the leases of a mount. */
export interface SweptServer {
  /** The name that people know, such as that of the connection. */
  readonly name: string;
  /** Accounts with names like those that the engine creates for leases, unless they are known to be something else. */
  accounts(signal: AbortSignal): Promise<readonly string[]>;
  /** All accounts that the mount has leased. The engine records each one before it creates it. */
  registered(storage: StorageTransaction): Promise<readonly RegisteredAccount[]>;
  remove(account: string, signal: AbortSignal): Promise<void>;
}

const swept = message('SweptServer', {
  name: { type: 'string', about: 'The connection' },
  unknown: {
    type: { list: 'string' },
    about: 'Accounts with names like those of this mount, but without a lease',
  },
  gone: { type: { list: 'string' }, about: "Accounts that have a lease, but don't exist" },
  more: { type: 'bool', about: 'Whether there are more' },
  why: { type: 'string', about: 'Why nothing could be compared' },
});

/**
 * The operation that compares the accounts on a server with the leases of a mount. Engines that create accounts declare
 * it, and `strongroom lease sweep` calls it.
 * @param serversOf returns the server with this name, or all for "". Throws `request.invalid` if the name is unknown.
 */
export function sweepOperation(
  engine: string,
  serversOf: (c: ProcedureContext, name: string) => Promise<readonly SweptServer[]>,
): Operation {
  return defineOperation({
    name: `${engine}.sweep`,
    summary: 'Compares accounts with leases; `remove` deletes those that lack a counterpart',
    pathTemplate: '{mount}/sweep',
    capability: 'update',
    onlyRemoves: true,
    engine,
    request: {
      mount: { type: 'string', max: 512, about: 'Where the engine is mounted' },
      name: { type: 'string', max: 128, about: 'The connection; "": all' },
      remove: { type: 'bool', about: 'Remove accounts without leases and leases without accounts' },
    },
    response: {
      revision,
      servers: { type: { list: { message: swept } }, about: 'The result for each server' },
      warnings: { type: { list: 'string' }, about: 'Warnings' },
    },
    run: {
      kind: 'procedure',
      async handle(c, { name, remove }) {
        if (remove) await c.transact((storage) => requireNotHeld(storage, c.mount));
        const servers = [];
        for (const server of await serversOf(c, name)) servers.push(await sweep(c, server, remove));
        const isAny =
          !remove && servers.some((server) => 'unknown' in server && server.unknown.length > 0);
        return { servers, warnings: isAny ? [DRY_RUN_ADVICE] : [] };
      },
    },
  });
}

const DRY_RUN_ADVICE =
  'Before you remove accounts that no lease has, make sure that nothing else creates accounts with such names: another mount, or another vault';

async function sweep(c: ProcedureContext, server: SweptServer, isRemoving: boolean) {
  const { name } = server;
  const signal = AbortSignal.timeout(SWEEP_MS);
  try {
    // An account that is created or revoked in the meantime is in one of the two lists.
    const before = await leasesOf(c, server);
    const there = new Set(await server.accounts(signal));
    const after = await leasesOf(c, server);
    const unknown = [...there].filter((one) => !before.has(one) && !after.has(one));
    const gone = [...after].filter(
      ([account, { isLive }]) => isLive && before.get(account)?.isLive && !there.has(account),
    );
    const found = {
      name,
      unknown: unknown.slice(0, FOUND_MAX),
      gone: gone.slice(0, FOUND_MAX).map(([account]) => account),
      more: Math.max(unknown.length, gone.length) > FOUND_MAX,
    };
    if (!isRemoving) return found;
    for (let at = 0; at < found.unknown.length; at += REMOVED_AT_ONCE) {
      const some = found.unknown.slice(at, at + REMOVED_AT_ONCE);
      await Promise.all(some.map((account) => server.remove(account, signal)));
    }
    const ended = gone.slice(0, FOUND_MAX).map(([, { path }]) => path);
    await c.transact((storage) => {
      for (const path of ended) {
        const record = readSoundLease(storage, { mount: c.mount, path });
        if (record !== undefined && record !== DAMAGED)
          markEnding(storage, { mount: c.mount, path }, record);
      }
    });
    return found;
  } catch (error) {
    // The other servers are still compared.
    if (!hasCode(error, 'account.server-unreachable', 'account.refused', 'request.invalid'))
      throw error;
    return { name, why: error.message };
  }
}

interface LeaseOfAccount {
  readonly path: readonly string[];
  /** Whether the account was created on this server and isn't being revoked. */
  readonly isLive: boolean;
}

/** Leases by account. Accounts without a lease are left out, because nothing would ever revoke them. */
async function leasesOf(
  c: ProcedureContext,
  server: SweptServer,
): Promise<ReadonlyMap<string, LeaseOfAccount>> {
  const { result } = await c.transact(async (storage) => {
    const found = new Map<string, LeaseOfAccount>();
    for (const { account, lease, isHere } of await server.registered(storage)) {
      const known = leaseWithin(storage, c.mount, lease);
      if (known === undefined) continue;
      const isLive = isHere && known.record !== DAMAGED && known.record.state === 'live';
      found.set(account, { path: known.path, isLive });
    }
    return found;
  });
  return result;
}
