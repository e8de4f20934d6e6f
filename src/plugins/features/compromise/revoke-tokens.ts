import { fromHex } from '../../../lib/index.ts';
import {
  decodeRecord,
  type ProcedureContext,
  type StorageView,
  SYSTEM_MOUNT,
  systemKind,
  type TokenRecord,
  type VaultCore,
} from '../../../vault/index.ts';
import { putToken } from '../../../vault/tokens/index.ts';
import { idOf, isSystem, mountsOf } from './exposed.ts';
import { isMarked, type LeakList } from './leak-marks.ts';

const TOKENS_AN_ENTRY = 100;

/** Revokes the marked tokens with their children, except the caller's and its ancestors. @returns their number. */
export async function revokeTokens(core: VaultCore, c: ProcedureContext, list: LeakList): Promise<number> {
  using view = core.storage.view();
  const spared = new Set([c.caller.hash]);
  for (let { parent } = c.caller.record; parent !== undefined; ) {
    spared.add(parent.hash);
    parent = readToken(view, fromHex(parent.namespace), parent.hash)?.parent;
  }
  let revoked = 0;
  for (const at of (await mountsOf(core)).filter(isSystem)) {
    const hashes: string[] = [];
    for await (const { path, value } of view.walkPast(at.mount.area(systemKind.token), [])) {
      const [hash = ''] = path;
      if (value === undefined || spared.has(hash)) continue;
      if (isMarked(core, list, idOf(at, systemKind.token, hash))) hashes.push(hash);
      if (hashes.length === TOKENS_AN_ENTRY) revoked += await revoke(c, at.namespace.uuid, hashes.splice(0));
    }
    if (hashes.length > 0) revoked += await revoke(c, at.namespace.uuid, hashes);
  }
  core.wake();
  return revoked;
}

async function revoke(c: ProcedureContext, namespace: Uint8Array, hashes: readonly string[]) {
  const { result } = await c.transact((storage) => {
    let count = 0;
    for (const hash of hashes) {
      const record = readToken(storage, namespace, hash);
      if (record === undefined || record.revoked !== undefined) continue;
      putToken(storage, namespace, hash, { ...record, revoked: 'with-children' });
      count++;
    }
    return count;
  });
  return result;
}

function readToken(storage: StorageView, namespace: Uint8Array, hash: string) {
  const bytes = storage.get({ namespace, mount: SYSTEM_MOUNT, kind: systemKind.token }, [hash]);
  return bytes && decodeRecord<TokenRecord>(bytes);
}
