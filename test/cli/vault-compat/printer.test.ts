import { expect, test } from 'vitest';
import { keyValues } from '../../../src/cli/vault-compat/printer.ts';

test.each(['ttl', 'rotation_period', 'not_before_duration'])(
  '%s is printed as a duration',
  (name) => {
    expect(keyValues({ [name]: 90 })).toContain('1m30s');
  },
);
