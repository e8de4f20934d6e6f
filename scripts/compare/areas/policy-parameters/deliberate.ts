import { durationMs, isLike } from '../../../../src/lib/index.ts';
import type { Deliberate } from '../../search/index.ts';

export type Body = Readonly<Record<string, unknown>>;
type Values = Readonly<Record<string, readonly unknown[]>>;

interface Limits {
  readonly allowed_parameters?: Values;
  readonly denied_parameters?: Values;
  readonly required_parameters?: readonly string[];
}

export interface Case {
  /** Each `*` is replaced by the id of the case. */
  readonly path: string;
  /** Of one policy each. */
  readonly limits: readonly Limits[];
  readonly bodies: readonly Body[];
}

type Difference = Parameters<Deliberate<Case>['matches']>[0];

export const deliberate: readonly Deliberate<Case>[] = [
  {
    request: 'A malformed request that a rule about parameters refuses',
    vault: '403',
    ours: '400',
    why: 'it has no effect either way',
    matches: ({ direction, about }) => direction === 'we allow' && about.status === 400,
  },
  {
    request: 'A rule that lists a number, flag or duration',
    vault: 'compares its type and spelling',
    ours: 'compares its value',
    why: '`"1h"` and `3600` have the same effect',
    matches: (difference) =>
      someListed(difference, (sent, listed) =>
        [sent]
          .flat()
          .some(
            (item) => isSameValue(item, listed) && (item !== listed || typeof item === 'number'),
          ),
      ),
  },
  {
    request: 'A rule that denies a text, and the text in another case',
    vault: 'allowed',
    ours: '403, except in a secret',
    why: 'many engines and clients ignore case',
    matches: (difference) =>
      difference.direction === 'we refuse' &&
      !isSecret(difference) &&
      someListed(
        difference,
        (sent, listed) =>
          sent !== listed &&
          itemsOf(sent).some((item) => isLike(String(listed).toLowerCase(), item.toLowerCase())),
      ),
  },
  {
    request: 'A rule that lists values, and a list that is written as a text',
    vault: 'compares the whole text',
    ours: 'compares the list and each item',
    why: '`web-*` must not allow `web-1,root`',
    matches: (difference) =>
      someField(difference, (name, sent) => {
        const isListAsText = listedFor(difference, name).some((listed) =>
          typeof sent === 'string'
            ? sent.includes(',') || Array.isArray(listed)
            : String(listed).includes(',') && Array.isArray(sent),
        );
        const isSafe = difference.direction === 'we refuse' || allowsItems(difference, name, sent);
        return isListAsText && isSafe;
      }),
  },
  {
    request: 'Rules about parameters, and a field with `0`, `false` or an empty value',
    vault: 'count the field',
    ours: 'count it only if leaving it out has another effect',
    why: 'gRPC cannot tell the two requests apart',
    matches: (difference) =>
      someField(difference, (name, sent) => {
        const isEmpty = /^(?:""|0|"?false"?|\[\]|\{\})$/.test(JSON.stringify(sent));
        if (!isEmpty) return false;
        if (isSecret(difference)) return sent === '' && listedFor(difference, name).length > 0;
        if (difference.direction === 'we allow') return refusesField(difference, name, sent);
        return namesIn(difference).includes(name);
      }),
  },
  {
    request:
      'A rule that names a field by another of its names, such as `period` for `token_period`, or requires it in another case',
    vault: 'does not apply',
    ours: 'applies',
    why: 'every rule ignores the case of names, and both names of a field set the same value',
    matches: (difference) =>
      someField(difference, (name) =>
        [...namesIn(difference), ...Object.keys(difference.about.body)].some(
          (other) => other !== name && plainName(other) === plainName(name),
        ),
      ),
  },
  {
    request: '`cas` in the write of a setting, if `allowed_parameters` lacks it',
    vault: '403',
    ours: 'allowed',
    why: 'it can only prevent the write',
    matches: (difference) =>
      difference.direction === 'we allow' &&
      'cas' in difference.about.body &&
      isUnlisted(difference, 'cas'),
  },
];

const isSecret = ({ input }: Difference) => /^(?:kv-shared|cubbyhole)\//.test(input.path);
const plainName = (name: string) => name.toLowerCase().replace(/^token_/, '');
const itemsOf = (sent: unknown) => String(sent).split(',');

function someField(
  { about }: Difference,
  holds: (name: string, sent: unknown) => boolean,
): boolean {
  return Object.entries(about.body ?? {}).some(([name, sent]) => holds(name, sent));
}

/** Whether something holds for a value that a rule lists, if that rule would decide as we do. */
function someListed(
  difference: Difference,
  holds: (sent: unknown, listed: unknown) => boolean,
): boolean {
  const kinds = [
    difference.direction === 'we allow' ? 'allowed_parameters' : 'denied_parameters',
  ] as const;
  return someField(difference, (name, sent) =>
    listedFor(difference, name, kinds).some((listed) => holds(sent, listed)),
  );
}

const KINDS = ['allowed_parameters', 'denied_parameters'] as const;

function listedFor(
  { input }: Difference,
  name: string,
  kinds: readonly (typeof KINDS)[number][] = KINDS,
): readonly unknown[] {
  return input.limits
    .flatMap((limits) => kinds.flatMap((kind) => Object.entries(limits[kind] ?? {})))
    .flatMap(([field, values]) => (field.toLowerCase() === name.toLowerCase() ? values : []));
}

/** Whether each item of a list is allowed, or the list as a whole, and no item is denied. */
function allowsItems(difference: Difference, name: string, sent: unknown): boolean {
  const allowed = listedFor(difference, name, ['allowed_parameters']);
  const denied = listedFor(difference, name, ['denied_parameters']);
  const isAmong = (patterns: readonly unknown[], text: string) =>
    patterns.some((pattern) => isLike(String(pattern), text));
  const items = itemsOf(sent);
  const isAllowed =
    allowed.map(String).includes(String(sent)) || items.every((item) => isAmong(allowed, item));
  return isAllowed && ![String(sent), ...items].some((text) => isAmong(denied, text));
}

/** Whether a rule refuses this very field, if it counts. */
function refusesField(difference: Difference, name: string, sent: unknown): boolean {
  const denied = keysOf(difference, 'denied_parameters');
  const allowed = listedFor(difference, name, ['allowed_parameters']);
  return (
    denied.includes('*') ||
    denied.includes(name.toLowerCase()) ||
    isUnlisted(difference, name) ||
    (allowed.length > 0 && !allowed.includes(sent))
  );
}

/** Whether there is a list of allowed fields, which lacks this one. */
function isUnlisted(difference: Difference, name: string): boolean {
  const allowed = keysOf(difference, 'allowed_parameters');
  return allowed.length > 0 && !allowed.includes('*') && !allowed.includes(name.toLowerCase());
}

function keysOf({ input }: Difference, kind: (typeof KINDS)[number]): readonly string[] {
  return input.limits
    .flatMap((limits) => Object.keys(limits[kind] ?? {}))
    .map((name) => name.toLowerCase());
}

function namesIn({ input }: Difference): readonly string[] {
  return input.limits.flatMap((limits) => [
    ...KINDS.flatMap((kind) => Object.keys(limits[kind] ?? {})),
    ...(limits.required_parameters ?? []),
  ]);
}

function isSameValue(sent: unknown, listed: unknown): boolean {
  const ms = durationMs(String(sent));
  if (ms !== undefined) return ms === durationMs(String(listed));
  return /^(?:true|false)$/.test(String(sent)) && isLike(String(listed), String(sent));
}
