import { invalidRequest } from '../../lib/index.ts';
import type { NameForm } from '../../vault/index.ts';

export const mountField = {
  type: 'string',
  max: 512,
  about: 'Where the engine is mounted',
} as const;
export const connectionField = {
  type: 'string',
  max: 128,
  isName: true,
  about: 'The connection',
} as const;
export const roleField = { type: 'string', max: 128, isName: true, about: 'The role' } as const;

/** Names of connections and roles. */
export const names: NameForm = {
  isName: (given) => /^[\w.@-]{1,128}$/.test(given) && given !== '.' && given !== '..',
  check(given) {
    if (names.isName(given)) return given;
    throw invalidRequest(
      'Cannot take the name: it has 1 to 128 letters, digits, "_", ".", "@" or "-"',
    );
  },
};
