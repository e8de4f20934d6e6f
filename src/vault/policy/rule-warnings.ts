import { isKnownTemplate } from './fill-templates.ts';
import { type FindMount, isGlobDenial, meantPaths } from './meant-denials.ts';
import { isOfFolder, type PolicyRule } from './policy-rule.ts';

/** Warnings about valid rules that can never have an effect: one sentence for each. */
export function warningsOf(rules: readonly PolicyRule[]): readonly string[] {
  return rules.flatMap((rule) => {
    const why = warningOf(asMeant(rule, () => undefined));
    return why === undefined ? [] : [`path ${JSON.stringify(rule.path)} ${why}`];
  });
}

/** A denial with one of the paths that it means, because only a mistake that remains there needs a warning. */
export function asMeant(rule: PolicyRule, find: FindMount): PolicyRule {
  const paths = meantPaths(rule, find);
  const path = paths.find((one) => one.includes('/data/')) ?? paths[0];
  return path === undefined ? rule : { ...rule, path };
}

/** The problem with a rule, if it would be wrong in any namespace. */
export function warningOf(rule: PolicyRule): string | undefined {
  const { path, templated } = rule;
  if (path !== path.trim()) return 'matches nothing: it begins or ends with a space';
  if (templated === true && !isKnownTemplate(path))
    return 'matches nothing: its template is not a known field of an identity';
  if (path.includes('${')) return 'matches only literally: "${" is no template';
  if (path.slice(0, -1).includes('*') && !isGlobDenial(rule))
    return 'matches only literally: "*" is a wildcard only at the end, and "+" matches one whole segment';
  if (/[^/]\+|\+[^/]/.test(path))
    return 'matches only literally: "+" is a wildcard only as a whole segment';
  const segments = path.replace(/\/$/, '').split('/');
  if (path !== '' && segments.some((segment) => ['', '.', '..'].includes(segment)))
    return 'matches nothing: no path has "//", "." or ".." in it';
  const escaped = /%[\da-f]{2}/i.exec(path)?.[0];
  if (escaped !== undefined)
    return `matches only what has "${escaped}" in its name: paths in policies are not URL-encoded`;
  return emptyBecause(rule);
}

function emptyBecause({ path, capabilities, controlled, partial }: PolicyRule): string | undefined {
  if (controlled !== undefined || partial !== undefined) return undefined;
  if (capabilities.length === 0)
    return 'allows nothing, and hides wider rules that match the same: it has no capabilities';
  if (
    !path.endsWith('/') ||
    capabilities.some((capability) => isOfFolder(capability) || capability === 'deny')
  )
    return undefined;
  return `matches only list requests, and does not allow them: write "${path.slice(0, -1)}", or "${path}*" for the paths below`;
}
