import { AccountNames, type MoreForNames } from '../../accounts/index.ts';
import { invalidRequest, type Random } from '../../lib/index.ts';
import type { NameForm } from '../../vault/index.ts';

export const roleField = { type: 'string', max: 128, isName: true, about: 'The role' } as const;

export const roleNames: NameForm = {
  isName: (given) => /^[\w+=,.@-]{1,128}$/.test(given) && given !== '.' && given !== '..',
  check(given) {
    if (roleNames.isName(given)) return given;
    throw invalidRequest(
      'Cannot take the name: it has 1 to 128 letters, digits, or characters of "_+=,.@-"',
    );
  },
};

/** The limits of IAM for users and sessions of roles, and of STS for federated users. */
const LENGTHS = { IAM: 64, STS: 32 } as const;
/** Begins like Vault's names, but keeps all random letters. */
export const USUAL_TEMPLATE =
  '{{ if (eq .Type "STS") }}{{ printf "vault-%s-%s" (unix_time) (random 15) }}{{ else }}' +
  '{{ printf "vault-%s-%s-%s" (printf "%s-%s" (.DisplayName) (.PolicyName) | truncate 26) (unix_time) (random 20) }}{{ end }}';

/** @param type "STS" for federated users. */
export const moreFor =
  (type: keyof typeof LENGTHS): MoreForNames =>
  ({ roleName }) => ({ Type: type, PolicyName: roleName });

export function lengthMaxOf(type: keyof typeof LENGTHS): number {
  return LENGTHS[type];
}

/** @param template "" for the default. @throws StrongroomError `request.invalid` */
export function namesOf(
  type: keyof typeof LENGTHS,
  template: string,
  random: Random,
  nowMs: number,
): (displayName: string, roleName: string) => string {
  const names = new AccountNames(
    template || USUAL_TEMPLATE,
    random,
    LENGTHS[type],
    () => nowMs,
    moreFor(type),
  );
  return (displayName, roleName) =>
    allowed(names.make({ displayName: allowed(displayName), roleName }));
}

/** AWS accepts only these characters. */
function allowed(text: string): string {
  return text.replace(/[^\w+=,.@-]/g, '_');
}
