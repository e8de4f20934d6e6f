import { expect, test } from 'vitest';
import { utf8Bytes, utf8Text } from '../../../src/lib/index.ts';
import { externalRecords } from '../../../src/server/keys/open-root.ts';

const record = (state: object) => utf8Bytes(JSON.stringify(state));

test('a login that was under way when a snapshot was taken is not waited for, and refused PINs stay so', () => {
  const stored = new Map([
    ['seal/pin/a', record({ claim: '2/1/ab', lost: 1, rejected: ['0f'] })],
    ['seal/pin/b', record({ claim: '2/1/ab', rejected: [] })],
    ['seal/slots/a', utf8Bytes('an envelope')],
  ]);
  const records = externalRecords((name) => stored.get(name));
  expect(JSON.parse(utf8Text(records.read('seal/pin/a') ?? new Uint8Array()))).toEqual({
    rejected: ['0f'],
  });
  expect(records.read('seal/pin/b')).toBeUndefined();
  expect(records.read('seal/slots/a')).toEqual(stored.get('seal/slots/a'));
});
