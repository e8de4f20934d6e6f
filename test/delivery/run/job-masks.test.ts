import { expect, it } from 'vitest';
import { masksForGitHub } from '../../../src/delivery/run/job-masks.ts';

it('GitHub masks each line of a value, except lines that are common in every log', () => {
  const settings = '{\n  "debug": true,\n  "key": "100%sure"\n}\n';
  expect(masksForGitHub([settings, 'true', '3', 'none', ' hunter2 '])).toBe(
    '::add-mask::"debug": true,\n::add-mask::"key": "100%25sure"\n::add-mask::hunter2\n',
  );
});
