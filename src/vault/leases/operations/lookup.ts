import { hasCode, hex } from '../../../lib/index.ts';
import { pageOf } from '../../plugin/messages/common-fields.ts';
import type { ReadContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import { mountedKind } from '../../records/lease-record.ts';
import { countedIn } from '../../records/stored-folders.ts';
import { ListingPage } from '../../storage/children.ts';
import { folderSegments } from '../../storage/paths.ts';
import type { ListedPage } from '../../storage/storage.ts';
import type { StorageAccess } from '../../storage/storage-access.ts';
import { isLiving, livingPage } from '../../tokens/living-tokens.ts';
import { readToken } from '../../tokens/token-store.ts';
import { describeLease, endOfLease } from '../describe-lease.ts';
import { notEnded } from '../end-many.ts';
import {
  findLease,
  isOfLogin,
  type LeaseRange,
  leaseNotFound,
  rangesBelow,
} from '../find-leases.ts';
import type { LeaseDeps } from '../lease-deps.ts';
import * as messages from '../lease-messages.ts';
import { lostLeases } from '../lost-leases.ts';
import {
  type StuckLease,
  stuckLeases,
  type UnreachableServerOfMount,
  unreachableServers,
} from '../stuck-leases.ts';
import { readUnreachable } from '../waiting-leases.ts';

const STUCK_MAX = 1_000;

/** Operations that show, list and count leases. */
export function lookupOperations(deps: LeaseDeps): readonly Operation[] {
  return [lookup(deps), list(deps), count(deps), stuck(deps)];
}

function lookup({ authenticator }: LeaseDeps): Operation {
  return defineOperation({
    name: 'lease.lookup',
    summary: 'Shows when a lease expires',
    pathTemplate: 'sys/leases/lookup',
    capability: 'update',
    request: messages.leaseRequest,
    response: messages.lookupResponse,
    run: {
      kind: 'read',
      async handle({ storage, namespace, nowMs }, { leaseId }) {
        const found = await findLease(storage, namespace.uuid, leaseId);
        if (found.kind === 'lease') {
          const endsAtMs = endOfLease(storage, authenticator, found.record);
          const { waitsFor } = found.record;
          const away = waitsFor && readUnreachable(storage, found.at.mount, waitsFor);
          return {
            leaseId,
            ...describeLease(found.record, endsAtMs, nowMs),
            ...(away ? { failures: away.tries, why: away.why } : {}),
          };
        }
        if (found.kind === 'lost') throw notEnded({ failed: 0, lost: 1 });
        const token = readToken(storage, found.location);
        if (token === undefined) throw leaseNotFound();
        const expiresAtMs = authenticator.endOf(token);
        return {
          leaseId,
          issuedAtMs: token.createdAtMs,
          expiresAtMs,
          lastRenewalAtMs: token.lastRenewedAtMs,
          renewable: token.renewable,
          ttlMs: Math.max(0, expiresAtMs - nowMs),
        };
      },
    },
  });
}

function list({ authenticator }: LeaseDeps): Operation {
  return defineOperation({
    name: 'lease.list',
    summary: 'Lists the leases and folders below a path',
    pathTemplate: 'sys/leases/lookup/{prefix}',
    policyPath: ({ prefix }) => `sys/leases/lookup/${prefix}`.replace(/\/$/, ''),
    capability: 'list',
    needsSudo: () => true,
    request: messages.listRequest,
    response: messages.listResponse,
    run: {
      kind: 'read',
      async handle({ storage, namespace, nowMs }, request) {
        // Leases are listed until they have been revoked, and tokens until they expire.
        const isShown = (name: string) =>
          name.endsWith('/') || isLiving(authenticator, namespace, name.slice(1), nowMs);
        const listed = async ({ area, folder, mount, loginName }: LeaseRange, page: ListedPage) => {
          const names = (listedPage: ListedPage) => storage.list(area, folder, listedPage);
          const isListed = (name: string) =>
            isShown(name) &&
            (loginName === undefined || isOfLogin(storage, namespace.uuid, [name], loginName));
          return mount === undefined ? livingPage(names, page, isListed) : names(page);
        };
        const depth = folderSegments(request.prefix, 'prefix').length;
        const ranges = await rangesBelow(storage, namespace.uuid, request.prefix);
        const depthOf = ({ mount }: LeaseRange) => mount?.path.split('/').length ?? 0;
        const [only] = ranges;
        if (only !== undefined && ranges.length === 1 && depthOf(only) <= depth) {
          const { names, more } = await listed(only, pageOf(request));
          return { keys: names, more };
        }
        // Combining the results in memory is fine, because there are few mounts.
        const sorted = pageOf({ ...request, anyOrder: false });
        const page = new ListingPage(sorted);
        let isMore = false;
        for (const range of ranges) {
          const above = range.mount?.path.split('/') ?? [];
          if (above.length > depth) {
            const { names } = await storage.list(range.area, [], { limit: 1 });
            if (names.length > 0) page.add({ name: above[depth] ?? '', isFolder: true });
            continue;
          }
          const { names, more } = await listed(range, sorted);
          isMore ||= more;
          for (const name of names)
            page.add({ name: name.replace(/\/$/, ''), isFolder: name.endsWith('/') });
        }
        const { names, more } = page.listing();
        return { keys: names, more: more || isMore };
      },
    },
  });
}

function count({ storage: access }: LeaseDeps): Operation {
  return defineOperation({
    name: 'lease.count',
    summary: 'Counts the leases of each mount',
    pathTemplate: 'sys/leases/count',
    capability: 'read',
    request: messages.countRequest,
    response: messages.countResponse,
    run: {
      kind: 'read',
      async handle({ storage, namespace }, request) {
        const kind = request.stuck ? mountedKind.stuckLease : mountedKind.lease;
        const known = request.stuck ? undefined : leasesByMount(access, namespace.uuid);
        const mounts: LeasesOfMount[] = [];
        for (const { mount } of await engines(storage, namespace.uuid)) {
          const leases =
            known === undefined
              ? await storage.count(mount.area(kind), [])
              : (known.get(hex(mount.uuid)) ?? 0);
          const waiting = request.stuck
            ? await storage.count(mount.area(mountedKind.waitingLease), [])
            : 0;
          addLeases(mounts, mount.path, leases + waiting);
        }
        if (request.stuck) await addLost(storage, namespace.uuid, mounts);
        mounts.sort((a, b) => (a.mount < b.mount ? -1 : 1));
        return { leases: mounts.reduce((sum, mount) => sum + mount.leases, 0), mounts };
      },
    },
  });
}

function stuck({ storage: access }: LeaseDeps): Operation {
  return defineOperation({
    name: 'lease.listStuck',
    summary: "Lists overdue leases that couldn't be revoked, with the reason",
    pathTemplate: 'sys/leases',
    capability: 'read',
    needsSudo: () => true,
    request: messages.stuckRequest,
    response: messages.stuckResponse,
    run: {
      kind: 'read',
      async handle({ namespace }, { limit }) {
        using storage = access.view();
        const most = limit === 0 ? STUCK_MAX : Math.min(limit, STUCK_MAX);
        const servers: UnreachableServerOfMount[] = [];
        for (const { mount } of await engines(storage, namespace.uuid))
          for await (const server of unreachableServers(storage, mount)) servers.push(server);
        const leases: StuckLease[] = [];
        for await (const lease of stuckLeases(storage, namespace.uuid)) {
          if (leases.length === most) return { leases, servers, more: true };
          leases.push(lease);
        }
        return { leases, servers };
      },
    },
  });
}

/** Number of leases by mount id, as counted by the store; undefined until the store has counted them. */
function leasesByMount(
  access: StorageAccess,
  namespace: Uint8Array,
): ReadonlyMap<string, number> | undefined {
  const counted = access.countedFolders();
  if (counted === undefined) return undefined;
  const found = new Map<string, number>();
  for (const [folder, leases] of countedIn(counted, namespace)) {
    const location = locationOfFolder(access, Buffer.from(folder, 'latin1'));
    if (location?.kind !== mountedKind.lease) continue;
    const mount = hex(location.mount);
    found.set(mount, (found.get(mount) ?? 0) + leases);
  }
  return found;
}

/** Decrypts the location of a counted folder; undefined if its namespace has just been deleted. */
function locationOfFolder(access: StorageAccess, folder: Uint8Array) {
  try {
    return access.locationOf(folder);
  } catch (error) {
    if (hasCode(error, 'barrier.tampered', 'barrier.no-namespace-key')) return undefined;
    throw error;
  }
}

async function addLost(
  storage: ReadContext['storage'],
  namespace: Uint8Array,
  mounts: LeasesOfMount[],
): Promise<void> {
  for await (const { mountPath } of lostLeases(storage, namespace)) addLeases(mounts, mountPath, 1);
}

interface LeasesOfMount {
  readonly mount: string;
  leases: number;
}

/** Adds up leases by mount path, because a new engine may be at the path of a removed one that still has leases. */
function addLeases(mounts: LeasesOfMount[], mount: string, leases: number): void {
  const known = mounts.find((candidate) => candidate.mount === mount);
  if (known !== undefined) known.leases += leases;
  else if (leases > 0) mounts.push({ mount, leases });
}

async function engines(storage: ReadContext['storage'], namespace: Uint8Array) {
  const all = await rangesBelow(storage, namespace, '');
  return all.filter(
    (range): range is LeaseRange & { readonly mount: object } => range.mount !== undefined,
  );
}
