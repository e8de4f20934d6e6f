import { expect, test } from 'vitest';
import { addressGroup, addressGroupOfPeer, addressShare } from '../../../src/lib/index.ts';

test.each([
  ['10.1.2.3', '10.1.2.3'],
  ['::ffff:10.1.2.3', '10.1.2.3'],
  ['2001:db8:1:2:3:4:5:6', '2001:db8:1:2'],
  ['2001:db8:1:2::6', '2001:db8:1:2'],
  ['2001:db8::6', '2001:db8:0:0'],
  ['::1', '0:0:0:0'],
])('%s counts as %s', (address, group) => {
  expect(addressGroup(address)).toBe(group);
});

test('the address of a peer is the part before its port', () => {
  expect(addressGroupOfPeer('10.1.2.3:8200')).toBe('10.1.2.3');
  expect(addressGroupOfPeer('2001:db8:1:2:3:4:5:6:8200')).toBe('2001:db8:1:2');
});

test("an address's share is rounded up, and is never zero", () => {
  expect([4, 3, 1, 0].map((max) => addressShare(max, 75))).toEqual([3, 3, 1, 1]);
});
