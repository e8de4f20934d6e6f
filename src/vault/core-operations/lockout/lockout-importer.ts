import { mountAt } from '../../mounts/mount-at.ts';
import type { ImportContext, Importer } from '../../plugin/hooks/importer.ts';
import { countWrong, foldedLogin, forgetGuessed, type Guessed } from './guessed-names.ts';

/** A name that another vault has locked. The item's name is the auth method's path, "/" and that name, percent-encoded. */
export const lockoutImporter: Importer<{ readonly untilMs: number }> = {
  put(c, path, { untilMs }) {
    const who = guessedAt(c, path);
    const rule = { failuresMax: 1, lockedMs: untilMs - c.nowMs, forgottenMs: 0 };
    if (who !== undefined && rule.lockedMs > 0)
      countWrong(c.storage, who, { rule, nowMs: c.nowMs, before: 0 });
  },
  remove(c, path) {
    const who = guessedAt(c, path);
    if (who !== undefined) forgetGuessed(c.storage, who, c.nowMs);
  },
};

function guessedAt({ storage, namespace }: ImportContext, path: string): Guessed | undefined {
  const end = path.lastIndexOf('/');
  const mount = mountAt(storage, namespace.uuid, path.slice(0, end))?.mount;
  return mount && { mount, name: foldedLogin(decodeURIComponent(path.slice(end + 1))) };
}
