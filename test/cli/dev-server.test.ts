import { tmpdir } from 'node:os';
import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { devNode } from '../../src/cli/commands/dev-server.ts';
import type { CliIo } from '../../src/cli/io.ts';

function profileOf(devListenAddress: string, env: Readonly<Record<string, string>> = {}) {
  using node = devNode({ env } as CliIo, { devListenAddress });
  return node.config.profile;
}

test.each(['127.0.0.1:8200', 'localhost:8200', '[::1]:8200'])(
  'a development server at %s lets client tests add audit files, also in their folder "tmp"',
  (address) => {
    const profile = profileOf(address);
    expect(profile).toMatchObject({ name: 'vault-compat', reachableByOthers: false });
    expect(profile?.auditFolders).toEqual(expect.arrayContaining([tmpdir(), resolve('tmp')]));
  },
);

test('a development server that others can reach allows that only if it is requested', () => {
  expect(profileOf('0.0.0.0:8200')).toBeUndefined();
  expect(profileOf('0.0.0.0:8200', { STRONGROOM_DEV_VAULT_COMPAT: '1' })).toMatchObject({
    name: 'vault-compat',
    reachableByOthers: true,
  });
});
