import { type Answer, hasSucceeded, nameOf, type Step } from '../recording/steps.ts';
import { misfits } from '../recording/still-fits.ts';

const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;
/** Fields with random values, times, or what remains of a lifetime. Only their type is compared. */
const VARYING_FIELD =
  /(?:^id|_id|Id|uuid|[aA]ccessor|[tT]oken|_time|AtMs|^ttl|^refusal|^expiration|^last_renewal|^serial_number)$/;
/** Keys, certificates, ciphertexts, times and generated names. */
const VARYING_TEXT = /[\w+/-]{32}|^\d{4}-\d\d-\d\d|^entity_/;
const EPOCH_SECONDS_MIN = 1e9;

/** Returns what a program that got `expected` would notice in `actual`. Error messages and new fields don't count. */
export function differences(step: Step, expected: Answer, actual: Answer): readonly string[] {
  if (expected.status !== actual.status)
    return [`status was ${expected.status}, is ${actual.status}`];
  if (typeof expected.out === 'string' && !hasSucceeded(expected)) return [];
  const [, field = ''] = /--field=(\w+)/.exec(nameOf(step)) ?? [];
  return misfits(stable(expected.out, field), stable(actual.out, field), false, 'output');
}

/** Removes what differs between two runs of the same build. */
function stable(value: unknown, field: string): unknown {
  if (typeof value === 'string')
    return value !== '' && (VARYING_FIELD.test(field) || VARYING_TEXT.test(value))
      ? 'varies'
      : value;
  if (typeof value === 'number')
    return VARYING_FIELD.test(field) || value > EPOCH_SECONDS_MIN ? 1 : value;
  if (Array.isArray(value)) return value.map((item) => stable(item, field));
  if (value === null || typeof value !== 'object') return value;
  const entries = Object.entries(value).map(([key, item]) => [key, stable(item, key)] as const);
  if (!entries.some(([key]) => UUID.test(key))) return Object.fromEntries(entries);
  // Programs iterate over a map of ids, so a further member is a difference, as in a list.
  const nameIn = (item: unknown) => String((item as { readonly name?: string } | null)?.name);
  return entries.map(([, item]) => item).sort((a, b) => nameIn(a).localeCompare(nameIn(b)));
}
