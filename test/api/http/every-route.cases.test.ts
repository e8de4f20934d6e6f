import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { plugins } from '../../../src/server/plugins.ts';
import { cases } from '../../harness/all-cases.ts';
import { type HttpVault, startHttpVault } from './http-vault.ts';

interface Field {
  readonly type?: string;
  readonly 'x-vault-displayAttrs'?: { readonly sensitive: boolean };
}
interface Route {
  readonly method: string;
  readonly path: string;
  readonly fields: readonly (readonly [string, Field])[];
}

// biome-ignore format: a row of values
const ODD: readonly unknown[] = [
  null, true, -1, 1.5, 2 ** 53, '', '\0', '\ud800', '../x', 'x'.repeat(70_000), '9'.repeat(400),
  [], [null], [[]], {}, { a: [1] }, { constructor: 1 },
];
/** Vault works like this, and its clients expect it. */
const FAULT_BY_CUSTOM = 'POST /auth/kubernetes/config token_reviewer_jwt';
/** These connect to a directory or an issuer, which doesn't exist here. */
const ASKS_OTHERS =
  /^\/auth\/(?:(aws|azure|gcp|ldap|jwt|oidc|kubernetes)\/(login|oidc)|github\/config)/;
/** With these, later requests would ask the machine's cloud for its identity, which tests must not do. */
const USES_MACHINE = /^use_(?:managed|instance|node)_identity$/;
/** These return values of the request: a chosen token, or the paths of a query. */
const GIVEN_BACK = /^\/auth\/token\/create|\/custom-secret-id$|^\/sys\/capabilities|\/authorize$/;
/** This shows people the paths that they opened themselves. The audit log must not contain those, either. */
const SHOWS_OWN = /^\/sys\/bookmarks$/;

/** By default, these generate an RSA key, which takes half a second each time. */
const MAKES_KEY = /^\/ssh\/(?:config\/ca|issuers\/import)/;

/** At these paths, any field is part of the secret itself. */
const KEEPS_ALL = /^\/(?:cubbyhole|kv1|secret)\//;
/** After these, no request would work. */
const ENDS_ALL = /^\/sys\/(?:seal|step-down)$/;

let http: HttpVault;
let routes: Route[];

beforeAll(async () => {
  const others = plugins().filter(({ type }) => type !== 'kv');
  http = await startHttpVault(others);
  // Each declared engine and auth method is tested automatically.
  for (const { kind, type } of others) {
    const base = kind === 'auth' ? 'sys/auth' : 'sys/mounts';
    await http.ask(`POST /v1/${base}/${type}`, { type });
  }
  const { json } = await http.ask('GET /v1/sys/internal/specs/openapi');
  routes = Object.entries<Record<string, ReturnType<typeof JSON.parse>>>(json.paths)
    .filter(([path]) => !ASKS_OTHERS.test(path))
    .flatMap(([path, methods]) =>
      Object.entries(methods).map(([method, one]) => ({
        method: method.toUpperCase(),
        path,
        fields: fieldsOf(one),
      })),
    );
});
afterAll(() => http[Symbol.asyncDispose]());

function fieldsOf({ requestBody, parameters }: ReturnType<typeof JSON.parse>): Route['fields'] {
  const [body] = Object.values<ReturnType<typeof JSON.parse>>(requestBody?.content ?? {});
  if (body !== undefined) return Object.entries<Field>(body.schema.properties);
  return parameters
    .filter((one: { in: string }) => one.in === 'query')
    .map((one: { name: string; schema: Field }) => [one.name, one.schema]);
}

function line({ method, path }: Route): string {
  return `${method} /v1${path.replace(/\{\w+\}/g, 'a')}`;
}

it('the route test covers every engine and auth method of a node', () => {
  // The paths of an external plug-in are its own.
  const mountable = plugins().filter(
    ({ kind, hostsExternal }) => kind !== 'system' && !hostsExternal,
  );
  const bare = mountable.flatMap(({ type, operations }) => (operations.length > 0 ? [type] : []));
  const tried = (type: string) =>
    routes.some(({ path }) =>
      new RegExp(`^/(?:auth/)?${type === 'kv' ? 'secret' : type}/`).test(path),
    );
  expect(bare.filter((type) => !tried(type))).toEqual([]);
});

describe('any value in any field of any route', () => {
  it('is accepted or refused without an internal error', async () => {
    const faults: string[] = [];
    const apart = cases(ODD.length, 4);
    let turn = 0;
    // Deletions come last, because other routes need the settings that earlier writes have created.
    const isDeletion = ({ method }: Route) => Number(method === 'DELETE');
    for (const route of routes.toSorted((a, b) => isDeletion(a) - isDeletion(b))) {
      for (const [name] of route.fields.filter(([one]) => !USES_MACHINE.test(one))) {
        const at = `${route.method} ${route.path} ${name}`;
        // Each field gets some of the values, and the next field others.
        for (const value of ODD.filter((_, place) => place % apart === turn % apart)) {
          const { status, text } = await http.ask(line(route), {
            ...(MAKES_KEY.test(route.path) ? { key_type: 'ed25519' } : {}),
            [name]: value,
          });
          if (status >= 500 && at !== FAULT_BY_CUSTOM) faults.push(`${at}: ${text}`);
          // An active quota would refuse all later requests.
          if (route.path.startsWith('/sys/quotas/') && status < 300)
            await http.ask(line({ ...route, method: 'DELETE' }));
        }
        turn++;
      }
    }
    expect(turn).toBeGreaterThan(500);
    expect(faults).toEqual([]);
  });
});

describe('an unknown field', () => {
  it('is named in the answer whenever it was ignored', async () => {
    const silent: string[] = [];
    let done = 0;
    const writing = routes.filter(({ method }) => ['POST', 'PATCH'].includes(method));
    const apart = cases(4, 1);
    for (const route of writing.filter((_, nth) => nth % apart === 0)) {
      if (ENDS_ALL.test(route.path) || KEEPS_ALL.test(route.path)) continue;
      // Some routes revoke the caller's token.
      const { json } = await http.ask('POST /v1/auth/token/create', {});
      const headers = { 'x-vault-token': json.auth.client_token };
      const answer = await http.ask(line(route), { mistyped: '1' }, headers);
      if (answer.status >= 300) continue;
      done++;
      // As in Vault, answers without an envelope can't contain warnings.
      if (answer.text !== '' && !('request_id' in answer.json)) continue;
      const told = `${answer.text}${answer.headers['x-strongroom-warning']}`;
      if (!told.includes('mistyped')) silent.push(line(route));
    }
    expect(done).toBeGreaterThan(20);
    expect(silent).toEqual([]);
  });
});

describe('a secret setting', () => {
  it('is not returned by any route, and does not appear in the audit log', async () => {
    const secret = (place: number) => `canary-${place}-${'k'.repeat(20)}`;
    const before = http.vault.audit.length;
    const shown: string[] = [];
    const shows = ({ path }: (typeof routes)[number], text: string) =>
      text.includes('canary') && !SHOWS_OWN.test(path);
    let written = 0;
    const settings = routes.filter(({ path }) => !KEEPS_ALL.test(path) && !GIVEN_BACK.test(path));
    for (const route of settings.filter(({ method }) => method === 'POST')) {
      const secrets = route.fields.filter(([, field]) => field['x-vault-displayAttrs']?.sensitive);
      for (const [name, { type }] of secrets) {
        const value = secret(written++);
        const answer = await http.ask(line(route), {
          [name]: type === 'array' ? [value] : value,
        });
        if (shows(route, answer.text)) shown.push(`${line(route)} ${name}: ${answer.text}`);
      }
    }
    expect(written).toBeGreaterThan(10);
    for (const route of settings.filter(({ method }) => method === 'GET')) {
      const { text } = await http.ask(line(route));
      if (shows(route, text)) shown.push(`${line(route)}: ${text}`);
    }
    expect(shown).toEqual([]);
    expect(JSON.stringify(http.vault.audit.slice(before))).not.toContain('canary');
  });
});
