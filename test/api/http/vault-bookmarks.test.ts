import { expect, it } from 'vitest';
import { followBookmark } from '../../../src/api/http/console/vault-bookmarks.ts';
import type { HttpCall } from '../../../src/api/http/http-call.ts';

it.each([
  ['secrets', ''],
  ['secrets/secret/list', 'folder/secret/'],
  ['secrets/secret/kv/list/team/a%20b/', 'folder/secret/team/a%20b/'],
  ['secrets/secret/kv/team%2F/directory', 'folder/secret/team/'],
  ['secrets/secret/show/team/db?namespace=bank', 'secret/secret/team/db?namespace=bank'],
  ['secrets/my%2Fkv/kv/team%2Fdb/details?version=2', 'secret/my/kv/team/db?version=2'],
  ['policy/acl/team/edit', 'policy/team'],
  ['policies/acl?namespace=bank', 'people?show=policies&namespace=bank'],
  ['access/control-groups', 'approvals'],
  ['auth?wrapped_token=canary', ''],
  ['secrets/..%2F..%2F..%2F%2Fexample.test/list', ''],
])("Vault's bookmark /ui/vault/%s leads to /ui/%s", async (bookmark, page) => {
  const call = { parts: { request: { target: `/ui/vault/${bookmark}` } } } as HttpCall;
  expect((await followBookmark(call)).headers).toEqual({ location: `/ui/${page}` });
});
