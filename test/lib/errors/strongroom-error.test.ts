import { expect, it } from 'vitest';
import { ANY_CODE, rethrowUnless, StrongroomError } from '../../../src/lib/index.ts';

const isTraced = (error: Error) => error.stack?.includes('\n    at ') === true;

it('a refusal that only redirects the caller has no stack trace, and other errors still do', () => {
  expect(isTraced(new StrongroomError('raft.no-leader', 'Nobody leads'))).toBe(false);
  expect(isTraced(new StrongroomError('raft.overloaded', 'Too much'))).toBe(false);
  expect(isTraced(new StrongroomError('store.corrupt', 'It is damaged'))).toBe(true);
  expect(isTraced(new Error('any other'))).toBe(true);
});

it('a handler catches only the codes that it names, and never a bug', () => {
  const sealed = new StrongroomError('seal.sealed', 'Sealed');
  expect(() => rethrowUnless(sealed, ['seal.sealed'])).not.toThrow();
  expect(() => rethrowUnless(sealed, ANY_CODE)).not.toThrow();
  expect(() => rethrowUnless(sealed, ['store.corrupt'])).toThrow(sealed);
  expect(() => rethrowUnless(new TypeError('bug'), ANY_CODE)).toThrow(TypeError);
});
