import { expect, it } from 'vitest';
import {
  type Body,
  type Case,
  deliberate,
} from '../../scripts/compare/areas/policy-parameters/deliberate.ts';

it.each<[Case['limits'][number], Body, boolean]>([
  [{ allowed_parameters: { names: ['a', 'b'] } }, { names: 'a,b' }, true],
  [{ allowed_parameters: { names: ['a'] } }, { names: 'a,b' }, false],
  [{ denied_parameters: { names: ['b'] } }, { names: 'a,b' }, false],
  [{ denied_parameters: { note: [] } }, { note: '' }, true],
  [{ denied_parameters: { name: [] } }, { name: 'a', note: '' }, false],
  [{ allowed_parameters: { name: [] } }, { name: 'a', cas: 1 }, true],
  [{ denied_parameters: { name: [] } }, { name: 'a', cas: 1 }, false],
])('under %j, allowing %j unlike Vault is deliberate: %s', (limits, body, expected) => {
  const difference = {
    label: 'write',
    at: '',
    direction: 'we allow',
    ours: true,
    vault: false,
    message: '',
    vaultMessage: '',
    sent: 1,
    about: { body, status: 200 },
    input: { path: 'pki-shared/roles/*', limits: [limits], bodies: [body] },
  } as const;
  expect(deliberate.some((one) => one.matches(difference))).toBe(expected);
});
