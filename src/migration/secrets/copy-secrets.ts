import { hasCode, type StrongroomError } from '../../lib/index.ts';
import { isAboutOne } from '../about-one.ts';
import { eachAtOnce } from '../each-at-once.ts';
import type { Tally } from '../findings.ts';
import { type Move, placeOf } from '../move.ts';
import { copyPlain } from './copy-plain.ts';
import { copyVersioned } from './copy-versioned.ts';
import { type FoundSecret, FoundSecrets, type SecretsPlace } from './found-secrets.ts';

/** Copies all secrets of an engine that are missing here or have changed since. */
export async function copySecrets(move: Move, place: SecretsPlace): Promise<void> {
  const { mount } = place;
  const tally = move.findings.tally(`secrets in ${placeOf(move, mount)}/`);
  if (move.isPlan) return await count(move, place, tally);
  let onlyHere = 0;
  const found = new FoundSecrets(move.source, move.target, place).all();
  await eachAtOnce(found, move.atOnceMax, async (one) => {
    if (one.there !== undefined) tally.found++;
    else if (!move.deletes) return void onlyHere++;
    try {
      if (one.there === undefined) onlyHere += (await remove(move, place, one)) ? 0 : 1;
      else await copy(move, place, one, tally);
    } catch (error) {
      if (!isAboutOne(error)) throw error;
      tally.left++;
      move.findings.tell(remarkOn(placeOf(move, `${mount}/${one.path}`), error));
    }
  });
  if (onlyHere > 0)
    move.findings.tell({
      path: `${placeOf(move, mount)}/`,
      why: `${onlyHere} secrets are only here: made here, or deleted there since`,
      ...(move.deletes ? {} : { next: 'with --delete, those go that came from there' }),
    });
}

/**
 * Counts secrets for a plan. It does not detect changes of existing ones, because that would need a request for each.
 */
async function count(move: Move, place: SecretsPlace, tally: Tally): Promise<void> {
  const here = (await isMounted(move, place)) ? move.target : undefined;
  for await (const { there, isHere } of new FoundSecrets(move.source, here, place).all()) {
    if (there === undefined) continue;
    tally.found++;
    if (!isHere) tally.brought++;
  }
}

async function isMounted({ target }: Move, { mount, isVersioned }: SecretsPlace): Promise<boolean> {
  try {
    await target.call(isVersioned ? 'kv.list' : 'kv1.list', { mount, path: '', limit: 1 });
    return true;
  } catch (error) {
    if (hasCode(error, 'mount.not-found', 'namespace.not-found')) return false;
    throw error;
  }
}

async function copy(move: Move, place: SecretsPlace, one: FoundSecret, tally: Tally) {
  const copied = await (place.isVersioned ? copyVersioned : copyPlain)(move, place.mount, one);
  if (copied === 'gone') tally.found--;
  else tally[copied]++;
}

/** Deletes an imported secret that the source no longer has. @returns whether that is the case. */
async function remove(
  move: Move,
  { mount, isVersioned }: SecretsPlace,
  { path }: FoundSecret,
): Promise<boolean> {
  // The source is checked again before a deletion, because the merged lists miss a name if their sort orders differ.
  if (
    (await move.source.read(isVersioned ? `${mount}/metadata/${path}` : `${mount}/${path}`)) !==
    undefined
  )
    return true;
  try {
    await move.target.call(isVersioned ? 'kv.import' : 'kv1.import', {
      mount,
      path,
      ...(isVersioned ? { isGone: true } : {}),
    });
    return true;
  } catch (error) {
    if (hasCode(error, 'kv.changed-here')) return false;
    throw error;
  }
}

function remarkOn(path: string, error: StrongroomError) {
  const isOurs = hasCode(error, 'kv.changed-here');
  return {
    path,
    why: isOurs ? 'somebody has changed or deleted it here since' : error.message,
    ...(isOurs ? { next: 'with --overwrite it becomes what it is there' } : {}),
    isFault: true,
  };
}
