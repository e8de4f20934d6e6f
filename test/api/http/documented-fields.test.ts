import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Fields } from '../../../src/api/http/fields/fields.ts';
import { listingOf, refuseUnread } from '../../../src/api/http/fields/unread-fields.ts';
import { UNSUPPORTED_FIELDS } from '../../../src/api/http/fields/unsupported-fields.ts';
import { type Route, RouteTable } from '../../../src/api/http/route.ts';
import { findRouteShape } from '../../../src/api/http/spec/route-shape.ts';
import { allRoutes } from '../../../src/api/http/vault-api/all-routes.ts';
import { allOperations, plugins } from '../../../src/server/plugins.ts';
import { httpNames } from '../../../src/vault/index.ts';
import { aLeader } from '../fixture.ts';
import { type HttpVault, startHttpVault, warningOf } from './http-vault.ts';

interface Documented {
  readonly line: string;
  readonly route: Route;
  readonly name: string;
  readonly usual: string | undefined;
}

/** Which fields these routes read depends on the seal or on another field, so running them once doesn't show all. */
const READ_LATER = [
  /^POST \/v1\/sys\/(?:init|storage\/raft\/join) /,
  /^POST \/v1\/sys\/capabilities\S* path$/,
  /^POST \/v1\/sys\/policy\/a rules$/,
  /^POST \/v1\/sys\/tools\/hash\S* (?:algorithm|format)$/,
];
/** The path has these under another name. */
const IN_PATH = [
  /^POST \/v1\/directory\/library\/\S+ name$/,
  /^POST \/v1\/sys\/locked-users\/\S+ alias_identifier$/,
  /^POST \/v1\/transit\/(?:sign|verify)\/a\/a (?:hash_)?algorithm$/,
];
/** We don't have these paths. The route that matches them refuses the name. */
const ABSENT = /^(?:auth\/aws\/role\/\*\/tag|identity\/mfa\/method\/totp\/self-enroll)$/;
/** KMIP, the clouds and secret sync have pages of their own. */
const OF_OTHER_PAGES = /^(?:kmip|aws|azure|gcp|sync)/;

const operations = allOperations();
const routes = allRoutes(operations, () => aLeader, Date.now).filter(({ isHint }) => !isHint);
let http: HttpVault;
/** The documented fields that their routes don't read. */
const unread: Documented[] = [];
let documented = 0;

beforeAll(async () => {
  const others = plugins().filter(({ type }) => type !== 'kv');
  http = await startHttpVault(others);
  for (const { kind, type } of others)
    await http.ask(`POST /v1/sys/${kind === 'auth' ? 'auth' : 'mounts'}/${type}`, { type });
  const table = new RouteTable(routes);
  const text = readFileSync(new URL('documented-fields.txt', import.meta.url), 'utf8');
  for (const block of text.trim().split('\n\n').slice(1)) {
    const lines = block.split('\n');
    const entries = (lines.pop() ?? '').trim().split(' ');
    for (const [method, template = ''] of lines.map((line) => line.split(' '))) {
      const path = template.replaceAll('*', 'a').replace(/^kv\//, 'secret/');
      const { mounted } = http.vault.vault.locationOf('', path);
      const found = table.find(method === 'POST' ? 'write' : 'patch', path, mounted);
      if (found === undefined || ABSENT.test(template)) continue;
      const { fields } = await findRouteShape(found.route, operations);
      for (const [name = '', usual] of entries.map((entry) => entry.split('='))) {
        documented++;
        if (!fields.has(name) && !found.route.template.includes(`{${name}}`))
          unread.push({ line: `${method} /v1/${path}`, route: found.route, name, usual });
      }
    }
  }
});
afterAll(() => http[Symbol.asyncDispose]());

function refusalOf(route: Route, body: object): string | undefined {
  try {
    refuseUnread(route, Fields.ofObject(body), {});
    return undefined;
  } catch (error) {
    return String(error);
  }
}

describe('a field that Vault documents', () => {
  it('is read by its route, or is listed as harmless or as unsupported', () => {
    const undecided = unread
      .filter(({ route, name }) => listingOf(route, name) === undefined)
      .map(({ line, name }) => `${line} ${name}`)
      .filter((one) => ![...READ_LATER, ...IN_PATH].some((form) => form.test(one)));
    expect(documented).toBeGreaterThan(2000);
    expect(undecided).toEqual([]);
  });

  it('is refused with its name before anything is stored, unless it is obeyed or harmless', async () => {
    const unsupported = unread.filter(
      ({ route, name }) => listingOf(route, name)?.isHarmless === false,
    );
    const { revision } = http.vault.store;
    const accepted: string[] = [];
    for (const { line, name } of unsupported) {
      // This route checks for its required field first.
      const required = line.includes('/secret/data/') ? { data: {} } : {};
      const { status, text } = await http.ask(line, { ...required, [name]: 'something' });
      if (status !== 400 || !text.includes(`${name} is not supported`))
        accepted.push(`${line} ${name}: ${text}`);
    }
    expect(unsupported.length).toBeGreaterThan(100);
    expect(accepted).toEqual([]);
    expect(http.vault.store.revision).toBe(revision);
  });

  it('is never harmless if its name says that it restricts something', () => {
    const restricting = /bound_|allowed_|denied_|permitted_|excluded_|cidr|kms|_arn|external_id/;
    const harmless = unread
      .filter(({ route, name }) => listingOf(route, name)?.isHarmless && restricting.test(name))
      .map(({ line, name }) => `${line} ${name}`);
    expect(harmless).toEqual([]);
  });

  it('is accepted with an empty value or its default, as hvac and Terraform send it', () => {
    const refused = unread.flatMap(({ line, route, name, usual = '' }) =>
      [null, '', false, 0, '0s', [], {}, usual].flatMap((value) => {
        const refusal = refusalOf(route, { [name]: value });
        return refusal === undefined ? [] : [`${line}: ${refusal}`];
      }),
    );
    expect(refused).toEqual([]);
  });

  it('is listed in the manual exactly if it is refused', () => {
    const manual = readFileSync(
      new URL('../../../docs/reference/vault-differences.md', import.meta.url),
      'utf8',
    );
    const [, table = ''] = /### Fields that are refused\n(.*?)\n#/s.exec(manual) ?? [];
    const patterns = [...table.matchAll(/^\|[^|]*\|([^|]*)\|/gm)]
      .flatMap(([, cell = '']) => cell.match(/(?<=`)[\w*]+(?=`)/g) ?? [])
      .map((name) => new RegExp(`^${name.replaceAll('*', '\\w+')}$`));
    const names = [
      ...[...operations.values()]
        .filter(({ name }) => !OF_OTHER_PAGES.test(name))
        .flatMap((operation) => Object.keys(operation.http?.fixed ?? {})),
      ...unread
        .filter(({ route }) => !OF_OTHER_PAGES.test(route.type ?? ''))
        .filter(({ route, name }) => listingOf(route, name)?.isHarmless === false)
        .map(({ name }) => name),
    ];
    expect(names.filter((name) => !patterns.some((form) => form.test(name)))).toEqual([]);
    expect(patterns.filter((form) => !names.some((name) => form.test(name)))).toEqual([]);
  });
});

it('every row of unsupported fields applies to a route', () => {
  const places = routes.map(({ template, type = '' }) => template.replace('{mount}', type));
  const unused = UNSUPPORTED_FIELDS.filter(({ at }) => !places.some((place) => at.test(place)));
  expect(unused.map(({ names }) => names)).toEqual([]);
});

it('no field of a response is refused when a tool writes it back', async () => {
  const refused: string[] = [];
  for (const route of routes.filter(({ verb }) => verb === 'write')) {
    const reader = routes.find(
      ({ verb, template, type }) =>
        verb === 'read' && template === route.template && type === route.type,
    );
    if (reader === undefined) continue;
    const { response = {} } = (await findRouteShape(reader, operations)).operation ?? {};
    const { fields } = await findRouteShape(route, operations);
    // These store no settings, or have a response of their own form.
    if (
      route.type === 'kv1' ||
      /^(?:auth\/token\/lookup|sys\/(?:auth|mounts)\/)/.test(route.template) ||
      /^sys\/(?:bookmarks|config\/consistency|rekey\/verify)$/.test(route.template)
    )
      continue;
    const shown = Object.entries(response).flatMap(([field, spec]) =>
      httpNames(field, spec).slice(0, 1),
    );
    const sent = Fields.ofObject(Object.fromEntries(shown.map((name) => [name, 'something'])));
    for (const name of fields.keys()) sent.value(name);
    try {
      refuseUnread(route, sent, {});
    } catch (error) {
      refused.push(`${route.type} ${route.template}: ${String(error)}`);
    }
  }
  expect(refused).toEqual([]);
});

describe('a field that Vault does not know either', () => {
  const role = 'POST /v1/auth/approle/role/typed';

  it.each([
    [role, { token_bound_cidr: '10.0.0.0/8' }, 'did you mean token_bound_cidrs?'],
    [role, { tokenBoundCidrs: ['10.0.0.0/8'] }, 'did you mean token_bound_cidrs?'],
    [role, { secret_id_tll: '1h' }, 'did you mean secret_id_ttl?'],
    [role, { polices: 'reader' }, 'did you mean policies?'],
    [role, { policy: 'reader' }, 'did you mean policies?'],
    [role, { tokenType: 'batch' }, 'did you mean token_type?'],
    ['POST /v1/auth/token/create', { renewabel: false }, 'did you mean renewable?'],
    ['POST /v1/secret/data/a', { data: {}, option: { cas: 0 } }, 'did you mean options?'],
    [role, { allowed_networks: '10.0.0.0/8' }, '?help=1'],
    ['POST /v1/auth/token/create', { num_use: 1 }, 'did you mean num_uses?'],
    [
      'POST /v1/sys/auth/typed',
      { type: 'approle', config: { max_lease_tl: '1h' } },
      'config.max_lease_ttl?',
    ],
    [
      'POST /v1/sys/auth/userpass/tune',
      { user_lockout_config: { threshold: 2 } },
      'user_lockout_config.threshold',
    ],
  ])(
    'is refused if it is misspelt, or looks like a restriction: %s %j',
    async (line, body, help) => {
      const { revision } = http.vault.store;
      expect(await http.ask(line, body)).toMatchObject({
        status: 400,
        text: expect.stringContaining(help),
      });
      expect(http.vault.store.revision).toBe(revision);
    },
  );

  it('otherwise changes nothing about the status, and is named in a warning', async () => {
    const response = await http.ask(role, {
      comment: 'ours',
      mount_point: 'approle',
      token_bound_cidr: [],
    });
    expect([response.status, warningOf(response)]).toEqual([
      204,
      'Endpoint ignored these unrecognized parameters: [comment mount_point token_bound_cidr]',
    ]);
  });

  it('is refused in a query, instead of returning another version', async () => {
    await http.ask('POST /v1/secret/data/versioned', { data: {} });
    expect((await http.ask('GET /v1/secret/data/versioned?verison=2')).status).toBe(400);
  });

  it('tells a caller without permission nothing', async () => {
    const token = await http.vault.tokenWith('path "secret/*" { capabilities = ["read"] }');
    const response = await http.ask(role, { token_bound_cidr: 'a' }, { 'x-vault-token': token });
    expect(response.status).toBe(403);
  });

  it('is part of the secret where any field is', async () => {
    const secret = { allowed_ips: '10.0.0.1', rotation_policy: 'monthly' };
    for (const path of ['kv1/a', 'cubbyhole/a']) {
      await http.ask(`POST /v1/${path}`, secret);
      expect((await http.ask(`GET /v1/${path}`)).json.data).toEqual(secret);
    }
  });
});

it('a role that was read can be written back, with the older names in it', async () => {
  const settings = {
    token_explicit_max_ttl: 60,
    token_bound_cidrs: ['10.0.0.0/8'],
    secret_id_bound_cidrs: ['10.0.0.0/8'],
  };
  await http.ask('POST /v1/auth/approle/role/first', settings);
  const { data } = (await http.ask('GET /v1/auth/approle/role/first')).json;
  expect((await http.ask('POST /v1/auth/approle/role/copy', data)).status).toBe(204);
  expect((await http.ask('GET /v1/auth/approle/role/copy')).json.data).toEqual(data);
});

it('the settings of a mount that were read can be written back', async () => {
  const at = '/v1/sys/auth/ldap/tune';
  await http.ask(`POST ${at}`, { user_lockout_config: { lockout_threshold: 3 } });
  const { data } = (await http.ask(`GET ${at}`)).json;
  expect((await http.ask(`POST ${at}`, { ...data, user_lockout_threshold: 2 })).status).toBe(204);
  expect((await http.ask(`GET ${at}`)).json.data).toEqual({ ...data, user_lockout_threshold: 2 });
});

it('a read from a snapshot is refused instead of returning the current secret', async () => {
  await http.ask('POST /v1/secret/data/now', { data: { a: 'b' } });
  expect((await http.ask('GET /v1/secret/data/now?read_snapshot_id=1')).status).toBe(400);
});

describe('a response with nothing but warnings', () => {
  it('has them in its body if the request did not do all that it asked for', async () => {
    const { status, json } = await http.ask('POST /v1/sys/mounts/with-options', {
      type: 'transit',
      options: { a: 'b' },
    });
    expect([status, json.warnings]).toEqual([200, [expect.stringContaining('no effect')]]);
  });

  it('keeps the status 204 if it only names a policy that is not written yet', async () => {
    const response = await http.ask('POST /v1/auth/approle/role/early', {
      token_policies: 'later',
    });
    expect([response.status, warningOf(response)]).toEqual([204, 'Policy "later" does not exist']);
  });

  const go = { 'x-vault-request': 'true', 'user-agent': 'Go-http-client/2.0' };

  it("has all of them in its body for Vault's CLI, which prints no header", async () => {
    const at = 'POST /v1/auth/approle/role/early';
    const { status, json } = await http.ask(at, { token_policies: 'later', team: 'a' }, go);
    expect([status, json.warnings]).toEqual([
      200,
      ['Endpoint ignored these unrecognized parameters: [team]', 'Policy "later" does not exist'],
    ]);
    expect((await http.ask(at, { token_policies: 'default' }, go)).status).toBe(204);
  });

  it('has no body where Terraform would take that for a new entity', async () => {
    const write = () => http.ask('POST /v1/identity/entity', { name: 'ann', team: 'a' }, go);
    expect([(await write()).status, (await write()).status]).toEqual([200, 204]);
  });
});
