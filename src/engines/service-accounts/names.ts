import { invalidRequest } from '../../lib/index.ts';
import type { NameForm } from '../../vault/index.ts';

export const mountField = {
  type: 'string',
  max: 512,
  about: 'Where the engine is mounted',
} as const;
export const roleField = {
  type: 'string',
  isName: true,
  max: 128,
  folded: (name: string) => name.toLowerCase(),
  about: 'The role',
} as const;

export const roleNames: NameForm = {
  isName: (given) => /^[\w.@-]{1,128}$/.test(given) && given !== '.' && given !== '..',
  check(given) {
    if (roleNames.isName(given)) return given;
    throw invalidRequest(
      'Cannot take the name: it has 1 to 128 letters, digits, "_", ".", "@" or "-"',
    );
  },
};
