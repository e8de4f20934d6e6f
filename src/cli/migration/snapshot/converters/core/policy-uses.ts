import { isLike } from '../../../../../lib/index.ts';
import type { OldNamespace } from '../../converter.ts';
import { ENTITIES, GROUPS } from '../packed-items.ts';
import { unpacked } from '../snappy.ts';

/**
 * Whether a token, role, user, entity or group may have a policy. It searches their entries for the name, whatever their
 * format, so it may wrongly say yes.
 */
export function mayBeHeld({ mounts, storage: all }: OldNamespace, policy: string): boolean {
  // JSON may escape the other characters.
  if (/^default(?:-ceiling)?$|[^\w./:@ -]/.test(policy)) return true;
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
    return folders.some((folder) =>
      folder
        .entries()
        .some(({ bytes }) => unpacked(bytes()).toString('latin1').toLowerCase().includes(policy)),
    );
  } catch {
    return true;
  }
}
