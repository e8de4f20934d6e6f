import { expect, it } from 'vitest';
import { readSettings } from '../../../src/cli/migration/export/to-vault/settings-form.ts';

it.each([
  [[], false],
  [['10.0.0.0/8'], true],
])(
  'a role bound to %j needs bind_login_to_token_cidrs at the target: %s',
  async (cidrs, isNeeded) => {
    const role = { bind_login_to_token_cidrs: true, token_bound_cidrs: cidrs };
    const read = async (path: string) =>
      JSON.parse(JSON.stringify(path.endsWith('/role-id') ? { role_id: 'a' } : role));
    const mount = { at: 'auth/approle', type: 'approle', isVersioned: false };
    const found = await readSettings(
      { read },
      mount,
      { list: 'role', item: 'role/{name}' },
      'shop',
    );
    expect(Object.hasOwn(found?.settings ?? {}, 'bind_login_to_token_cidrs')).toBe(isNeeded);
  },
);
