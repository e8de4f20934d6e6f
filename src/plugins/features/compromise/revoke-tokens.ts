import { fromHex } from '../../../lib/index.ts';
import { type ProcedureContext, systemKind, type VaultCore } from '../../../vault/index.ts';
import { putToken, readToken } from '../../../vault/tokens/index.ts';
import { idOf, isSystem, mountsOf } from './exposed.ts';
import { isMarked, type LeakList } from './leak-marks.ts';

const TOKENS_AN_ENTRY = 100;

/** Revokes the marked tokens with their children, except the caller's and its ancestors. @returns their number. */
export async function revokeTokens(
  core: VaultCore,
  c: ProcedureContext,
  list: LeakList,
): Promise<number> {
  using view = core.storage.view();
  const spared = new Set([c.caller.hash]);
  for (let { parent } = c.caller.record; parent !== undefined; ) {
    spared.add(parent.hash);
    parent = readToken(view, { ...parent, namespace: fromHex(parent.namespace) })?.parent;
  }
  let revoked = 0;
  for (const at of (await mountsOf(core)).filter(isSystem)) {
    const hashes: string[] = [];
    for await (const { path, value } of view.walkPast(at.mount.area(systemKind.token), [])) {
      const [hash = ''] = path;
      if (value === undefined || spared.has(hash)) continue;
      if (isMarked(core, list, idOf(at, systemKind.token, hash))) hashes.push(hash);
      if (hashes.length === TOKENS_AN_ENTRY)
        revoked += await revoke(c, at.namespace.uuid, hashes.splice(0));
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
      const record = readToken(storage, { namespace, hash });
      if (record === undefined || record.revoked !== undefined) continue;
      putToken(storage, namespace, hash, { ...record, revoked: 'with-children' });
      count++;
    }
    return count;
  });
  return result;
}
