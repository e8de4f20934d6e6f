import { invalidRequest, type Payload } from '../../lib/index.ts';
import type { GuardedAction } from '../plugin/operations/guarded-action.ts';
import type { MessageSpec } from '../plugin/operations/operation.ts';

const FACTS_CHARS_MAX = 128 * 1024;
/** A ceremony's transcript grows while it waits, and decides nothing under dual control. */
const UNBOUND = 'ceremony';

/** Adds every field that a request has set to an action's facts, so that no declaration can forget one. */
export function withRequest(
  action: GuardedAction,
  spec: MessageSpec,
  request: Payload,
): GuardedAction {
  const set = Object.entries(spec).filter(
    ([name, { optional }]) => name !== UNBOUND && (optional === true || Boolean(request[name])),
  );
  const valuesOf = (isSecret: boolean) =>
    Object.fromEntries(
      set
        .filter(([, { sensitive }]) => (sensitive === true) === isSecret)
        .map(([name]) => [name, request[name]]),
    );
  return {
    ...action,
    facts: { ...valuesOf(false), ...action.facts },
    secretFacts: { ...valuesOf(true), ...action.secretFacts },
  };
}

/** One line of text for each fact, and for each item of a list. Equal values give equal text. */
export function factsAsText(facts: Payload): Record<string, string> {
  const lines = Object.entries(facts)
    .flatMap(([name, value]): (readonly [string, string])[] =>
      Array.isArray(value)
        ? value.map((item, at) => [`${name} ${at + 1}`, textOf(item)])
        : value === undefined
          ? []
          : [[name, textOf(value)]],
    )
    .filter(([name, text]) => text !== '{}' || typeof facts[name] !== 'object');
  if (lines.flat().join().length <= FACTS_CHARS_MAX) return Object.fromEntries(lines);
  throw invalidRequest('Cannot ask for consent: the request is too long for custodians to read');
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value, sorted);
}

/** Some clients send the entries of a map in another order each time. */
function sorted(_name: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}
