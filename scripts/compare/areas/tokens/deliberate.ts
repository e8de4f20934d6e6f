import type { Body, Deliberate, Difference } from '../../search/index.ts';
import type { Case, Step } from './cases.ts';

/** What a difference says about its token. */
interface History {
  /** The step that made it, and its renewals. */
  readonly steps: readonly Step[];
  readonly isRoot: boolean;
  readonly firstTtl: number;
  readonly parent?: History;
}

const bodyOf = (step: Step | undefined): Body => (step && 'body' in step ? step.body : {});
const isSet = (value: unknown) =>
  ![undefined, 0, '', false, 'false'].some((none) => none === value);
const isLifetime = ({ at }: Difference) => at === 'ttl' || at === 'reportedTtl';
/** A token's lifetime also depends on those of its ancestors. */
const inLine = (
  token: History | undefined,
  has: (steps: readonly Step[], token: History) => boolean,
): boolean => token !== undefined && (has(token.steps, token) || inLine(token.parent, has));
/** The changes of roles and mounts between the creation of a token and its last renewal. */
const changesBetween = (steps: readonly Step[], history: readonly Step[]) =>
  history
    .slice(
      history.findIndex((step) => step === steps[0]),
      history.findIndex((step) => step === steps.at(-1)),
    )
    .filter(({ act }) => /^(?:tune|write|delete)/.test(act));

export const deliberate: readonly Deliberate<Case>[] = [
  {
    request: 'A new token with a blank policy name, or with spaces around one',
    vault: 'drops them',
    ours: '400',
    why: "an empty list would mean all of the parent's policies, and rules see the names as they are sent",
    matches: ({ direction, label, about, message }) =>
      direction === 'we refuse' &&
      label === 'create' &&
      /"policies" must be/.test(message) &&
      about.body.policies.some((name: string) => name === '' || name !== name.trim()),
  },
  {
    request: 'A new token with `no_default_policy` that names `default` in `policies`',
    vault: 'lacks `default`',
    ours: 'has it',
    why: 'the creator may grant it, and has named it',
    matches: ({ label, ours, about: { step } }) =>
      label === 'has default' &&
      ours &&
      isSet(step.body?.no_default_policy) &&
      step.body.policies?.includes('default'),
  },
  {
    request: 'A batch token with `period`, `explicit_max_ttl` or `num_uses`',
    vault: '400, or at a login ignores them',
    ours: 'lives for one period within its maximum, or is a service token',
    why: 'each limit holds',
    matches: ({ direction, label, about: { token }, vaultMessage }) =>
      direction === 'we allow' &&
      (label === 'is stored'
        ? [token.period, token.explicit_max_ttl, token.num_uses].some(isSet)
        : /batch.*"(?:period|explicit_max_ttl|num_uses)"/.test(vaultMessage)),
  },
  {
    request: 'A `path_suffix` of one or two characters, such as `v2`',
    vault: '400',
    ours: 'accepted',
    why: 'it is only a part of a path',
    matches: ({ direction, label, about }) =>
      direction === 'we allow' &&
      label === 'write role' &&
      /^\w{1,2}$/.test(about.body.path_suffix ?? ''),
  },
  {
    request:
      'A role of a login with the policy `root`, or a token role with `token_strictly_bind_ip`',
    vault: 'stored',
    ours: '400',
    why: 'neither would have an effect',
    matches: ({ direction, label, message }) =>
      direction === 'we refuse' &&
      label.startsWith('write') &&
      /policy "root" at a login|token_strictly_bind_ip/.test(message),
  },
  {
    request: 'A role for batch tokens that has no `orphan`, or is `renewable`',
    vault: '400',
    ours: 'stored',
    why: 'its tokens end with their parent, and cannot be renewed',
    matches: ({ direction, label, vaultMessage }) =>
      direction === 'we allow' &&
      label === 'write role' &&
      /batch.*(?:orphan|renewable)/.test(vaultMessage),
  },
  {
    request: 'A root token with `entity_alias` or further policies',
    vault: 'created',
    ours: '400',
    why: 'the caller expects a limited token, and would get an unlimited one',
    matches: ({ direction, message }) =>
      direction === 'we refuse' && /a root token (?:belongs to no|cannot have other)/.test(message),
  },
  {
    request: '`no_parent` with a role that has no `orphan`',
    vault: 'ignored',
    ours: 'an orphan, or 400 without `sudo`',
    why: 'the caller relies on a token that outlives its parent',
    matches: ({ label, ours, message, about: { step } }) =>
      ((label === 'has no parent' && ours) || /sudo privileges/.test(message)) &&
      step.path === 'create/ROLE' &&
      isSet(step.body.no_parent),
  },
  {
    request: '`ttl`, `max_ttl`, `period`, `num_uses` or `bound_cidrs` in the role of any login',
    vault: 'some methods ignore them',
    ours: 'they mean `token_ttl` and so on',
    why: 'an ignored limit would give more access than was meant',
    matches: ({ label, ours, message, about: { body } }) =>
      (label === 'takes an older name' && ours) ||
      (label === 'write login role' &&
        /greater than 'token_max_ttl'/.test(message) &&
        (isSet(body.ttl) || isSet(body.max_ttl))),
  },
  {
    request: 'A root token with an explicit maximum, but no TTL',
    vault: 'gets that maximum',
    ours: 'gets at most the default TTL',
    why: 'it ends earlier',
    matches: (one) =>
      isLifetime(one) &&
      one.ours < one.vault &&
      inLine(
        one.about,
        ([made], { isRoot }) =>
          isRoot &&
          made !== undefined &&
          !['ttl', 'lease', 'period'].some((name) => isSet(bodyOf(made)[name])),
      ),
  },
  {
    request: 'Renewing a token without an increment',
    vault: "repeats the last increment, or takes the role's TTL",
    ours: "grants the token's first TTL, or less if the role says so",
    why: 'the maximum still holds',
    matches: (one) =>
      isLifetime(one) &&
      inLine(
        one.about,
        (steps, { firstTtl }) =>
          one.ours > 0 &&
          one.ours <= firstTtl &&
          steps.length > 1 &&
          !isSet(bodyOf(steps.at(-1))['increment']) &&
          (steps.length > 2 || changesBetween(steps, one.about.history).length > 0),
      ),
  },
  {
    request: 'Renewing a token after its role or mount has changed',
    vault: 'follows raised maximums, and ignores some narrower limits',
    ours: 'keeps the first maximum, and applies all narrower limits',
    why: 'a token never gets more than when it was issued, or than it would get now',
    matches: (one) => {
      const { at, ours, vault, about, direction, label, message } = one;
      if (direction === 'we refuse') return label === 'renew' && /role/.test(message);
      const isNarrower =
        at === 'networks' ||
        ((isLifetime(one) || at === 'uses') && ours > 0 && ours < (vault || Infinity));
      return (
        isNarrower && inLine(about, (steps) => changesBetween(steps, about.history).length > 0)
      );
    },
  },
  {
    request: '`renew-self` as the last use of a token',
    vault: '400',
    ours: '200',
    why: 'the token ends anyway',
    matches: ({ direction, about, vaultMessage }) =>
      direction === 'we allow' &&
      about.step?.path === 'renew-self' &&
      about.wasLastUse &&
      /not found/.test(vaultMessage),
  },
  {
    request: "Renewing a role's token that was created with `period` or `explicit_max_ttl`",
    vault: "only the role's count",
    ours: 'both count',
    why: 'its creator has set them, and a period needs `sudo`',
    matches: (one) =>
      isLifetime(one) &&
      inLine(
        one.about,
        ([made, renewal], { firstTtl }) =>
          one.ours > 0 &&
          one.ours <= Math.max(firstTtl, one.vault) &&
          made?.act === 'create' &&
          made.path === 'create/ROLE' &&
          renewal !== undefined &&
          (isSet(made.body['period']) ||
            (isSet(made.body['explicit_max_ttl']) && one.ours < one.vault)),
      ),
  },
  {
    request: 'A root token without a TTL, from a role with `token_bound_cidrs`',
    vault: 'works from everywhere',
    ours: 'is bound to them',
    why: 'the role says so',
    matches: ({ label, ours, about: { token } }) => label === 'is bound' && ours && token.ttl === 0,
  },
  {
    request: 'An empty duration in a role, or `ttl=0` beside `lease`',
    vault: 'means zero',
    ours: 'counts as left out',
    why: 'clients send that for what their user has not set, and it must not lift a limit',
    matches: (one) =>
      (one.label === 'takes an empty duration' && !one.ours) ||
      (isLifetime(one) &&
        inLine(one.about, ([made]) => bodyOf(made)['ttl'] === 0 && isSet(bodyOf(made)['lease']))),
  },
  {
    request: "An AppRole role whose period exceeds the mount's maximum",
    vault: '400',
    ours: 'stored',
    why: 'each period is cut to the maximum',
    matches: ({ direction, label, vaultMessage }) =>
      direction === 'we allow' &&
      label === 'write login role' &&
      /period.*maximum/.test(vaultMessage),
  },
];
