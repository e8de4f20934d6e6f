import { invalidRequest } from '../../lib/index.ts';
import type { NameForm } from '../../vault/index.ts';

export const mountField = {
  type: 'string',
  max: 512,
  about: 'Where the engine is mounted',
} as const;

/** Names are not case-sensitive, as in Vault. */
const named = (about: string) =>
  ({
    type: 'string',
    max: 128,
    isName: true,
    folded: (name: string) => name.toLowerCase(),
    about,
  }) as const;
export const roleField = named('The role');
export const setField = named('Name of the library');

/** Names of roles and libraries. */
export const names: NameForm = {
  isName: (given) => /^[\w.@-]{1,128}$/.test(given) && given !== '.' && given !== '..',
  check(given) {
    if (names.isName(given)) return given;
    throw invalidRequest(
      'Cannot take the name: it has 1 to 128 letters, digits, "_", ".", "@" or "-"',
    );
  },
};

/** Normalizes an account's name. Like directories, it ignores case and repeated spaces. */
export function accountKey(username: string): string {
  return username.normalize('NFKC').trim().replace(/\s+/g, ' ').toLowerCase();
}

/** Normalizes a distinguished name, which may also have spaces around its separators. */
export function placeKey(dn: string): string {
  return accountKey(dn).replace(/\s*(?<!\\)([=,+])\s*/g, '$1');
}
