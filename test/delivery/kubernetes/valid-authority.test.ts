import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { withValidAuthority } from '../../../src/delivery/kubernetes/valid-authority.ts';

const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n').toString('hex');
const frame = (typeAndFlags: string, payload: string) =>
  `${(payload.length / 2).toString(16).padStart(6, '0')}${typeAndFlags}00000001${payload}`;
/** The first request of RFC 7541 C.4.1. */
const REQUEST = '828684418cf1e3c2e5f23a6ba0ab90f4ff';

it.each([
  ['a request', '0104', REQUEST, '828684410161'],
  ['padding and priority', '012c', `024100000010${REQUEST}0000`, '0241000000108286844101610000'],
  ['a table size and a long value', '0104', `3fe11f017f01${'2f'.repeat(128)}84`, '3fe11f01016184'],
  ['other literals', '0104', `4001410141${REQUEST}`, '4001410141828684410161'],
  ['a stored authority', '0104', '828684be', '828684be'],
  ['a value that is cut off', '0104', '82418cf1', '82418cf1'],
  ['an endless number', '0104', 'ff'.repeat(200), 'ff'.repeat(200)],
  ['data', '0000', REQUEST, REQUEST],
])('only the authority is replaced in a frame with %s', async (_, type, sent, received) => {
  const bytes = [...Buffer.from(PREFACE + frame(type, sent), 'hex')].map((byte) => Buffer.of(byte));
  const output = await buffer(withValidAuthority(Readable.from(bytes)));
  expect(output.toString('hex')).toBe(PREFACE + frame(type, received));
});
