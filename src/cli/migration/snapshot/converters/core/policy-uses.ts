import { isLike } from '../../../../../lib/index.ts';
import type { OldNamespace } from '../../converter.ts';
import { externalConverter } from '../external.ts';
import { ENTITIES, GROUPS } from '../packed-items.ts';
import { unpacked } from '../snappy.ts';
import { converterOf, isBuiltIn } from './mounts.ts';

/**
 * Whether a token, role, user, entity or group may have a policy. It searches their entries for the name, whatever their
 * format, so it may wrongly say yes.
 */
export function mayBeHeld({ mounts, storage: all }: OldNamespace, policy: string): boolean {
  // JSON may escape the other characters.
  if (/^default(?:-ceiling)?$|[^\w./:@ -]/.test(policy)) return true;
  // A plug-in may take the names of policies from its code, or from a server.
  const methods = mounts.filter((mount) => mount.at.startsWith('auth/') && !isBuiltIn(mount));
  if (methods.some((mount) => converterOf(mount) === externalConverter)) return true;
  const folders = mounts.flatMap(({ at, type, storage }) => {
    if (type === 'identity') return [storage.within(ENTITIES), storage.within(GROUPS)];
    return at.startsWith('auth/') ? [storage] : [];
  });
  try {
    for (const role of all.entries('sys/token/roles/')) {
      const patterns = role.json<{ allowed_policies_glob?: string[] | null }>()
        .allowed_policies_glob;
      if (patterns?.some((pattern) => isLike(pattern, policy))) return true;
    }
    for (const folder of folders)
      for (const { bytes } of folder.entries())
        if (unpacked(bytes()).toString('latin1').toLowerCase().includes(policy)) return true;
    return false;
  } catch {
    return true;
  }
}
