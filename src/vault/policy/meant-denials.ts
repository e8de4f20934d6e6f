/**
 * A deny rule that matches no path would leak silently, because no request fails. So it also denies the paths that it
 * plainly means. Other rules are taken literally, because a refused request reveals their mistake.
 */
import { eachInSteps, type Steps } from '../../lib/index.ts';
import { isReserved } from './is-reserved.ts';
import type { FindMount, PolicyRule } from './policy-rule.ts';

export type { FindMount };

/** The segments between a mount of KV 2 and the path of a secret. */
export const KV_STEPS: readonly string[] = [
  'copy',
  'data',
  'delete',
  'destroy',
  'detailed-metadata',
  'import',
  'link-permissions',
  'linked-fields',
  'links',
  'metadata',
  'move',
  'promote',
  'rotate',
  'rotation',
  'subkeys',
  'undelete',
  'undo-promotion',
];

/** The segments that follow a mount in the paths of any engine. */
export const ENGINE_STEPS: ReadonlySet<string> = new Set([
  ...KV_STEPS,
  ...`acme address backup byok-export ca ca_chain cache-config cert certs check code config creds crl datakey decrypt
  eab encrypt enroll enroll-authorities export hash hmac impersonated-account intermediate issue issuer issuers
  key keys kmip-expiry library listener lookup ocsp public_key random reload reset restore revoke revoke-device
  revoke-with-key rewrap role roles roleset root rotate-role rotate-root scep scope sign sign-verbatim
  static-account static-address static-cred static-creds static-role static-roles sweep tidy tidy-cancel
  tidy-status verify wrapping_key zones`.split(/\s+/),
]);

export function amongMounts(
  mounts: readonly { readonly path: string; readonly type: string }[],
  namespaces: readonly string[] = [],
): FindMount {
  const types = new Map<string, string | undefined>([
    ...namespaces.map((path) => [path, undefined] as const),
    ...mounts.map(({ path, type }) => [path, type] as const),
  ]);
  const charsMax = [...types.keys()].reduce((most, path) => Math.max(most, path.length), 0);
  return (path) => {
    const parts = path.slice(0, charsMax + 1).split('/');
    const prefixes = parts.map((_, at) => parts.slice(0, at + 1).join('/'));
    const mount = prefixes.find((prefix) => types.has(prefix));
    return mount === undefined ? undefined : { mount, type: types.get(mount) };
  };
}

/** The rules, followed by those that their denials mean. */
export function* withMeantDenials(
  rules: readonly PolicyRule[],
  find: FindMount,
): Steps<readonly PolicyRule[]> {
  const all = [...rules];
  const marked = (rule: PolicyRule) =>
    hasOpenMount(rule, find) ? { ...rule, findMount: find } : rule;
  yield* eachInSteps(rules, (rule, at) => {
    all[at] = marked(rule);
    for (const path of meantPaths(rule, find)) all.push(marked({ ...rule, path }));
  });
  return all;
}

/**
 * For a denial such as "+/secret/prod/*": the path that it means in the mount of a request, if that matches the request.
 * @param pattern matches the paths of the denial as it is written.
 */
export function meantPathAt(
  rule: PolicyRule,
  pattern: RegExp,
  requested: string,
): string | undefined {
  const found = rule.findMount?.(requested);
  if (found?.type === undefined) return undefined;
  const isKv = found.type === 'kv';
  const depth = found.mount.split('/').length;
  const written = rule.path.split('/');
  const segments = requested.split('/');
  // Letter case is corrected up to the name of the secret.
  const isMiscased = (at: number) =>
    at < depth + Number(isKv) && written[at]?.toLowerCase() === segments[at];
  const spelled = segments.map((one, at) => (isMiscased(at) ? written[at] : one));
  const meant = written.map((one, at) => (isMiscased(at) ? one.toLowerCase() : one));
  if (spelled.join('/') !== requested && pattern.test(spelled.join('/'))) return meant.join('/');
  const step = segments[depth] ?? '';
  if (!isKv || !KV_STEPS.includes(step) || !pattern.test(spelled.toSpliced(depth, 1).join('/')))
    return undefined;
  const namesSecrets = inKv(written.slice(depth).join('/')).length > 0 && !isRoute(written, depth);
  return namesSecrets || isGlobDenial(rule) ? meant.toSpliced(depth, 0, step).join('/') : undefined;
}

/** The paths that a denial would have if it were written correctly. It has none if it is. */
export function meantPaths({ path, capabilities }: PolicyRule, find: FindMount): readonly string[] {
  if (!capabilities.includes('deny')) return [];
  const spelled = respelled(path);
  const bare = spelled.startsWith('v1/') && !find(spelled) ? spelled.slice(3) : spelled;
  const found = find(bare) ?? find(bare.toLowerCase());
  const mounted = found === undefined ? bare : found.mount + bare.slice(found.mount.length);
  const inside = found?.type === 'kv' ? inKv(mounted.slice(found.mount.length + 1)) : [];
  const meant = inside.length === 0 ? [mounted] : inside.map((rest) => `${found?.mount}/${rest}`);
  return meant.filter((one) => one !== path);
}

/** Whether a denial of this path means more here than in Vault. */
export function deniesMoreThanInVault(path: string, find: FindMount): boolean {
  const rule: PolicyRule = { path: path.replace(/^\//, ''), capabilities: ['deny'] };
  if (isGlobDenial(rule) || meantPaths(rule, find).length > 0) return true;
  // The mounts of other namespaces are unknown, so any name after a "+" may belong to a mount of KV 2.
  const parts = rule.path.split('/');
  const next = parts.findIndex((part, at) => parts[at - 1] === '+' && !['+', '*'].includes(part));
  const mayNameSecrets = rule.path.includes('{{') || (next >= 0 && !isRoute(parts, next));
  return mayNameSecrets && hasOpenMount(rule, find);
}

/** Whether a denial has a "*" before its end. */
export function isGlobDenial({ path, capabilities }: PolicyRule): boolean {
  return capabilities.includes('deny') && path.slice(0, -1).includes('*');
}

/** Matches a path in which each "*" stands for any text, and "+" for one segment. */
export function globPattern(path: string): RegExp {
  const escaped = path
    .split('/')
    .map((part) => (part === '+' ? '[^/]{0,}' : part.replace(/[.+?^${}()|[\]\\]/g, '\\$&')));
  const [first, ...between] = escaped.join('/').split('*');
  const last = between.pop();
  // The earliest match of each piece is enough. A lookahead never gives it up, so no pattern takes exponential time.
  const pieces = between.map((piece, at) => `(?=(.*?${piece}))(?:\\${at + 1})`);
  return new RegExp(`^${first}${pieces.join('')}${last === undefined ? '' : `.*${last}`}$`, 's');
}

/** Whether a wildcard or template selects the mounts of a denial. */
function hasOpenMount({ path, capabilities }: PolicyRule, find: FindMount): boolean {
  if (!capabilities.includes('deny') || isReserved(path.split('/', 1).join())) return false;
  return /(?:^|\/)\+\/|\*.|\{\{/.test(path) && find(path)?.type === undefined;
}

/** Whether a segment follows a "+" as in "+/creds/*" or "+/sys/*". Such a rule works as it is written. */
function isRoute(parts: readonly string[], at: number): boolean {
  const part = parts[at] ?? '';
  const start = part.length > 1 && part.endsWith('*') ? part.slice(0, -1) : part;
  return parts[at - 1] === '+' && (ENGINE_STEPS.has(start) || isReserved(start));
}

/** Removes what no path of a request has: spaces around it, empty and "." segments, and the encoding of a URL. */
function respelled(path: string): string {
  return path
    .trim()
    .replace(/(?:%[\da-f]{2})+/gi, (text) =>
      Buffer.from(text.replaceAll('%', ''), 'hex').toString(),
    )
    .replace(/(?<=^|\/)\.?\//g, '');
}

/** The paths in a mount of KV 2 for one that names secrets directly. */
function inKv(inside: string): readonly string[] {
  const [step = '', ...rest] = inside.split('/');
  const [start = '', afterGlob] = step.split('*');
  const isMatched =
    afterGlob === undefined
      ? step === '+' || KV_STEPS.includes(step)
      : start === '' || (inside === `${start}*` && KV_STEPS.some((one) => one.startsWith(start)));
  if (isMatched || inside === '' || inside === 'config') return [];
  const folded = KV_STEPS.includes(step.toLowerCase())
    ? [[step.toLowerCase(), ...rest].join('/')]
    : [];
  return [...KV_STEPS.map((one) => `${one}/${inside}`), ...folded];
}
