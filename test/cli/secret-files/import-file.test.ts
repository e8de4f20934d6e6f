import { expect, it } from 'vitest';
import { utf8Bytes } from '../../../src/lib/index.ts';
import { run } from '../fake-io.ts';

const answers = {
  'namespace.findMount': { path: 'secret', type: 'kv' },
  'kv.get': { data: utf8Bytes('{"A":"1"}'), version: { version: 3 } },
  'kv.put': { version: { version: 4 } },
};

it.each([
  { stdin: 'A=2', typed: 'no', flags: [], isWritten: false },
  { stdin: 'A=2', typed: '', flags: [], isWritten: false },
  { stdin: 'B=2', typed: 'no', flags: ['--replace'], isWritten: false },
  { stdin: 'A=2', typed: 'yes', flags: [], isWritten: true },
  { stdin: 'A=2', typed: 'no', flags: ['--yes'], isWritten: true },
  { stdin: 'B=2', typed: 'no', flags: [], isWritten: true },
])('at a terminal, an import asks before it loses a value: %o', async (one) => {
  const { flags, isWritten, ...world } = one;
  const { calls, status } = await run(['kv', 'import', 'secret/app', '-', ...flags], answers, {
    ...world,
    isTerminal: true,
  });
  const versions = calls.filter(([name]) => name === 'kv.put').map(([, { cas }]) => cas);
  expect({ versions, isOk: status === 0 }).toEqual({
    versions: isWritten ? [3] : [],
    isOk: isWritten,
  });
});
