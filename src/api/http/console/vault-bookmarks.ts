import type { HttpCall } from '../http-call.ts';
import type { HttpResponse } from '../message.ts';

/** The addresses of Vault's UI below `/ui/vault/`, and our pages for them. The first match counts. */
const PAGES: readonly (readonly [address: RegExp, page: string])[] = [
  [/^secrets\/([^/]+)\/(?:kv\/)?list(?:\/(.*?))?\/?$/, 'folder/$1/$2/'],
  [/^secrets\/([^/]+)\/kv\/(.+?)\/directory$/, 'folder/$1/$2/'],
  [/^secrets\/([^/]+)\/(?:kv\/)?create(?:\/.*)?$/, 'new/$1/'],
  [/^secrets\/[^/]+\/pki(?:\/.*)?$/, 'certificates'],
  [/^secrets\/[^/]+\/kmip(?:\/.*)?$/, 'kmip'],
  // Not the editor, because opening it reads the values.
  [/^secrets\/([^/]+)\/(?:show|edit|versions|metadata)\/(.+)$/, 'secret/$1/$2'],
  [/^secrets\/([^/]+)\/kv\/([^/]+).*$/, 'secret/$1/$2'],
  [/^secrets\/([^/]+)\/?$/, 'folder/$1/'],
  [/^policy\/acl\/([^/]+).*$/, 'policy/$1'],
  [/^policies\/acl\/create$/, 'policy'],
  [/^policies.*$/, 'people?show=policies'],
  [/^access\/identity\/entities\/([0-9a-f-]{36}).*$/, 'person/$1'],
  [/^access\/identity\/groups.*$/, 'people?show=teams'],
  [/^access\/identity.*$/, 'people'],
  [/^access\/control-groups(\/[^/]+)?$/, 'approvals$1'],
  [/^(?:access|settings\/auth).*$/, 'logins'],
  [/^mfa-setup$/, 'second-factor'],
  [/^tools\/wrap$/, 'share'],
  [/^tools\/unwrap$/, 'open'],
  [/^sync.*$/, 'copies'],
  [/^storage.*$/, 'nodes'],
  [/^(?:unseal|settings\/seal)$/, 'seal'],
];

/** Redirects a bookmark of Vault's UI to the page for the same thing, or else to the first page. */
export async function followBookmark({ parts }: HttpCall): Promise<HttpResponse> {
  const origin = 'https://console.invalid';
  const source = new URL(parts.request.target, origin);
  const address = source.pathname.slice('/ui/vault/'.length).replace(/^secrets-engines/, 'secrets');
  const match = PAGES.find(([pattern]) => pattern.test(address));
  const page = match === undefined ? '' : address.replace(...match);
  // Vault encodes the slashes in a name. Two in a row could make the location name another host.
  const target = new URL(`/ui/${page}`.replace(/(?:%2F|\/)+/gi, '/'), origin);
  // Other parameters are dropped, because one may be a token.
  for (const name of ['namespace', 'version']) {
    const value = source.searchParams.get(name);
    if (value !== null) target.searchParams.set(name, value);
  }
  const location = target.pathname.startsWith('/ui/') ? target.pathname + target.search : '/ui/';
  return { status: 307, headers: { location } };
}
