/** Estimates which paths a policy of any vault reaches. It may return a false yes, but never a false no. */
import { HclError, type HclValue, isBlock, parseHcl } from '../../../../formats/hcl/index.ts';

export interface PathRule {
  readonly path: string;
  readonly capabilities: readonly string[];
  /** The names of its settings. */
  readonly settings: readonly string[];
}

/** The paths in the built-in default policies of the three products. They concern only the caller's own token. */
const SELF_SERVICE = new RegExp(
  `^(?:${[
    'auth/token/(?:lookup|renew|revoke)-self',
    'cubbyhole/\\*',
    'identity/entity/(id|name)/\\{\\{identity\\.entity\\.\\1\\}\\}',
    'identity/oidc/provider/\\+/authorize',
    'sys/(?:capabilities-self|renew|policy-managers|control-group/request|internal/ui/resultant-acl)',
    'sys/(?:leases/(?:renew|lookup)|wrapping/(?:wrap|lookup|unwrap)|tools/hash(?:/\\*)?)',
  ].join('|')})$`,
);

/** Returns the rules beyond self-service. Unlike `parsePolicy`, it accepts the capabilities and settings of other vaults. */
export function rulesOf(policy: string): readonly PathRule[] {
  try {
    return itemsOf(parseHcl(policy))
      .filter(({ key }) => key.toLowerCase() === 'path')
      .flatMap(({ value }) => itemsOf(value))
      .map(({ key, value }) => ruleOf(key, value))
      .filter((rule) => isDeny(rule) || !SELF_SERVICE.test(rule.path));
  } catch (error) {
    if (error instanceof HclError) return [{ path: '*', capabilities: [], settings: [] }];
    throw error;
  }
}

/** Whether the rules may allow anything at one of the paths, which can have wildcards. */
export function reaches(rules: readonly PathRule[], paths: readonly string[]): boolean {
  return paths.some((path) => {
    const matching = rules.filter((rule) => overlap(rule.path.replace(/\{\{.*/s, '*'), path));
    // Of two matching rules, the one whose first wildcard comes later applies.
    const denied = matching
      .filter((rule) => isDeny(rule) && deniesAll(rule.path, path))
      .map((rule) => firstWildcard(rule.path));
    return matching.some(
      (rule) =>
        !isDeny(rule) &&
        (rule.path.includes('{{') || denied.every((at) => at <= firstWildcard(rule.path))),
    );
  });
}

export function isDeny({ capabilities }: PathRule): boolean {
  return capabilities.includes('deny');
}

export function isReadOnly({ capabilities }: PathRule): boolean {
  return capabilities.length > 0 && capabilities.every((one) => one === 'read' || one === 'list');
}

/** The paths at which clients use a role or a key. */
export function pathsOfName(at: string, name: string): readonly string[] {
  return ['+', 'export/+', 'byok-export/+', 'datakey/+', 'issuer/+/+'].flatMap((action) => [
    `${at}/${action}/${name}`,
    `${at}/${action}/${name}/*`,
  ]);
}

export function pathsOfSecret(at: string, isVersioned: boolean, name: string): readonly string[] {
  if (!isVersioned) return [`${at}/${name}`];
  const actions = ['data', 'metadata', 'subkeys', 'delete', 'undelete', 'destroy'];
  return actions.map((action) => `${at}/${action}/${name}`);
}

function deniesAll(rule: string, path: string): boolean {
  if (rule.includes('{{')) return false;
  if (!/[+*]/.test(path)) return overlap(rule, path);
  return rule.endsWith('*') && path.startsWith(rule.slice(0, -1));
}

function firstWildcard(path: string): number {
  const at = path.search(/(?<=^|\/)\+(?=\/|$)|\*$/);
  return at < 0 ? Number.POSITIVE_INFINITY : at;
}

/** Whether some path matches both patterns. */
function overlap(first: string, second: string): boolean {
  const left = first.split('/');
  const right = second.split('/');
  for (const [at, one] of left.entries()) {
    const other = right[at];
    if (other === undefined) return false;
    const isOpen = at === left.length - 1 && one.endsWith('*');
    const isOtherOpen = at === right.length - 1 && other.endsWith('*');
    const isMatch =
      [one, other].includes('+') ||
      one === other ||
      (isOpen && other.startsWith(one.slice(0, -1))) ||
      (isOtherOpen && one.startsWith(other.slice(0, -1)));
    if (!isMatch || isOpen || isOtherOpen) return isMatch;
  }
  return left.length === right.length;
}

function ruleOf(path: string, body: HclValue): PathRule {
  const items = itemsOf(body);
  const capabilities = items
    .filter(({ key }) => key === 'capabilities' || key === 'policy')
    .flatMap(({ value }) => [value].flat())
    .filter((value) => typeof value === 'string');
  return { path: path.replace(/^\//, ''), capabilities, settings: items.map(({ key }) => key) };
}

function itemsOf(value: HclValue) {
  return [value].flat().flatMap((one) => (isBlock(one) ? one.items : []));
}
