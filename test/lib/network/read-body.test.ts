import { once } from 'node:events';
import { PassThrough, Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { readBody } from '../../../src/lib/index.ts';

const streamOf = (...parts: string[]) => Readable.from(parts.map((part) => Buffer.from(part)));

it('a body of exactly the limit is read', async () => {
  expect(await readBody(streamOf('ab', 'c'), 3)).toEqual(Buffer.from('abc'));
});

it('a longer body is refused before its end, and destroyed', async () => {
  const body = new PassThrough();
  body.write('abcd');
  expect(await readBody(body, 3)).toBeUndefined();
  expect(body.destroyed).toBe(true);
});

it('the rest of a longer request is received, so that its sender gets the response', async () => {
  const body = new PassThrough();
  body.write('abcd');
  expect(await readBody(body, 3, { drainsRest: true })).toBeUndefined();
  await once(body.end('e'), 'end');
});

it('a body that closes before its end is a failure, and never a shorter body', async () => {
  const body = new PassThrough();
  body.write('ab');
  const read = readBody(body, 3);
  body.destroy();
  await expect(read).rejects.toThrow('Premature close');
  await expect(readBody(body, 3)).rejects.toThrow('Premature close');
});
