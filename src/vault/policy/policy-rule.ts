/**
 * The capabilities that a rule can allow, with Vault's names. With `use`, a program can have a broker insert the
 * credential at the path into its requests, without reading it.
 */
export const allowable = [
  'create',
  'read',
  'update',
  'delete',
  'list',
  'patch',
  'scan',
  'use',
  'sudo',
] as const;

/** A capability in a policy. */
export type Capability = (typeof allowable)[number] | 'deny';

/** One `path` block of a policy, stored as JSON next to the policy's text. */
export interface PolicyRule {
  /** The rule's path as written, without a leading "/". It can contain "+" segments and end with "*". */
  readonly path: string;
  readonly capabilities: readonly Capability[];
  /** The allowed values of parameters, by lower-case name; an empty list means any value. */
  readonly allowedParameters?: ParameterRules;
  readonly deniedParameters?: ParameterRules;
  readonly requiredParameters?: readonly string[];
  /** The release whose meaning the parameters have; absent: this one. */
  readonly release?: RuleRelease;
  /** Only wrapped responses are allowed. */
  readonly wrappedOnly?: true;
  /** The limits on the wrapping time; 0: no limit. */
  readonly wrapping?: { readonly minMs: number; readonly maxMs: number };
  readonly controlled?: Controlled;
  readonly partial?: PartialRights;
  /** The path contains a `{{template}}`. The rule applies only to identities for which it can be filled in. */
  readonly templated?: true;
  /** Records that the rule was used. Never stored. */
  readonly use?: UseNote;
  /** For a denial with a wildcard or template before its mount: finds the mount of each request. Never stored. */
  readonly findMount?: FindMount;
}

/** Finds the mount that contains a path. For a path in a namespace below without one, it is that namespace. */
export type FindMount = (
  path: string,
) => { readonly mount: string; readonly type?: string | undefined } | undefined;

/**
 * Capabilities that need approval for each request. They aren't in the rule's `capabilities`, so code that doesn't know
 * this field, such as a node of an earlier version, refuses them.
 */
export interface Controlled {
  readonly capabilities: readonly Capability[];
  /** How long a request can wait to be approved and used; 0: not specified. */
  readonly ttlMs: number;
  /** Requests must include a reason. */
  readonly needsReason?: true;
  /** The required approvals, all of which must be granted. */
  readonly factors: readonly Factor[];
}

/** Whether a request's approvals meet these factors, and the request meets the time limit and reason of their rule. */
export type IsApproved = (factors: readonly Factor[], rule?: Controlled) => boolean;

/**
 * Capabilities that show only a part of a response. They aren't in the rule's `capabilities`, so code that doesn't know
 * this field, such as a node of an earlier version, refuses them.
 */
export interface PartialRights {
  readonly capabilities: readonly Capability[];
  /** The fields of a secret that `read` shows. */
  readonly fields: readonly string[];
  /** Where the caller needs a right for `list` and `scan` to show a name. One of them is enough. */
  readonly filters: readonly FilterPath[];
}

/** A template for the path that belongs to a name in a list. */
export interface FilterPath {
  /** For a policy of a namespace below the caller's: the path of that namespace. It is never stored. */
  readonly prefix?: string;
  /** The template as written. */
  readonly text: string;
  readonly parts: readonly (
    | string
    | {
        readonly of: 'path' | 'key';
        readonly replace: readonly { readonly from: string; readonly to: string }[];
      }
  )[];
}

/** The people who can approve something, and how many of them must do so. */
export interface Factor {
  readonly name: string;
  /** The capabilities that need this approval; absent: all at this path. */
  readonly capabilities?: readonly Capability[];
  /** Names and ids of groups. Members of any of them can approve. */
  readonly groupNames: readonly string[];
  readonly groupIds: readonly string[];
  readonly approvals: number;
  /** How long an approval is valid; absent: as long as the request waits. */
  readonly ttlMs?: number;
}

/** All capabilities of a rule, including those that need approval or show only a part. Sorted. */
export function everyCapability({
  capabilities,
  controlled,
  partial,
}: {
  readonly capabilities: Iterable<Capability>;
  readonly controlled?: Controlled;
  readonly partial?: PartialRights;
}): readonly Capability[] {
  const others = [...(controlled?.capabilities ?? []), ...(partial?.capabilities ?? [])];
  return [...new Set([...capabilities, ...others])].sort();
}

/** Reported instead of `read` if only some fields may be read, so that no client takes it for the whole right. */
export const READ_FIELDS = 'read-fields';

/** Like `everyCapability`, as it is reported to clients. */
export function reportedCapabilities(
  rule: Parameters<typeof everyCapability>[0],
): readonly string[] {
  const isWhole = [...rule.capabilities, ...(rule.controlled?.capabilities ?? [])].includes('read');
  return everyCapability(rule).map((one) => (one === 'read' && !isWhole ? READ_FIELDS : one));
}

/** Called for each request that a rule has allowed. */
export interface UseNote {
  note(capability: Capability, withSudo: boolean): void;
}

export type RuleRelease = '0.2.0' | '0.2.1' | '0.3.0';

export type ParameterRules = Readonly<Record<string, readonly unknown[]>>;

/** How a rule's path matches. */
export type PathForm = 'exact' | 'prefix' | 'segments';

/** Classifies a rule's path. Only a trailing "*" is a glob, and only a whole "+" segment a wildcard. */
export function pathForm(path: string): PathForm {
  if (path === '+' || path.startsWith('+/') || path.includes('/+')) return 'segments';
  return path.endsWith('*') ? 'prefix' : 'exact';
}

/** Whether the capability applies to folders. */
export function isOfFolder(capability: string): boolean {
  return capability === 'list' || capability === 'scan';
}

/** The path of a folder as policies see it. It ends with "/", so that a rule for `a/*` also applies. */
export function folderPath(path: string): string {
  return path === '' || path.endsWith('/') ? path : `${path}/`;
}

/**
 * Compares two wildcard rules that match the same path. The winner has the later first wildcard, then no "*" at the
 * end, then fewer "+", then the longer path, then the lexicographically greater one. Negative if `a` wins. Rules are
 * never merged (Vault's policy documentation, "priority matching").
 */
export function byPriority(a: string, b: string): number {
  const wildcards = firstWildcard(b) - firstWildcard(a);
  if (wildcards !== 0) return wildcards;
  const globs = Number(a.endsWith('*')) - Number(b.endsWith('*'));
  if (globs !== 0) return globs;
  const pluses = plusSegments(a) - plusSegments(b);
  if (pluses !== 0) return pluses;
  if (a.length !== b.length) return b.length - a.length;
  return a > b ? -1 : a < b ? 1 : 0;
}

function firstWildcard(path: string): number {
  const segments = path.split('/');
  let at = 0;
  for (const segment of segments) {
    if (segment === '+') return at;
    at += segment.length + 1;
  }
  return path.endsWith('*') ? path.length - 1 : path.length;
}

function plusSegments(path: string): number {
  let count = 0;
  for (const segment of path.split('/')) if (segment === '+') count++;
  return count;
}
