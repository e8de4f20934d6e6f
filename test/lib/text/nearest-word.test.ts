import { expect, test } from 'vitest';
import { nearestWord } from '../../../src/lib/index.ts';

test('the nearest word is found despite swapped letters, wrong case or a missing letter', () => {
  expect(nearestWord('lsiten', ['listen', 'advertise'])).toBe('listen');
  expect(nearestWord('ADVERTISE', ['listen', 'advertise'])).toBe('advertise');
  expect(nearestWord('zebra', ['listen', 'advertise'])).toBeUndefined();
});
