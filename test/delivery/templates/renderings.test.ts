import { describe, expect, test } from 'vitest';
import { ConsulTemplate } from '../../../src/delivery/templates/index.ts';
import { parseExactly } from '../../../src/lib/index.ts';
import { answer, renderings, whole } from './renderings.ts';

describe.each(Object.entries(renderings))('%s', (_, cases) => {
  test.each(cases)('%s', (text, expected) => {
    const template = new ConsulTemplate(whole(text), { env: {}, nowMs: () => 0, isStrict: false });
    const result = template.render(() => parseExactly(answer));
    expect('bytes' in result && result.bytes.toString()).toBe(expected);
  });
});

test.each([
  ['sprig_substr 3 1 "abc"', 'out of range'],
  ['sprig_urlParse "postgres://app:pa/ss@db/shop"', 'not a valid URL'],
  ['base64Decode "ab-_"', 'not valid Base64'],
  ['parseYAML "a\\x01"', 'control character'],
  ['printf "%x" 0.5', 'takes no fractions'],
  ['range parseJSON "[null]" }}{{ . }}{{ end', 'has no value'],
  ['sprig_regexSplit "(" "" 1', 'not valid in Go'],
  ['range $a, $b := 2 }}{{ end', 'takes one variable'],
])('%s fails instead of writing a wrong text', (action, why) => {
  const template = new ConsulTemplate(`{{ ${action} }}`, { env: {} });
  expect(() => template.render(() => undefined)).toThrow(why);
});
