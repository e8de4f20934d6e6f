import type { ReadContext } from '../../../../vault/index.ts';
import { comparableText } from '../comparable-text.ts';
import { marksIn, matcherOf, OPTIONAL_FIELDS } from '../field-marks.ts';
import { WHOLE } from '../links/declaration.ts';
import { byText, type Environment } from './environment.ts';
import { accessTo, readFields, type SecretFields } from './read-fields.ts';

/** The results of a comparison, most serious first. A secret has the first one that any of its fields has. */
const RESULTS = ['missing', 'different', 'unknown', 'same', 'present', 'own'] as const;
type Result = (typeof RESULTS)[number];

/** A secret in one environment; undefined if the caller may not see it. */
type Seen = (SecretFields & { readonly isCompared: boolean }) | undefined;

/**
 * Compares one secret across environments. Only values that the caller may read affect the result, so nobody can test a
 * guess by writing it to a secret of their own.
 *
 * @returns undefined if the secret is in none of the environments.
 */
export async function compareSecret(
  c: ReadContext,
  environments: readonly Environment[],
  name: string,
  { namesOnly }: { readonly namesOnly: boolean },
) {
  const seen: Seen[] = [];
  for (const environment of environments) {
    const access = accessTo(c, environment, name);
    const isCompared = access === 'values' && !namesOnly;
    const purpose = access === 'values' ? 'compare' : 'names';
    seen.push(
      access === 'none'
        ? undefined
        : { ...(await readFields(c, environment, name, purpose)), isCompared },
    );
  }
  const states = seen.map((secret) => secret?.state ?? 'denied');
  if (!states.includes('present') && !states.includes('denied')) return undefined;
  const names = new Set(
    seen.flatMap((secret) => [
      ...(secret?.fields.keys() ?? []),
      ...(secret?.links?.problems.keys() ?? []),
    ]),
  );
  const isOptional = matcherOf(
    seen.flatMap((secret) => marksIn(secret?.record?.customMetadata[OPTIONAL_FIELDS])),
  );
  const fields = [...names]
    .sort(byText)
    .map((field) => compareField(seen, field, { namesOnly, isOptional: isOptional(field) }));
  const results = new Set(fields.map(({ result }) => result));
  if (states.includes('denied')) results.add('unknown');
  const isAbsent = states.includes('missing') || states.includes('deleted');
  if (fields.length === 0 && isAbsent && states.includes('present')) results.add('missing');
  return {
    name,
    result: RESULTS.find((result) => results.has(result)) ?? (namesOnly ? 'present' : 'same'),
    states,
    versions: seen.map((secret) => secret?.record?.currentVersion ?? 0),
    fields,
    isComplete: seen.every(
      (secret) =>
        secret !== undefined &&
        (namesOnly || secret.isCompared || [...secret.fields.keys()].every(secret.owns)),
    ),
  };
}

interface FieldRules {
  readonly namesOnly: boolean;
  /** Whether environments may lack the field. */
  readonly isOptional: boolean;
}

function compareField(seen: readonly Seen[], name: string, rules: FieldRules) {
  const isWholeLink = name === WHOLE && seen.some((secret) => secret?.links?.problems.has(name));
  const values: string[] = [];
  const cells = seen.map((secret) => {
    if (secret === undefined) return 'denied';
    if (secret.links?.problems.has(name)) return 'broken';
    if (isWholeLink && secret.state === 'present') return 'present';
    if (!secret.fields.has(name)) return 'missing';
    if (!secret.isCompared) return 'present';
    const text = comparableText(secret.fields.get(name));
    if (!values.includes(text)) values.push(text);
    return String.fromCharCode('A'.charCodeAt(0) + values.indexOf(text));
  });
  const isOwn = seen.map((secret) => secret?.owns(name) === true);
  return { name, result: resultOf(cells, isOwn, rules), cells };
}

/**
 * Every environment must have the field, even a marked one, which no promotion would add. An environment that marks it
 * may have any value. The others are still compared with each other, because a promotion between them would change it.
 */
function resultOf(
  cells: readonly string[],
  isOwn: readonly boolean[],
  { namesOnly, isOptional }: FieldRules,
): Result {
  if (cells.includes('broken') || (cells.includes('missing') && !isOptional)) return 'missing';
  if (cells.some((cell, at) => isOwn[at] === true && cell === 'missing')) return 'missing';
  const shared = cells.filter((_, at) => isOwn[at] !== true);
  const held = shared.filter((cell) => cell !== 'missing' && cell !== 'denied');
  if (new Set(held.filter((cell) => cell !== 'present')).size > 1) return 'different';
  if (shared.includes('denied')) return 'unknown';
  if (!namesOnly && held.length > 1 && held.includes('present')) return 'unknown';
  if (isOwn.includes(true) || cells.includes('missing')) return 'own';
  return namesOnly ? 'present' : 'same';
}
