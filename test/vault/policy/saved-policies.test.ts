import { expect, it } from 'vitest';
import { parsePolicy } from '../../../src/vault/policy/index.ts';

const hcl = '# Of the team.\npath "a" {\n  # Reads. \n  capabilities = ["read"]\n}\n';
const json = '{\n  "path": {"a": {"capabilities": ["read"]}}\n}\n';

it.each([
  ['HCL', hcl],
  ['JSON', json],
])('a policy in %s has its rules, with any line endings and byte order mark', (_what, text) => {
  const rules = parsePolicy(text);
  expect(rules).toHaveLength(1);
  for (const end of ['\r\n', '\r']) {
    expect(parsePolicy(text.replaceAll('\n', end))).toEqual(rules);
    expect(parsePolicy(`\ufeff${text.replaceAll('\n', end)}`)).toEqual(rules);
  }
});
