import { invalidRequest } from '../../lib/index.ts';
import type { NameForm } from '../../vault/index.ts';

export const mountField = {
  type: 'string',
  max: 512,
  about: 'Where the engine is mounted',
} as const;
export const roleField = { type: 'string', max: 128, isName: true, about: 'The role' } as const;

/** Names of roles. They may contain all that user names do, such as "@". */
export const roleNames: NameForm = {
  isName: (given) => /^[\w.@-]{1,128}$/.test(given) && given !== '.' && given !== '..',
  check(given) {
    if (roleNames.isName(given)) return given;
    throw invalidRequest(
      'Cannot take the name: it has 1 to 128 letters, digits, "_", ".", "@" or "-"',
    );
  },
};

/** The distinct parts of a comma-separated list. */
export function partsOf(text: string): readonly string[] {
  return [...new Set(text.split(',').map((part) => part.trim()))].filter((part) => part !== '');
}
