import { isLike } from '../../../../src/lib/index.ts';
import { hasTwin, ofAllLogins } from '../../logins/deliberate.ts';
import type { Deliberate, Difference } from '../../search/index.ts';
import type { Case } from './play.ts';

/** The text of a value, as it stands in the JSON that was sent. */
const textOf = (value: unknown) => String(value).replace(/^#(7)\.0$|^#/, '$1');
const isText = (value: unknown) => typeof value === 'string' && !value.startsWith('#');

const allows = ({ direction, vaultMessage }: Difference, refusal: RegExp) =>
  direction === 'we allow' && refusal.test(vaultMessage);
const refusesLogin = ({ direction, label }: Difference) =>
  direction === 'we refuse' && label === 'log in';
const LEEWAY_SECONDS: Record<string, number> = { '-1': 0, 30: 30, '2m': 120, 300: 300 };

/** Whether the role sets this leeway, and a time is off by no more than that and the clock's skew. */
function isInLeeway({ role }: Case, name: string, offset: number): boolean {
  const leeway = LEEWAY_SECONDS[String(role[name])] ?? 0;
  return leeway > 0 && offset <= leeway + (LEEWAY_SECONDS[String(role['clock_skew_leeway'])] ?? 60);
}

/** The claims of a login, or those that a written role binds. */
const valuesIn = ({ about: { claims, bound_claims = {} } }: Difference) =>
  claims ? [claims.org.id, claims.groups] : Object.values(bound_claims);

const namesIn = ({ logins }: Case) =>
  logins.flatMap(({ token: { claims } }) => [claims['sub'], claims['a~b']]);

/** Whether the text of the claim that Vault names is one that the role binds it to. */
function isBoundAsText({ vaultMessage, about }: Difference, { role }: Case): boolean {
  const [, name = ''] = /claim "(.*)" does not match/.exec(vaultMessage) ?? [];
  const bound = [Object(role['bound_claims'])[name]].flat();
  const matches = role['bound_claims_type'] === 'glob' ? isLike : Object.is;
  return [about.claims.org.id]
    .flat()
    .some((value) =>
      bound.some((one) => !(isText(one) && isText(value)) && matches(textOf(one), textOf(value))),
    );
}

export const deliberate: readonly Deliberate<Case>[] = [
  ...ofAllLogins,
  {
    request: 'A JWT with numbers or booleans as its user, its groups or its bound claims',
    vault: 'mostly refuses it',
    ours: 'reads them as text',
    why: 'every digit counts, so two values never become one',
    matches: (one) =>
      (allows(one, /could not be converted to string/) &&
        one.about.alias === textOf(one.about.claims.org.id)) ||
      (allows(one, /does not match any associated/) && isBoundAsText(one, one.input)) ||
      (allows(one, /^value \d+ in groups claim/) && String(one.about.claims.groups) === '7') ||
      (allows(one, /claim is not a string|expected a string/) &&
        !valuesIn(one).flat().every(isText)) ||
      (allows(one, /audience/i) && one.about.claims?.aud === 7),
  },
  {
    request: 'JWT subjects that differ only in letter case',
    vault: 'share an entity',
    ours: 'get two, except for e-mail addresses outside `sub`',
    why: 'the issuer may have given them to two people',
    matches: ({ label, at, ours, vault, about, input }) =>
      at === 'alias'
        ? hasTwin(ours, [vault])
        : label === 'entity' &&
          at.startsWith('metadata.') &&
          [about.claims.sub, about.claims.org.id].some((name) => hasTwin(name, namesIn(input))),
  },
  {
    request: 'The `role` of a JWT login in the metadata of its alias',
    vault: 'is that of the latest login',
    ours: 'is seen only by the policies of its own service tokens',
    why: "a login with one role must not change the rights of another role's tokens",
    matches: ({ label, at, ours }) =>
      label === 'entity' && at === 'metadata.role' && ours === undefined,
  },
  {
    request: 'A name of a claim that begins with `/`',
    vault: 'is only a JSON pointer, and for `user_claim` only with `user_claim_json_pointer`',
    ours: 'is the claim of that name, or else a pointer as in RFC 6901',
    why: 'either way, the issuer has signed the value',
    matches: (one) =>
      allows(one, /"\/slash"/) ||
      (JSON.stringify(one.input.role).includes('/list/00') &&
        (refusesLogin(one) || (one.at.startsWith('metadata.') && one.ours === undefined))) ||
      (allows(one, /^claim "\/.*" not found/) && !one.input.role['user_claim_json_pointer']) ||
      (one.at.startsWith('metadata.') &&
        one.vault === undefined &&
        Object(one.input.role['claim_mappings'])['/slash'] === one.at.slice('metadata.'.length)),
  },
  {
    request: '`expiration_leeway` and `not_before_leeway`',
    vault: 'only stand in for a missing `exp` or `nbf`',
    ours: 'also extend these times, and a missing start is not derived from `exp`',
    why: 'the role asks for that time, and by default only `clock_skew_leeway` applies',
    matches(one) {
      if (!allows(one, /token is expired|not yet valid|issued in the future/)) return false;
      const { exp, nbf, iat } = one.about.times;
      if (allows(one, /expired/)) return isInLeeway(one.input, 'expiration_leeway', -exp);
      const start = Math.max(nbf ?? 0, iat ?? 0);
      return (nbf ?? iat) === undefined || isInLeeway(one.input, 'not_before_leeway', start);
    },
  },
  {
    request: '`claim_mappings` to `role` or to an unusual name, or of other values than texts',
    vault: 'refuses the role or the login',
    ours: 'maps single values, and leaves out the others',
    why: "a template without a value grants nothing, and the token's `role` stays its own",
    matches: (one) =>
      allows(one, /^metadata key "role" is reserved|^invalid alias metadata/) ||
      (allows(one, /^error converting claim/) &&
        (!isText(one.about.claims.org.id) || one.vaultMessage.includes("'/org'"))),
  },
  {
    request: 'A JWT without a text in `sub`, or whose `typ` is neither a JWT nor an access token',
    vault: 'logs in',
    ours: '400',
    why: 'tokens for other purposes, such as a logout, must not log in (RFC 8725 3.11)',
    matches: (one) =>
      refusesLogin(one) &&
      (!one.about.claims.sub ||
        !isText(one.about.claims.sub) ||
        ['JOSE', 'logout+jwt'].includes(one.about.header.typ)),
  },
  {
    request: 'A JWT role with a bound claim that nothing can match',
    vault: 'stored',
    ours: '400',
    why: 'nobody could log in, and an empty list may be meant as no limit',
    matches: ({ direction, message }) =>
      direction === 'we refuse' && message.startsWith("'bound_claims' must"),
  },
  {
    request: 'A JWT role without `bound_audiences`',
    vault: 'needs another bound',
    ours: '400, or with the profile `vault-compat` a warning',
    why: 'even then, it refuses every token that names an audience',
    matches: ({ direction, vaultMessage }) =>
      direction === 'we allow' &&
      vaultMessage.startsWith('must have at least one bound constraint'),
  },
  {
    request: "Renewing a token whose JWT the role's claims no longer accept",
    vault: 'renews it',
    ours: '400',
    why: 'narrowing a role must end the tokens of those who are left out',
    matches: ({ label, direction, input }) =>
      label === 'renew' &&
      direction === 'we refuse' &&
      Object.keys(input.change).some((name) => /^bound_[sa]|claim/.test(name)),
  },
];
