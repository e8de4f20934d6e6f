import { expect, test } from 'vitest';
import { EncryptionSampling } from '../../../../src/plugins/engines/transit/keys/encryption-count.ts';

test('an outage defers a limited number of samples for each key, and all are recorded afterwards', () => {
  const sampling = new EncryptionSampling();
  const recorded = (key: string, how: Parameters<EncryptionSampling['mustRecord']>[1]) =>
    Array.from({ length: 200 }).filter(() => sampling.mustRecord(() => key, how)).length;
  expect(recorded('a', { isDue: true, inOutage: true })).toBe(200 - 128);
  expect(recorded('a', { isDue: false, inOutage: true })).toBe(200);
  expect(recorded('b', { isDue: false, inOutage: true })).toBe(0);
  expect(recorded('a', { isDue: false, inOutage: false })).toBe(128);
});
