import { parseExactlyInSteps, plainNumber, type Steps, utf8Text } from '../../../lib/index.ts';

/** A value as text, with the nearest key above it. */
export type KeyedValue = readonly [key: string, text: string];

/**
 * Returns the texts and numbers in JSON, at any depth. Numbers keep their spelling. Invalid JSON has none, because a
 * request is recorded before its handler checks it.
 * @param countMax the search ends with this many values.
 */
export function* jsonValues(json: unknown, countMax: number): Steps<readonly KeyedValue[]> {
  try {
    const text = json instanceof Uint8Array ? utf8Text(json) : String(json);
    const { values, hasNumber } = valuesIn(JSON.parse(text), countMax);
    return hasNumber ? valuesIn(yield* parseExactlyInSteps(text), countMax).values : values;
  } catch {
    return [];
  }
}

/** Uses a queue instead of recursion, because the depth is not checked yet. */
function valuesIn(root: unknown, countMax: number) {
  const values: KeyedValue[] = [];
  let hasNumber = false;
  const queue: (readonly [string, object])[] = [['', [root]]];
  for (const [above, parent] of queue) {
    for (const name of Array.isArray(parent) ? parent.keys() : Object.keys(parent)) {
      const key = typeof name === 'string' ? name : above;
      const value: unknown = Reflect.get(parent, name);
      if (value === null || value === '' || typeof value === 'boolean') continue;
      hasNumber ||= typeof value === 'number';
      if (typeof value === 'object') queue.push([key, value]);
      else values.push([key, String(plainNumber(value))]);
      if (values.length === countMax) return { values, hasNumber };
    }
  }
  return { values, hasNumber };
}
