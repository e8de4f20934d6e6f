import { expect, it } from 'vitest';
import { isOutsideAddress } from '../../../src/outbound/egress/index.ts';

it('loopback, link-local and cloud metadata addresses are not outside, however they are written', () => {
  const here = [
    '127.0.0.1',
    '0.0.0.0',
    '169.254.169.254',
    '::1',
    '::1%lo',
    'fd20:ce::254',
    '/run/own.sock',
    '::',
    'fe80::1',
    'fd00:ec2::254',
    '::ffff:127.0.0.1',
    '::ffff:a9fe:a9fe',
  ];
  expect(here.filter(isOutsideAddress)).toEqual([]);
  const others = ['10.0.0.1', '192.0.2.7', '2001:db8::1', 'fd12::1'];
  expect(others.filter((one) => !isOutsideAddress(one))).toEqual([]);
});
