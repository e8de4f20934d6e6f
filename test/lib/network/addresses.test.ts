import fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  addressText,
  canonicalHost,
  canonicalNetwork,
  hex,
  isLoopback,
  Networks,
  readAddress,
  readUri,
} from '../../../src/lib/index.ts';

it('every spelling of an address is read as its bytes', () => {
  const byte = fc.oneof(fc.constant(0), fc.constant(0), fc.nat(255));
  fc.assert(
    fc.property(fc.array(byte, { minLength: 16, maxLength: 16 }), (numbers) => {
      const bytes = Uint8Array.from(numbers);
      const full = hex(bytes).replace(/.{4}(?=.)/g, '$&:');
      const dotted = `${full.slice(0, 30)}${numbers.slice(12).join('.')}`;
      for (const text of [addressText(bytes), full.toUpperCase(), dotted])
        expect(readAddress(text)).toEqual(bytes);
    }),
    { seed: 1 },
  );
  expect(
    ['fe80::1%eth0', '010.0.0.1', '127.1', ''].flatMap((text) => readAddress(text) ?? []),
  ).toEqual([]);
});

it.each([
  ['10.1.2.3/8', '10.0.0.0/8'],
  ['10.1.2.3/32', '10.1.2.3'],
  ['::FFFF:10.129.0.0/105', '10.128.0.0/9'],
  ['2001:DB8:0::ff/121', '2001:db8::80/121'],
  ['10.0.0.0/33', undefined],
])('the network %s is %s', (text, canonical) => {
  expect(canonicalNetwork(text)).toBe(canonical);
});

it.each([
  ['10.0.0.0/8', '::ffff:10.1.0.0/112', true],
  ['10.0.0.0/8', '::ffff:10.0.0.0/96', false],
  ['10.0.0.1', '10.0.0.1/32', true],
  ['10.0.0.0/9', '10.0.0.0/8', false],
])('whether %s covers %s', (outer, inner, isCovered) => {
  expect(new Networks([outer]).covers(inner)).toBe(isCovered);
});

it('a host has one spelling', () => {
  const hosts = ['ПРИМЕР.Example.', '*.пример.example', 'FD00:0::1', 'я%41'];
  expect(hosts.map(canonicalHost)).toEqual([
    'xn--e1afmkfd.example',
    '*.xn--e1afmkfd.example',
    'fd00::1',
    'я%41',
  ]);
  expect(['[::1]', '127.0.0.2', '127.example', '::2'].map(isLoopback)).toEqual([
    true,
    true,
    false,
    false,
  ]);
});

it('the parts of a URI are all of it', () => {
  const pieces = fc.array(fc.constantFrom('//', '/', '@', ':', '?', '#', 'A', '80', '[::1]'));
  fc.assert(
    fc.property(pieces, (some) => {
      const text = `x:${some.join('')}`;
      const { scheme, user, host, port, rest } = readUri(text) ?? {};
      const authority = `//${user === undefined ? '' : `${user}@`}${host}${port === undefined ? '' : `:${port}`}`;
      expect(`${scheme}:${host === undefined ? '' : authority}${rest}`).toBe(text);
    }),
    { seed: 1 },
  );
});
