import { expect, test, vi } from 'vitest';
import type { VaultClient } from '../../environments/environment.ts';
import { observeNode } from '../../environments/observe-node.ts';

test.each([
  { sealed: false, up: true, seal: 'unknown' },
  { sealed: true, up: true, seal: 'sealed' },
  { sealed: undefined, up: false, seal: 'unknown' },
])(
  'a node is down only if it does not report its seal either: %o',
  async ({ sealed, ...wanted }) => {
    const call = (operation: string) =>
      operation === 'seal.status' && sealed !== undefined
        ? Promise.resolve({ sealed })
        : Promise.reject(new Error('No response'));
    const observer = { call } as unknown as VaultClient;
    expect(await observeNode(observer, 'voter-1', '127.0.0.1:8200')).toMatchObject(wanted);
  },
);

test('concurrent observations of a node share a request, and later ones do not', async () => {
  const call = vi.fn<() => Promise<object>>().mockResolvedValue({ members: [] });
  const observer = { call } as unknown as VaultClient;
  const observe = () => observeNode(observer, 'voter-1', '127.0.0.1:8200');
  await Promise.all([observe(), observe()]);
  await observe();
  expect(call).toHaveBeenCalledTimes(2);
});
