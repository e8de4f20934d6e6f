import type { ProcedureContext, SecretRef } from '../../../../vault/index.ts';
import { listSecrets } from '../guarded/index.ts';

const PAGE_NAMES = 1_000;

/** A secret, or a folder whose secrets the caller may not list, or only in part. The name is relative. */
interface Below {
  readonly kind: 'secret' | 'unlisted' | 'filtered';
  readonly name: string;
}

/**
 * The secrets below a folder that plain lists would show, after the path `after`. The order is always the same, so that
 * the next request can continue there.
 *
 * @param after a path within the folder; "" for the beginning.
 */
export async function* secretsBelow(
  context: ProcedureContext,
  folder: SecretRef,
  after: string,
): AsyncGenerator<Below> {
  const { secrets } = context;
  async function* inside(name: string, start: string) {
    for await (const one of secretsBelow(context, { ...folder, path: folder.path + name }, start))
      yield { ...one, name: name + one.name };
  }
  const [first = '', ...deeper] = after.split('/');
  const rest = deeper.join('/');
  // The listing resumes inside the subfolder in which the last request stopped.
  if (rest !== '') yield* inside(`${first}/`, rest);
  let from = deeper.length > 0 ? `${first}/` : first;
  for (;;) {
    const page = { limit: PAGE_NAMES, ...(from === '' ? {} : { after: from }) };
    const { result: listed } = await context.transact((storage) =>
      listSecrets({ storage, secrets }, folder, page),
    );
    if (listed === undefined) return yield { kind: 'unlisted', name: '' };
    if (listed.isFiltered) yield { kind: 'filtered', name: '' };
    for (const name of listed.names) {
      if (name.endsWith('/')) yield* inside(name, '');
      else yield { kind: 'secret', name };
    }
    from = listed.names.at(-1) ?? from;
    if (!listed.more) return;
  }
}
