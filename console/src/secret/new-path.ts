import { holdsSecrets, type Mount } from './location.ts';

export type NewPath =
  /** The name of the secret is missing. */
  | { readonly kind: 'incomplete' }
  | { readonly kind: 'whole'; readonly path: string; readonly isCompleted: boolean }
  /** It begins with no engine for secrets, and the user has to choose one. */
  | { readonly kind: 'unclear'; readonly choices: readonly string[] };

/** Decides where a typed path leads. One without its engine is completed if only one engine can be meant. */
export function newPath(typed: string, mounts: readonly Pick<Mount, 'path' | 'type'>[]): NewPath {
  if (typed === '' || typed.endsWith('/')) return { kind: 'incomplete' };
  const stores = mounts.filter(holdsSecrets);
  if (stores.some(({ path }) => path === typed)) return { kind: 'incomplete' };
  const named = mounts.find(({ path }) => typed.startsWith(`${path}/`));
  if (named !== undefined && holdsSecrets(named))
    return { kind: 'whole', path: typed, isCompleted: false };
  const choices = stores.map(({ path }) => `${path}/${typed}`);
  const [only] = choices;
  // "database/main" may be meant for the engine of that name, so it is never completed without asking.
  return only !== undefined && choices.length === 1 && named === undefined
    ? { kind: 'whole', path: only, isCompleted: true }
    : { kind: 'unclear', choices };
}
