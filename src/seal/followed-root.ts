import type { SealDeps } from './changes.ts';
import type { SealLayout } from './records.ts';
import { catchUp, type Root } from './root.ts';
import type { SealOptions } from './seal.ts';

/**
 * The root that another node has rotated to.
 *
 * @param held the root that this node holds.
 * @returns undefined if `held` is the latest, or if the new one cannot be opened here.
 */
export async function followedRoot(
  { records, log, slots }: SealDeps,
  layout: SealLayout,
  held: Root,
  opensKeyring: SealOptions['opensKeyring'] = () => true,
): Promise<Root | undefined> {
  if (held.id === layout.rootId) return undefined;
  if (layout.rootGeneration <= held.generation) {
    log.error(
      { held: held.generation, found: layout.rootGeneration },
      'The records of the seal were rolled back: they name an older root key than this node has',
    );
    return undefined;
  }
  const next = catchUp(records, layout, held) ?? (await slots.openFirst(layout));
  // Anybody can encrypt a root key to an RSA slot. It would then vouch for shares, beside the real keyring in memory.
  if (next?.id === layout.rootId && opensKeyring(next.secret, next.id)) return next;
  next?.secret[Symbol.dispose]();
  log.error({}, 'The root key was rotated, and no slot of this node can decrypt the new one');
  return undefined;
}
