import {
  inAccount,
  type Principal,
  pathless,
  principalOf,
  roleOfSession,
} from '../../../formats/principals/index.ts';

/** The signer of a request, as STS names it. */
export interface Caller extends Principal {
  /** The ARN as STS returns it. For a role, this is the ARN of its session. */
  readonly arn: string;
  /** The ARN of the role without its path, which STS doesn't return, or that of the user. */
  readonly canonicalArn: string;
  /** An id that changes if the account is deleted and created again. */
  readonly uniqueId: string;
}

/**
 * The caller from the response of STS. Undefined for the root user of an account and for federated users, because no role
 * can name them.
 */
export function callerFrom(arn: string, userId: string): Caller | undefined {
  const role = roleOfSession(arn);
  const principal = role ?? principalOf(arn);
  // A role's id is followed by the name of the session.
  const [, uniqueId] = /^(\w{16,128})(?::|$)/.exec(userId) ?? [];
  if (principal === undefined || uniqueId === undefined) return undefined;
  const canonicalArn = role === undefined ? arn : pathless(role);
  return { ...principal, arn, canonicalArn, uniqueId };
}

export function isSamePrincipal(one: Principal | undefined, other: Principal): boolean {
  return one !== undefined && pathless(one) === pathless(other);
}

/** Whether a text can be a bound principal: the ARN of a role or user, or the beginning of one and "*". */
export function isPattern(text: string): boolean {
  // The account number must be complete, because anybody can open an AWS account.
  const isPrefix = /^[\w+=,.@/-]*\*$/.test(inAccount(text, 'iam')?.resource ?? '');
  return isPrefix || principalOf(text) !== undefined;
}

/** The principals that a role of the vault accepts. */
export interface Bound {
  readonly patterns: readonly string[];
  /** The unique IAM ids of the bound ARNs that were looked up. */
  readonly ids: Readonly<Record<string, string>>;
}

/** @param fullArn the caller's ARN with its path, if it is known. */
export function isBound({ patterns, ids }: Bound, caller: Caller, fullArn?: string): boolean {
  const known = caller.kind === 'user' ? caller.arn : fullArn;
  return patterns.some((pattern) => {
    if (pattern.endsWith('*')) return (known ?? allOfKind(caller)).startsWith(pattern.slice(0, -1));
    if (Object.hasOwn(ids, pattern)) return ids[pattern] === caller.uniqueId;
    return caller.kind === 'user'
      ? pattern === caller.arn
      : isSamePrincipal(principalOf(pattern), caller);
  });
}

/** Whether a pattern depends on the path of the caller's role, which only IAM knows. */
export function needsPath({ patterns }: Bound, caller: Caller): boolean {
  const all = allOfKind(caller);
  return (
    caller.kind === 'role' &&
    patterns.some((pattern) => pattern.endsWith('*') && pattern.startsWith(all))
  );
}

/** The beginning that the ARNs of all roles of the account share, and those of all users. */
function allOfKind(principal: Principal): string {
  return pathless({ ...principal, name: '' });
}
