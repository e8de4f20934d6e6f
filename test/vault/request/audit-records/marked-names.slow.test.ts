import { afterEach, beforeEach, expect, test } from 'vitest';
import { StrongroomError } from '../../../../src/lib/index.ts';
import { plugins } from '../../../../src/server/plugins.ts';
import type { FieldSpec, MessageSpec, Plugin } from '../../../../src/vault/index.ts';
import { hashedJson } from '../../../../src/vault/request/audit-records/audit-hash.ts';
import { type HttpVault, startHttpVault } from '../../../api/http/http-vault.ts';
import { json } from '../../../harness/vault.ts';

/** No mount, namespace or role can have this name, so only a secret puts it into a later answer. */
const MARK = 'marked@name';
const NAME = `${MARK}-folder/${MARK}`;

/** Fields and parts of paths that are taken for the name of a secret or folder, or may quote one. */
const NAMING =
  /^(?:paths?|prefix|folder|below|from|to|after|secret_?name|lease_?id|leases|warnings|why)$/i;
/** Fields of these names that were found to hold something else. */
const OTHER_THINGS = [
  // Namespaces and mounts.
  /^consistency\.\w+MountRule (?:request\.)?path$/,
  /^namespace\.(?:create|get|delete|patch|lock|unlock|(?:un|re|get|tune)?mount(?:ed|tuning)?|\w+Auth\w*) /i,
  /^(?:namespace\.\w+|counter\.activity|provider\.describeLogin) response\.(?!rules)/,
  /^export\.\w+Move (?:request\.)?path$/,
  /^restore\.release (?:request\.)?path$/,
  // A mount, namespace or key.
  /^deleted\.undelete response\.path$/,
  // The credentials and CAs of KMIP.
  /^kmip\.listEnding response\.certificates\.path$/,
  // The kind of an export's destination.
  /^export\.\w+ \w+\.to$/,
  // The login that issued a token, a file on the node, and addresses at servers.
  /^token\.lookup\w* response\.path$/,
  /^(?:audit\.enable|broker\.\w+|pki\.\w+Cluster) .*\.paths?$/,
  // Paths from the audit log itself, and holders of rights.
  /^audit\.search response\.records\.path$/,
  /^why\.whoCan request\.after$/,
];

let http: HttpVault;
/** The mount of each type. */
let mounts: Map<string, string>;
let deniedToken: string;

/** The engines that don't store secrets by name would contact other servers. They fail instead, and quote their request. */
function failing(plugin: Plugin): Plugin {
  const fail = (_: unknown, request: unknown) => {
    throw new StrongroomError('request.invalid', JSON.stringify(request));
  };
  const operations = plugin.operations.map((one) => {
    const steps = Object.entries(one.run).map(([name, step]) => [
      name,
      typeof step === 'function' ? fail : step,
    ]);
    return { ...one, run: Object.fromEntries(steps) };
  });
  return { ...plugin, operations };
}

beforeEach(async () => {
  const others = plugins().filter(({ type }) => type !== 'kv');
  http = await startHttpVault(others.map((one) => (one.type === 'kv1' ? one : failing(one))));
  mounts = new Map([['kv', 'secret']]);
  for (const { kind, type } of others.filter((one) => one.kind !== 'system')) {
    await http.ask(`POST /v1/sys/${kind === 'auth' ? 'auth' : 'mounts'}/${type}`, { type });
    mounts.set(type, type);
  }
  deniedToken = await http.vault.tokenWith(
    `path "secret/data/${NAME}" { capabilities = ["deny"] }`,
  );
});
afterEach(() => http[Symbol.asyncDispose]());

/** Stores the marked secrets, which the previous request may have deleted. @returns the tokens of all kinds of callers. */
async function prepare(): Promise<readonly string[]> {
  const v = http.vault;
  // Without a pause, refusals of strangers would only be counted.
  v.clock.advance(2_000);
  const { token } = await v.call('token.create', {});
  const secret = { path: NAME, data: json({ user: 'app' }) };
  await v.call('kv.put', { mount: 'secret', ...secret });
  await v.call('kv1.put', { mount: 'kv1', ...secret });
  await v.call('cubbyhole.put', secret, { token });
  return ['no-token', deniedToken, token];
}

/** Where a value has the mark, such as "request.paths". */
function marksIn(value: unknown, at = ''): readonly string[] {
  if (typeof value === 'string') return value.includes('marked') ? [at] : [];
  return Object.entries(value ?? {}).flatMap(([name, one]) =>
    marksIn(name.includes('marked') ? name : one, Array.isArray(value) ? at : `${at}.${name}`),
  );
}

function unexpected(operation: string, record: unknown): readonly string[] {
  const { request = {}, response = {} } = http.vault.vault.operations.get(operation) ?? {};
  // Other lists are of roles, policies and the like, whose names are readable.
  const listsSecrets =
    ['path', 'prefix'].some((name) => name in request) ||
    ['keys', 'names'].some((name) => (response as MessageSpec)[name]?.sensitive);
  return marksIn(record)
    .filter((at) => listsSecrets || at !== '.request.after')
    .map((at) => `${operation} ${at.slice(1)}`)
    .filter((found) => !OTHER_THINGS.some((other) => other.test(found)));
}

function shownInLog(): readonly string[] {
  const all = http.vault.audit.flatMap(({ fields }) =>
    unexpected(String(fields['operation']), fields),
  );
  return [...new Set(all)].sort();
}

function outcomesOf(operation: string): ReadonlySet<unknown> {
  const records = http.vault.audit.filter(
    ({ type, fields }) => type === 'response' && fields['operation'] === operation,
  );
  return new Set(records.map(({ fields }) => fields['error'] ?? 'ok'));
}

/** A message with `name` in each field that is taken for one. */
function marked(
  spec: MessageSpec,
  name: string,
  isWanted = (_field: string) => true,
): Record<string, unknown> {
  const valueOf = (field: string, type: FieldSpec['type']): unknown => {
    if (typeof type !== 'object') return type === 'string' && NAMING.test(field) ? name : undefined;
    if ('message' in type) return marked(type.message, name);
    const item = valueOf(field, type.list);
    return item === undefined ? undefined : [item];
  };
  return Object.fromEntries(
    Object.entries(spec).flatMap(([field, { type }]) => {
      const value = isWanted(field) ? valueOf(field, type) : undefined;
      return value === undefined || JSON.stringify(value).includes(name) === false
        ? []
        : [[field, value]];
    }),
  );
}

test('every field that can name a secret is hashed, in the requests and answers of all operations', () => {
  const shown = [...http.vault.vault.operations.values()].flatMap(({ name, request, response }) => {
    const recorded = (spec: MessageSpec) =>
      JSON.parse(hashedJson(spec, marked(spec, NAME), () => 'hash'));
    return unexpected(name, { request: recorded(request), response: recorded(response) });
  });
  expect(shown).toEqual([]);
});

test('no operation puts the name of a secret into the audit log', async () => {
  const { vault, audit } = http.vault;
  for (const { name, request, engine = 'kv', pathTemplate } of vault.operations.values()) {
    const required = Object.fromEntries(
      [...pathTemplate.matchAll(/\{(\w+)\}/g)].map(([, one]) => [one, 'plain']),
    );
    const mount = mounts.get(engine);
    const base = Object.fromEntries(
      Object.entries({ ...required, mount, data: json({ user: 'app' }) }).filter(
        ([one]) => request[one]?.type === (one === 'data' ? 'bytes' : 'string'),
      ),
    );
    const only = (text: string) => marked(request, text, (field) => field !== 'after');
    const whole = 'mount' in request ? `${NAME}-absent` : `secret/data/${NAME}`;
    const payloads = [only(NAME), only(whole), only(`${MARK}-folder/`), marked(request, MARK)];
    // Clients can't know where a mount ends, so some split the path in the wrong place.
    if (pathTemplate.startsWith('{mount}') && 'path' in request)
      payloads.push({ mount: `${mount}/marked`, path: MARK });
    for (const token of await prepare())
      for (const payload of new Set(payloads.map((one) => JSON.stringify(one))))
        await http.vault.codeOf<string>(name, { ...base, ...JSON.parse(payload) }, { token });
  }
  for (const token of await prepare())
    for (const mount of ['secret', 'secret/marked', 'absent/marked']) {
      const { signal } = new AbortController();
      const caller = {
        token,
        namespace: '',
        correlationId: 'c',
        remoteAddress: '192.0.2.1',
        signal,
      };
      const watch = vault
        .watch({ ...caller, mount, path: NAME, afterRevision: 0, consistency: undefined })
        [Symbol.asyncIterator]();
      await watch.next().catch(() => undefined);
      await watch.return?.();
    }
  expect(shownInLog()).toEqual([]);
  const recorded = new Set(audit.map(({ fields }) => fields['operation']));
  expect(recorded.size).toBeGreaterThan(vault.operations.size * 0.95);
  expect([...outcomesOf('kv.get')]).toEqual(
    expect.arrayContaining(['ok', 'auth.permission-denied', 'request.invalid']),
  );
  expect(outcomesOf('watch.watch')).toContain('auth.permission-denied');
}, 180_000);

const METHODS = {
  read: 'GET',
  list: 'LIST',
  scan: 'SCAN',
  write: 'POST',
  patch: 'PATCH',
  delete: 'DELETE',
};

test('no route puts the name of a secret into the audit log', async () => {
  const whole = `secret/data/${NAME}`;
  const fields = {
    path: whole,
    prefix: whole,
    after: MARK,
    to: whole,
    secret_name: NAME,
    lease_id: whole,
  };
  for (const { verb, template, type = 'kv' } of http.face.routes) {
    const at = (mount: string, name: string, other = 'plain') => {
      const path = template
        .replace('{operation}', 'kv.get')
        .replace(/\{(\w+)\}/g, (_, part) =>
          part === 'mount' ? mount : NAMING.test(part) ? name : other,
        );
      return `${METHODS[verb]} ${path.startsWith('/') ? '' : '/v1/'}${path}`;
    };
    const mount = mounts.get(type) ?? type;
    const lines = new Set([at(mount, NAME), at(mount, whole), at(mount, `${MARK}-folder/`)]);
    // Without its mount, the path of a secret may look like a route of any engine.
    if (template.startsWith('{mount}')) lines.add(at('absent/marked', NAME, 'marked'));
    for (const token of await prepare())
      for (const line of lines) {
        const headers = await headersOf(token, template);
        await http.ask(line, { mount, path: NAME, data: { user: 'app' } }, headers);
        await http.ask(
          `${line}?${new URLSearchParams(fields).toString()}`,
          { ...fields, paths: [whole] },
          headers,
        );
      }
  }
  expect(shownInLog()).toEqual([]);
  expect(http.face.routes.length).toBeGreaterThan(500);
  for (const operation of ['namespace.findMount', 'kv.get', 'kv1.list', 'cubbyhole.get'])
    expect([...outcomesOf(operation)]).toEqual(
      expect.arrayContaining(['ok', 'auth.permission-denied']),
    );
}, 180_000);

/** The console's routes take a session instead of a token. */
async function headersOf(token: string, template: string): Promise<Record<string, string>> {
  if (!template.startsWith('/ui/api/')) return { 'x-vault-token': token };
  const page = {
    'sec-fetch-site': 'same-origin',
    'x-strongroom-console': '1',
    'content-type': 'application/json',
  };
  const { headers } = await http.ask('POST /ui/api/login/token', { token }, page);
  return { ...page, cookie: headers['set-cookie']?.split(';')[0] ?? '' };
}
