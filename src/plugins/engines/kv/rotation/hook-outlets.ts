import {
  decodeRecord,
  mountsWithDeleted,
  type Outlet,
  type StorageView,
} from '../../../../vault/index.ts';
import { kinds } from '../secret.ts';
import { type Rotation, rotations } from './rotation-records.ts';

export const HOOK_PAUSED =
  'the person who set its hook_url was offboarded. Check who controls that server, and write the rotation with resume=true, or with another hook_url';

/** The rotations of a namespace that send their secret to a URL. Programs are left out, because only a node's operator adds them. */
export async function* hookOutlets(
  storage: StorageView,
  namespace: Uint8Array,
): AsyncIterable<Outlet> {
  for await (const mount of mountsWithDeleted(storage, namespace, 'kv'))
    for await (const found of storage.walk(mount.area(kinds.rotation), [])) {
      const { hookUrl, setUpBy, isPaused } = decodeRecord<Rotation>(found.value);
      if (hookUrl === '') continue;
      const path = found.path.join('/');
      yield {
        kind: 'rotation-hook',
        secret: { mount, path },
        target: hostOf(hookUrl),
        setUpBy,
        isPaused,
        pause(tx) {
          const at = { storage: tx, mount };
          const stored = rotations.read(at, path);
          if (stored?.hookUrl === hookUrl) rotations.write(at, path, { ...stored, isPaused: true });
        },
      };
    }
}

/** The part of a hook's URL that may be shown. The rest may contain a credential. */
export function hostOf(hookUrl: string): string {
  return URL.canParse(hookUrl) ? new URL(hookUrl).host : '';
}
