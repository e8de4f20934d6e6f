import { fromHex, rethrowUnless } from '../../lib/index.ts';
import type { RestoreRule } from '../plugin/records/in-restore.ts';
import { copyChange, decodePair } from '../plugin/records/restore-rules.ts';
import type { LeaseRecord } from '../records/lease-record.ts';
import type { MountRecord } from '../records/mount-record.ts';
import { decodeRecord, systemKind } from '../records/record-areas.ts';
import type { StorageView } from '../storage/storage.ts';
import { readToken } from '../tokens/token-store.ts';
import { enterUnderToken, markEnding, putLease } from './lease-store.ts';

/** A lease follows the account that it stands for. One that has ended is revoked again, which engines must tolerate. */
export const leaseRule: RestoreRule = {
  compare(pair) {
    const { source, target } = decodePair<LeaseRecord>(pair);
    const at = { mount: pair.target.mount, path: pair.path };
    const policyPath = pair.path.slice(0, -1).join('/');
    const { username } = ((source ?? target)?.data ?? {}) as { readonly username?: unknown };
    const subject = `lease of ${policyPath}${typeof username === 'string' ? ` for ${username}` : ''}`;
    if (target !== undefined && isEnding(target)) return undefined;
    if (target !== undefined && (source === undefined ? pair.isSourceLater : isEnding(source)))
      return {
        what: `${subject}, revoked`,
        policyPath,
        carry: (c) => markEnding(c.storage, at, target),
      };
    if (source === undefined || (target !== undefined && !isAhead(source, target)))
      return undefined;
    return {
      what: `${subject}, ${target?.state === 'live' ? 'renewed' : 'issued'}`,
      policyPath,
      async carry(c) {
        const { waitsFor: _, token, ...lease } = source;
        if (isEnding(source) || (token !== undefined && !hasToken(c.storage, token)))
          return putLease(c.storage, at, { ...lease, state: 'ending' }, 1);
        await c.copy(pair.kind, pair.path);
        if (token !== undefined) enterUnderToken(c.storage, at, token);
      },
    };
  },
};

/** A removed engine comes along for its leases, unless the target has it mounted: its clean-up would erase that mount. */
export const leftMountRule: RestoreRule = {
  async compare(pair) {
    const { storage, mount, value } = pair.target;
    if (value !== undefined) return undefined;
    for await (const entry of storage.walk(mount.area(systemKind.mount), []))
      if (decodeRecord<MountRecord>(entry.value).uuid === pair.path[0]) return undefined;
    return copyChange(pair, ['removed engine with leases', 'sys/mounts']);
  },
};

function isEnding({ state, waitsFor }: LeaseRecord): boolean {
  return state === 'ending' || waitsFor !== undefined;
}

function isAhead(source: LeaseRecord, target: LeaseRecord): boolean {
  return (
    source.renewedAtMs > target.renewedAtMs ||
    (source.state === 'live' && target.state === 'making')
  );
}

function hasToken(
  storage: StorageView,
  { namespace, hash }: NonNullable<LeaseRecord['token']>,
): boolean {
  try {
    const token = readToken(storage, { namespace: fromHex(namespace), hash });
    return token !== undefined && token.revoked === undefined;
  } catch (error) {
    rethrowUnless(error, ['barrier.no-namespace-key', 'barrier.tampered']);
    return false;
  }
}
