import { expect, it } from 'vitest';
import { rootToken, startDevelopmentNode } from '../harness/development-node.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const AT_ONCE = 40;
const policy = 'path "a" { capabilities = ["read"] }';

/** Objects that people create in loops, with their request bodies. */
const made: readonly (readonly [path: string, body: (name: string) => object])[] = [
  ['sys/namespaces/NAME', () => ({})],
  ['sys/mounts/mount-NAME', () => ({ type: 'kv' })],
  ['sys/auth/NAME', () => ({ type: 'userpass' })],
  ['sys/policies/acl/NAME', () => ({ policy })],
  ['sys/quotas/rate-limit/NAME', () => ({ rate: 1_000_000 })],
  ['auth/token/roles/NAME', () => ({ orphan: true })],
  ['identity/group', (name) => ({ name })],
  ['identity/entity', (name) => ({ name })],
  ['identity/oidc/key/NAME', () => ({ algorithm: 'ES256' })],
];

it(`${AT_ONCE} of a kind can be created at the same time`, async () => {
  await using node = await startDevelopmentNode(['dist/cli/main.js'], temporaryFolder());
  const make = async (path: string, body: object) => {
    const answer = await fetch(`http://${node.address}/v1/${path}`, {
      method: 'POST',
      headers: { 'x-vault-token': rootToken },
      body: JSON.stringify(body),
    });
    return answer.ok ? 'made' : await answer.text();
  };
  for (const [path, body] of made) {
    const names = Array.from({ length: AT_ONCE }, (_, at) => `some-${at}`);
    const shown = await Promise.all(
      names.map((name) => make(path.replace('NAME', name), body(name))),
    );
    expect([path, ...new Set(shown)]).toEqual([path, 'made']);
  }
});
