import { expect, it } from 'vitest';
import type { Authenticator } from '../../../src/vault/tokens/authenticator.ts';
import { doubtAbout } from '../../../src/vault/tokens/doubt-about.ts';

it.each([
  [1, 'may-be-new'],
  [-1_000, 'may-be-new'],
  [-10_000, undefined],
])(
  'a batch token without its parent, dated %i ms after the state, gets the doubt %s',
  (afterMs, doubt) => {
    const holder = { record: { type: 'batch', createdAtMs: 40_000 + afterMs } };
    const authenticator = { explain: () => ({ fault: 'ended-with-parent', holder }) };
    const state = { nowMs: 100_000, ageMs: 60_000 };
    expect(doubtAbout(authenticator as unknown as Authenticator, 'token', state)).toBe(doubt);
  },
);
