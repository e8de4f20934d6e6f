import { atOnce, eachInSteps, type Steps } from '../../lib/index.ts';
import { globPattern, isGlobDenial, meantPathAt } from './meant-denials.ts';
import { everyCapability, type PolicyRule } from './policy-rule.ts';

/** The facts about an identity that templates can use. */
export interface TemplateFacts {
  readonly id: string;
  readonly name: string;
  readonly metadata: Texts;
  readonly aliases: readonly (NamedIdentity & {
    readonly accessor: string;
    readonly customMetadata: Texts;
  })[];
  readonly groups: readonly NamedIdentity[];
}

interface NamedIdentity {
  readonly id: string;
  readonly name: string;
  readonly metadata: Texts;
}
type Texts = Readonly<Record<string, string>>;

export interface FilledRules {
  readonly rules: readonly PolicyRule[];
  /** Paths that a rule may have been meant to deny or restrict. They are denied to be safe. */
  readonly refused: readonly RefusedPaths[];
}

export type RefusedPaths = Pick<RegExp, 'test'>;

const TEMPLATE = /\{\{\s*([^{}]*?)\s*\}\}/g;
const IDENTITY_NAME = /^identity\.(?:entity|groups\.(?:ids|names)\.(?!.+\.metadata\.).+)\.name$/;
const VALUE_BYTES_MAX = 512;
/** Marks a missing value. Policies can't contain this character. */
const MISSING = '\0';

/**
 * Fills in the templates in a policy's paths for one identity. A value must be a single literal part of a path,
 * otherwise it counts as missing. If a value is missing, a rule that allows something is ignored. A rule that denies
 * something then denies every path that it could mean. An entity or group with "/" in its name is denied the path of
 * a rule with restrictions, because applying that rule would also grant its capabilities.
 * @param facts undefined if the identity is unknown.
 */
export function fillTemplates(
  templated: readonly PolicyRule[],
  facts: TemplateFacts | undefined,
): FilledRules {
  return atOnce(fillTemplatesInSteps(templated, facts));
}

export function* fillTemplatesInSteps(
  templated: readonly PolicyRule[],
  facts: TemplateFacts | undefined,
): Steps<FilledRules> {
  const rules: PolicyRule[] = [];
  const refused: RefusedPaths[] = [];
  yield* eachInSteps(templated, (written) => {
    const { templated: _, ...rule } = written;
    const path = filledTemplate(rule.path, facts);
    const refuse = (pattern: RegExp) =>
      refused.push({
        test: (one) => pattern.test(one) || meantPathAt(rule, pattern, one) !== undefined,
      });
    if (path !== undefined) rules.push({ ...rule, path });
    else if (isGlobDenial(rule))
      refuse(
        globPattern(
          rule.path.replace(TEMPLATE, (_, words: string) => valueOf(words, facts) ?? '*'),
        ),
      );
    else if (rule.capabilities.includes('deny')) refuse(anyOf(rule.path, facts));
    if (path === undefined && restricts(rule) && hasNameWithSlash(rule.path, facts))
      refuse(anyOf(rule.path, facts, (value) => value.includes('/') || isLiteral(value)));
  });
  return { rules, refused };
}

function restricts(rule: PolicyRule): boolean {
  const limit = rule.allowedParameters ?? rule.deniedParameters ?? rule.requiredParameters;
  const condition = rule.controlled ?? rule.partial ?? rule.wrappedOnly;
  const denies = rule.capabilities.includes('deny') || everyCapability(rule).length === 0;
  return denies || limit !== undefined || condition !== undefined;
}

function hasNameWithSlash(path: string, facts: TemplateFacts | undefined): boolean {
  if (facts === undefined) return false;
  return [...path.matchAll(TEMPLATE)].some(
    ([, words = '']) => IDENTITY_NAME.test(words) && lookUp(words, facts)?.includes('/') === true,
  );
}

/** The templates without a value, if they prevent a rule from matching a path that it may have been meant for. */
export function emptyTemplates(
  { templated, path: rulePath }: PolicyRule,
  facts: TemplateFacts | undefined,
  path: string,
): readonly string[] {
  if (templated !== true || !anyOf(rulePath, facts).test(path)) return [];
  return [...rulePath.matchAll(TEMPLATE)].flatMap(([template, words = '']) =>
    valueOf(words, facts) === undefined ? [template] : [],
  );
}

/** Whether all templates in a path have a known form. */
export function isKnownTemplate(path: string): boolean {
  return [...path.matchAll(TEMPLATE)].every(([, words = '']) =>
    FORMS.some((form) => form.test(words)),
  );
}

const NAMED = String.raw`(?:id|name|metadata\..+)`;
const FORMS = [
  new RegExp(`^identity\\.entity\\.${NAMED}$`),
  new RegExp(`^identity\\.entity\\.aliases\\.[^.]+\\.(?:${NAMED}|custom_metadata\\..+)$`),
  new RegExp(`^identity\\.groups\\.(?:ids|names)\\..+\\.${NAMED}$`),
];

/**
 * Fills in the templates of a text. Undefined if a value is missing or could have a special meaning.
 * @param isValid whether a value is safe in this text; by default, whether it is safe in the path of a policy.
 */
export function filledTemplate(
  path: string,
  facts: TemplateFacts | undefined,
  isValid = isLiteral,
): string | undefined {
  let isWhole = true;
  const text = path.replace(TEMPLATE, (_, words: string) => {
    const value = valueOf(words, facts, isValid);
    isWhole &&= value !== undefined;
    return value ?? '';
  });
  // Two adjacent values could form "." or ".." together.
  const isSafe = !text.split('/').some((part) => part === '.' || part === '..');
  return isWhole && isSafe ? text : undefined;
}

function valueOf(
  words: string,
  facts: TemplateFacts | undefined,
  isValid = isLiteral,
): string | undefined {
  if (facts === undefined) return undefined;
  const value = lookUp(words, facts);
  return value !== undefined && isValid(value) ? value : undefined;
}

function lookUp(words: string, facts: TemplateFacts): string | undefined {
  const own = /^identity\.entity\.(id|name|metadata\..+)$/.exec(words);
  if (own !== null) return of(facts, own[1]);
  const [, accessor, custom, ofAlias] =
    /^identity\.entity\.aliases\.([^.]+)\.(?:custom_metadata\.(.+)|(.+))$/.exec(words) ?? [];
  if (accessor !== undefined) {
    const alias = facts.aliases.find((candidate) => candidate.accessor === accessor);
    if (alias === undefined) return undefined;
    return custom === undefined ? of(alias, ofAlias) : textIn(alias.customMetadata, custom);
  }
  const [, by, which, ofGroup] =
    /^identity\.groups\.(ids|names)\.(.+?)\.(id|name|metadata\..+)$/.exec(words) ?? [];
  const group = facts.groups.find(
    (candidate) => (by === 'ids' ? candidate.id : candidate.name) === which,
  );
  return group === undefined ? undefined : of(group, ofGroup);
}

function of(identity: NamedIdentity, what = ''): string | undefined {
  if (what === 'id') return identity.id;
  if (what === 'name') return identity.name;
  return what.startsWith('metadata.')
    ? textIn(identity.metadata, what.slice('metadata.'.length))
    : undefined;
}

function textIn(texts: Texts, name: string): string | undefined {
  return Object.hasOwn(texts, name) ? texts[name] : undefined;
}

/** Whether a value is a single part of a path, or a single item of a list, without special characters. */
function isLiteral(value: string): boolean {
  return (
    value !== '' &&
    value !== '.' &&
    value !== '..' &&
    !/[/*+,{}\p{Cc}]/u.test(value) &&
    Buffer.byteLength(value) <= VALUE_BYTES_MAX
  );
}

/**
 * Matches all paths that a rule could mean, whatever its missing values are. Within a part of the path, anything can be
 * between the text before the first missing value and the text after the last one.
 */
function anyOf(path: string, facts: TemplateFacts | undefined, isValid = isLiteral): RegExp {
  const isGlob = path.endsWith('*');
  const text = (isGlob ? path.slice(0, -1) : path).replace(
    TEMPLATE,
    (_, words: string) => valueOf(words, facts, isValid) ?? MISSING,
  );
  const parts = text.split('/').map((part) => {
    if (part === '+') return '[^/]*';
    const first = part.indexOf(MISSING);
    if (first < 0) return literal(part);
    return `${literal(part.slice(0, first))}[^/]*${literal(part.slice(part.lastIndexOf(MISSING) + 1))}`;
  });
  return new RegExp(`^${parts.join('/')}${isGlob ? '.*' : ''}$`, 's');
}

function literal(text: string): string {
  return text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');
}
