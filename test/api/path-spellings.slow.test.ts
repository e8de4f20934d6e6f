import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { utf8Bytes, utf8Text } from '../../src/lib/index.ts';
import { decodeMessage, encodeMessage, methods } from '../../src/lib/wire/index.ts';
import {
  approle,
  emergency,
  jwt,
  kubernetes,
  ldap,
  userpass,
} from '../../src/plugins/auth/index.ts';
import { kv1Engine } from '../../src/plugins/engines/index.ts';
import type { FakeVault } from './fake-vault.ts';
import { ApiFixture, failureOf } from './fixture.ts';
import { type HttpVault, startHttpVault } from './http/http-vault.ts';

/**
 * Secrets whose names are easily confused. Each value is its own name, so that an answer shows which secret
 * it comes from. Everything below "open/" may be read, except for the denied paths.
 */
const SECRETS = [
  'open/closed',
  'open/Closed',
  'open/closed.',
  'open/ closed',
  'open/closed+',
  'open/closed*',
  'open/clos*',
  'open/cl+sed',
  'open/+/closed',
  'open/+',
  'open/*',
  'open/.../closed',
  'open/..closed',
  'open/closed/inner',
  'open/caf\u00e9',
  'open/cafe\u0301',
  'open/\uff43losed',
  'open/\u2024\u2024/closed',
  'open\u2215closed',
  'open/closed\u200b',
  'open/\u0441losed',
  'open/closed;v=1',
  'open/closed\\',
  'open/a\\..\\closed',
  'open%2Fclosed',
  'open/closed%2Finner',
  'open/https%3A%2F%2Fexample.com%2F',
  'OPEN/closed',
  'closed',
  'Open/closed',
  'open',
];

const POLICY = `
  path "secret/metadata/open/*" { capabilities = ["list"] }
  path "secret/metadata/open/closed/*" { capabilities = ["deny"] }
  path "secret/data/open/*" { capabilities = ["read", "update", "delete"] }
  path "secret/data/open/closed" { capabilities = ["deny"] }
  path "secret/data/open/caf\u00e9" { capabilities = ["deny"] }
  path "secret/data/open/+/closed" { capabilities = ["deny"] }
  path "plain/open/*" { capabilities = ["read"] }
  path "plain/open/closed" { capabilities = ["deny"] }
  path "plain/open/caf\u00e9" { capabilities = ["deny"] }
  path "plain/open/+/closed" { capabilities = ["deny"] }`;

/** Whether the rules above allow a name, implemented again without the code under test. */
function isAllowed(name: string): boolean {
  if (name === 'open/closed' || name === 'open/caf\u00e9') return false;
  const [first, , third, ...more] = name.split('/');
  if (first === 'open' && third === 'closed' && more.length === 0) return false;
  return name.startsWith('open/');
}

/** The name for a path of a URL. Undefined: there is none, and the request is refused. */
function nameOf(encoded: string): string | undefined {
  let name: string;
  try {
    name = decodeURIComponent(encoded);
  } catch {
    return undefined;
  }
  // A read of a folder means the secret with that name.
  const parts = name.replace(/(?<=[^/])\/$/, '').split('/');
  const isOdd = parts.some((part) => part === '' || part === '.' || part === '..');
  const twice = name.replace(/%(?:2e|2f|5c|0.|1.)/gi, decodeURIComponent);
  const isHidden =
    twice !== name && (/\p{Cc}/u.test(twice) || /(?:^|[/\\])\.\.?(?:[/\\]|$)/.test(twice));
  return isOdd || isHidden || /\p{Cc}/u.test(name) ? undefined : parts.join('/');
}

const hexOf = (text: string, isUpper = true) =>
  [...Buffer.from(text)]
    .map((byte) => `%${byte.toString(16).padStart(2, '0')}`)
    .map((one) => (isUpper ? one.toUpperCase() : one))
    .join('');

/** Ways in which people, programs and proxies write a name in a URL, and those that an attacker might try. */
function spellings(name: string): readonly string[] {
  const plain = name.split('/').map(encodeURIComponent).join('/');
  return [
    plain,
    encodeURIComponent(name),
    hexOf(name),
    hexOf(name, false),
    `${plain}%00`,
    `${plain}%00.json`,
    `${plain}%0a`,
    `${plain}%20`,
    `${plain}+`,
    `${plain}.`,
    `${plain}/`,
    `${plain}//`,
    `${plain}%2F`,
    `${plain}/.`,
    `${plain}/..`,
    `${plain}/%2e`,
    `${plain}/x/..`,
    `${plain}/x/%2e%2E`,
    `/${plain}`,
    `./${plain}`,
    `%2e/${plain}`,
    `x/../${plain}`,
    `x/%2e%2e/${plain}`,
    `x%2F..%2F${plain}`,
    `x/%252e%252e/${plain}`,
    `open/x/..%2fclosed`,
    plain.replace('/', '//'),
    plain.replace('/', '%2F'),
    plain.replace('/', '%2f%2F'),
    plain.replace('/', '%252F'),
    plain.replace('/', '%c0%af'),
    plain.replace('/', '%5C'),
    plain.replace('/', '\\'),
    plain.replace('/', '/./'),
    plain.replace('/', '/%2E/'),
    plain.replace('/', ';/'),
    plain.replace('/', '/;/'),
    plain.replace('/', '/+/'),
    plain.replace('/', '/*/'),
    plain.toUpperCase(),
    plain.replace(/(?<=\/)./, (letter) => letter.toUpperCase()),
    encodeURI(name.normalize('NFD')),
    encodeURI(name.normalize('NFC')),
    encodeURI(name.normalize('NFKC')),
    `${plain}%EF%BB%BF`,
    `${plain}%ff`,
    `${plain}%`,
    `${plain}%u002e`,
  ];
}

/** Objects with names, and the body that creates them. */
const THINGS: readonly (readonly [path: string, body: object])[] = [
  ['auth/approle/role/guarded', { token_policies: 'default' }],
  ['auth/userpass/users/guarded', { password: 'right' }],
  ['auth/jwt/role/guarded', { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'vault' }],
  [
    'auth/kubernetes/role/guarded',
    {
      bound_service_account_names: 'app',
      bound_service_account_namespaces: 'shop',
      audience: 'vault',
    },
  ],
  ['auth/ldap/groups/guarded', { policies: 'default' }],
  ['auth/ldap/users/guarded', { policies: 'default' }],
  ['auth/emergency/role/guarded', { policies: 'default' }],
  ['auth/token/roles/guarded', { allowed_policies: 'default' }],
  ['identity/entity/name/guarded', {}],
  ['identity/group/name/guarded', {}],
  ['sys/policies/acl/guarded', { policy: 'path "a" { capabilities = ["read"] }' }],
  ['sys/policy/guarded', { policy: 'path "a" { capabilities = ["read"] }' }],
  ['sys/policies/password/guarded', { policy: 'length = 20 rule "charset" { charset = "ab" }' }],
  ['sys/quotas/rate-limit/guarded', { rate: 1e6 }],
  ['sys/quotas/lease-count/guarded', { max_leases: 1e6, path: 'secret' }],
  ['sys/namespaces/guarded', {}],
];

const misspelled = (name: string) => [
  name,
  name.toUpperCase(),
  'Guarded',
  'gu\u0061rded'.normalize('NFD'),
  '\uff47uarded',
  `${name}/`,
  `${name}%2F`,
  `${name}%20`,
  `%20${name}`,
  `${name}%09`,
  `${name}%0A`,
  `${name}%00`,
  `${name}%C2%A0`,
  `${name}%E2%80%8B`,
  `${name}%EF%BB%BF`,
  `${name}.`,
  `./${name}`,
  `/${name}`,
  `x/../${name}`,
  `%67uarded`,
  `%47uarded`,
  `%2567uarded`,
];

let http: HttpVault;
let grpc: ApiFixture;
let token: string;
let tokenOfAll: string;

beforeAll(async () => {
  const methods = [approle(), userpass(), jwt('jwt'), kubernetes(), ldap(), emergency()];
  http = await startHttpVault([kv1Engine(), ...methods]);
  for (const { type } of methods)
    await http.vault.call('namespace.enableAuth', { path: type, type });
  grpc = await ApiFixture.start({}, { vault: http.vault.vault as unknown as FakeVault });
  await http.vault.call('namespace.mount', { path: 'plain', type: 'kv1' });
  for (const path of SECRETS) {
    const data = utf8Bytes(JSON.stringify({ name: path }));
    await http.vault.call('kv.put', { mount: 'secret', path, data });
    await http.vault.call('kv1.put', { mount: 'plain', path, data });
  }
  token = await http.vault.tokenWith(POLICY);
  const denied = THINGS.map(([path]) => `path "${path}" { capabilities = ["deny"] }`);
  const all = 'capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"]';
  tokenOfAll = await http.vault.tokenWith(`path "*" { ${all} }\n${denied.join('\n')}`);
});
afterAll(async () => {
  await grpc[Symbol.asyncDispose]();
  await http[Symbol.asyncDispose]();
});

const by = () => ({ 'x-vault-token': token });
const ofAll = () => ({ 'x-vault-token': tokenOfAll });

/** @returns the value that was read, or undefined. */
async function read(target: string): Promise<string | undefined> {
  const { status, json } = await http.ask(`GET /v1/${target}`, undefined, by());
  if (status === 200) return (json.data.data ?? json.data).name;
  expect([307, 400, 403, 404, 405]).toContain(status);
  return undefined;
}

/** How often each secret was written, read with the root token. */
async function versions(): Promise<Readonly<Record<string, number>>> {
  const found = SECRETS.map(async (path) => {
    const { version } = await http.vault.call('kv.get', { mount: 'secret', path });
    return [path, (version as { readonly version: number }).version] as const;
  });
  return Object.fromEntries(await Promise.all(found));
}

const REFUSALS = ['request.invalid', 'auth.permission-denied', 'kv.not-found', 'mount.not-found'];

/** Reads a secret over gRPC, where names aren't decoded. */
async function readByName(mount: string, path: string): Promise<string | undefined> {
  const { path: method, request, response } = methods['kv.get'];
  const bytes = encodeMessage(request, { mount, path });
  const call = grpc.call(method, bytes, { authorization: `Bearer ${token}` });
  try {
    const { data } = decodeMessage(response, await call.answer);
    return JSON.parse(utf8Text(data as Uint8Array)).name;
  } catch {
    const { detail } = await failureOf(call.answer);
    if (!REFUSALS.includes(detail?.code ?? '')) throw new Error(`Refused by ${detail?.code}`);
    return undefined;
  }
}

describe.each(['secret/data', 'plain'])('a secret of %s', (place) => {
  it.each(SECRETS)(
    '%j is read over HTTP only by its exact name, if that is allowed',
    async (name) => {
      const seen: unknown[] = [];
      const wanted: unknown[] = [];
      for (const spelled of spellings(name)) {
        const meant = nameOf(spelled);
        const isThere = meant !== undefined && SECRETS.includes(meant) && isAllowed(meant);
        wanted.push([spelled, isThere ? meant : undefined]);
        seen.push([spelled, await read(`${place}/${spelled}`)]);
      }
      expect(seen).toEqual(wanted);
    },
  );
});

it("a secret is written only by its exact name, never by a folder's name", async () => {
  const body = (name: string) => ({ data: { name } });
  const wanted: Record<string, number> = { ...(await versions()) };
  for (const spelled of SECRETS.flatMap(spellings)) {
    const meant = nameOf(spelled);
    const isFolder = /(?:\/|%2f)$/i.test(spelled);
    const isThere = meant !== undefined && SECRETS.includes(meant) && isAllowed(meant);
    if (isThere && !isFolder) wanted[meant] = (wanted[meant] ?? 0) + 1;
    const line = `POST /v1/secret/data/${spelled}`;
    const { status } = await http.ask(line, body(meant ?? ''), by());
    expect([spelled, status === 200]).toEqual([spelled, isThere && !isFolder]);
  }
  expect(await versions()).toEqual(wanted);
});

it('a secret is not deleted by the name of a folder', async () => {
  for (const line of ['secret/data/open/closed/inner/', 'secret/data/open/closed/inner%2F'])
    expect((await http.ask(`DELETE /v1/${line}`, undefined, by())).status).toBe(400);
  for (const line of ['secret/metadata/open/', 'plain/open/', 'cubbyhole/open/'])
    expect((await http.ask(`DELETE /v1/${line}`)).status).toBe(400);
  expect(await read('secret/data/open/closed/inner')).toBe('open/closed/inner');
  await http.vault.call('kv.get', { mount: 'secret', path: 'open' });
});

it('a folder is listed only by its exact name, if that is allowed', async () => {
  for (const spelled of ['open/closed', 'open', 'open/..closed', 'open/+'].flatMap(spellings)) {
    const meant = nameOf(spelled);
    const { status } = await http.ask(`LIST /v1/secret/metadata/${spelled}`, undefined, by());
    const within = SECRETS.filter((one) => meant !== undefined && one.startsWith(`${meant}/`));
    const mayList = meant?.startsWith('open') === true && !`${meant}/`.startsWith('open/closed/');
    const isThere = mayList && `${meant}/`.startsWith('open/') && within.length > 0;
    expect([spelled, status === 200]).toEqual([spelled, isThere]);
  }
});

describe('over gRPC', () => {
  const odd = (name: string) => [
    name,
    `/${name}`,
    `${name}/`,
    `${name}//`,
    `./${name}`,
    `x/../${name}`,
    `${name}/.`,
    `${name}\0`,
    `${name}\n`,
    name.replace('/', '//'),
    name.replace('/', '/./'),
    name.replace('/', '%2F'),
    name.replace('/', '\\'),
    encodeURIComponent(name),
    name.toUpperCase(),
    name.normalize('NFD'),
    name.normalize('NFKC'),
  ];

  it('a secret is read only by its exact name, if that is allowed', async () => {
    for (const name of SECRETS)
      for (const path of odd(name)) {
        const isThere = SECRETS.includes(path) && isAllowed(path);
        expect([path, await readByName('secret', path)]).toEqual([
          path,
          isThere ? path : undefined,
        ]);
      }
  });

  it('a mount has one name, and a denial holds wherever the path is split', async () => {
    for (const mount of odd('secret').slice(1))
      expect([mount, await readByName(mount, 'open/..closed')]).toEqual([
        mount,
        mount === 'secret' ? 'open/..closed' : undefined,
      ]);
    await http.vault.call('namespace.mount', { path: 'deep/secret', type: 'kv' });
    for (const [mount, path] of [
      ['secret/data', 'open/closed'],
      ['secret/open', 'closed'],
      ['', 'secret/open/closed'],
      ['deep', 'secret/open/closed'],
      ['deep/secret', '../../secret/open/closed'],
    ] as const)
      expect([mount, await readByName(mount, path)]).toEqual([mount, undefined]);
  });
});

it.each(THINGS)('a denial at %s holds for every spelling of the name', async (path, body) => {
  expect((await http.ask(`POST /v1/${path}`, body)).status).toBeLessThan(300);
  const found = await http.ask(`GET /v1/${path}`);
  expect(found.status).toBe(200);
  const place = path.replace(/guarded$/, '');
  const other = await http.ask(`GET /v1/${place}other`, undefined, ofAll());
  expect(other.status).toBe(404);
  for (const name of misspelled('guarded')) {
    const read = await http.ask(`GET /v1/${place}${name}`, undefined, ofAll());
    expect([name, read.status]).not.toEqual([name, 200]);
    await http.ask(`DELETE /v1/${place}${name}`, undefined, ofAll());
    expect([name, (await http.ask(`GET /v1/${path}`)).status]).toEqual([name, 200]);
  }
});
