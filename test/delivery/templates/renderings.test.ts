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
