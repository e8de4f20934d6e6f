import { invalidRequest } from '../../lib/index.ts';
import { authMountField, type NameForm } from '../../vault/index.ts';

export const mountField = authMountField;
export const nameField = {
  type: 'string',
  max: 128,
  about: 'The name; case-insensitive',
  folded: (name: string) => name.toLowerCase(),
} as const;

/** @param about describes valid names, and completes "it has" in the error message. */
export function namesLike(form: RegExp, about: string): NameForm {
  const isName = (input: string) => form.test(input) && input !== '.' && input !== '..';
  return {
    isName,
    check(input) {
      if (isName(input)) return input;
      throw invalidRequest(`Cannot use the name: it must have ${about}`);
    },
  };
}

/** Names of roles and users, which can be e-mail addresses. */
export const roleNames = namesLike(
  /^[\w.@-]{1,128}$/,
  '1 to 128 letters, digits, "_", ".", "@" or "-"',
);

/** The name as it is stored. @throws StrongroomError `request.invalid` */
export function roleName(input: string): string {
  return roleNames.check(input).toLowerCase();
}
