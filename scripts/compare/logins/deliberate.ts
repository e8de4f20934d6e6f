import type { Deliberate } from '../search/index.ts';

/** Whether another login has a name that differs only in letter case. Vault then keeps the alias of the first. */
export const hasTwin = (name: unknown, others: readonly unknown[]): boolean =>
  others.some((other) => other !== name && folded(other) === folded(name));

/** Go turns "İ" into "i", and JavaScript keeps its dot. */
export const folded = (name: unknown): string =>
  String(name).toLowerCase().replaceAll('i\u0307', 'i');

/** The deliberate differences of all auth methods. */
export const ofAllLogins: readonly Deliberate[] = [
  {
    request: "The display name of a login's token",
    vault: 'begins with the path of the mount',
    ours: 'begins with the type of the method, except for certificates',
    why: 'it is only a label, and the token has the path',
    matches: ({ at, ours, vault, about }) =>
      at === 'displayName' &&
      [ours, `cert-${ours}`, `ldap-${about.typed}`].some(
        (name) => name.trim().toLowerCase() === vault.replace(/-c\d+/, '').trim().toLowerCase(),
      ),
  },
  {
    request: "A role's `token_period` above the maximum TTL of its mount",
    vault: '400',
    ours: 'stored',
    why: 'each login and renewal gets at most that maximum',
    matches: ({ direction, vaultMessage }) =>
      direction === 'we allow' && /period.* is greater than the backend's max/.test(vaultMessage),
  },
  {
    request: 'A single setting that contradicts the rest of a role, such as uses for batch tokens',
    vault: 'stored',
    ours: '400',
    why: 'its tokens could not have the limit that it names',
    matches: ({ direction, message }) =>
      direction === 'we refuse' && /^'token_(?:type|ttl)' cannot be/.test(message),
  },
  {
    request: 'Renewing a token whose role has got a lower `token_explicit_max_ttl`',
    vault: 'keeps the limit of the login',
    ours: 'applies the lower one',
    why: 'a renewal grants no more than a new login would',
    matches: ({ label, at, ours, vault, input }) =>
      label === 'renewed token' &&
      at === 'ttl' &&
      ours < vault &&
      /"(?:change|body)":\{[^}]*"token_explicit_max_ttl":[^0]/.test(JSON.stringify(input)),
  },
  {
    request: 'Renewing a token whose role no longer grants all its policies',
    vault: 'often renews it',
    ours: '400',
    why: 'taking a policy from a role must end the tokens that have it',
    matches: ({ label, direction, message }) =>
      label === 'renew' && direction === 'we refuse' && /no longer grants/.test(message),
  },
];
