import { expect, test } from 'vitest';
import { StartOutput } from '../../src/hsm/start-output.ts';

test.each([
  'cannot log in with 271828',
  'line 3: password: "2718x"',
  'pkcs11:token=a?pin-value=2718x',
  'https://operator:2718x@hsm.example',
  `${'x'.repeat(7_984)}271828`,
])("a module's output shows the cause, but no secret (%#)", (line) => {
  const output = new StartOutput(['user:271828']);
  for (const character of `cannot lock\n${line}`) output.add(Buffer.from(character));
  expect(output.text()).toContain('cannot lock');
  expect(output.text()).not.toContain('2718');
});
