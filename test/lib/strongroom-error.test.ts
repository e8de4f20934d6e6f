import { expect, it } from 'vitest';
import { StrongroomError } from '../../src/lib/index.ts';

const isTraced = (error: Error) => error.stack?.includes('\n    at ') === true;

it('a refusal that only redirects the caller has no stack trace, and other errors still do', () => {
  expect(isTraced(new StrongroomError('raft.no-leader', 'Nobody leads'))).toBe(false);
  expect(isTraced(new StrongroomError('raft.overloaded', 'Too much'))).toBe(false);
  expect(isTraced(new StrongroomError('store.corrupt', 'It is damaged'))).toBe(true);
  expect(isTraced(new Error('any other'))).toBe(true);
});
