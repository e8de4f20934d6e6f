import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { kv1Engine } from '../../../../src/plugins/engines/kv1/kv1-engine.ts';
import { Acl } from '../../../../src/vault/policy/acl.ts';
import { parsePolicy } from '../../../../src/vault/policy/parse-policy.ts';
import { type HttpVault, startHttpVault } from '../../../api/http/http-vault.ts';
import { json, type VaultFixture } from '../../../harness/vault.ts';

const SAME = '{{ .path }}{{ .key }}';
const DATA = '{{ .path | replace "secret/metadata/" "secret/data/" }}{{ .key }}';
const SECRETS = ['a', 'b', 'c', 'd', 'team/db', 'team/key', 'team/ci/token', 'other/db'];

const rule = (path: string, capabilities: readonly string[], filter?: string) =>
  `path "${path}" {\n capabilities = ${JSON.stringify(capabilities)}\n ${filter === undefined ? '' : `list_scan_response_keys_filter_path = ${JSON.stringify(filter)}`}\n}\n`;
const reading = (paths: readonly string[]) =>
  paths.map((path) => rule(`secret/data/${path}`, ['read'])).join('');
const filtered = rule('secret/metadata/*', ['scan'], DATA);

let http: HttpVault;
let vault: VaultFixture;
beforeAll(async () => {
  http = await startHttpVault([kv1Engine()]);
  ({ vault } = http);
  await http.ask('POST /v1/sys/mounts/plain', { type: 'kv' });
  for (const path of SECRETS) {
    await vault.call('kv.put', { mount: 'secret', path, data: json({ a: 1 }) });
    await http.ask(`POST /v1/plain/${path}`, { a: 1 });
  }
});
afterAll(() => http[Symbol.asyncDispose]());

async function keys(line: string, token: string): Promise<unknown> {
  const { status, json: body } = await http.ask(line, undefined, { 'x-vault-token': token });
  return status === 200 ? body.data.keys : status;
}

describe('a list with a filter', () => {
  it('shows the secrets that may be read and the folders that may be listed', async () => {
    const token = await vault.tokenWith(
      filtered + reading(['b']) + rule('secret/data/team/*', ['read', 'list']),
    );
    expect(await keys('LIST /v1/secret/metadata', token)).toEqual(['b', 'team/']);
    expect(await keys('LIST /v1/secret/detailed-metadata', token)).toEqual(['b', 'team/']);
    expect(await keys('LIST /v1/secret/metadata/other', token)).toBe(404);
    expect(await keys('SCAN /v1/secret/metadata/team', token)).toEqual(['ci/token', 'db', 'key']);
  });

  it('works for KV version 1 and for named records, also built-in ones', async () => {
    await vault.call('policy.put', { name: 'mine', policy: rule('a', ['read']) });
    const token = await vault.tokenWith(
      rule('plain/', ['scan'], SAME) +
        rule('plain/c', ['read']) +
        rule('sys/policies/acl/', ['list'], SAME) +
        rule('sys/policies/acl/mine', ['read']),
    );
    expect(await keys('LIST /v1/plain', token)).toEqual(['c']);
    expect(await keys('SCAN /v1/plain', token)).toEqual(['c']);
    expect(await keys('LIST /v1/sys/policies/acl', token)).toEqual(['mine']);
    expect((await vault.call('policy.list', { anyOrder: true }, { token })).names).toEqual([
      'mine',
    ]);
  });

  it('fills its pages, and does not reveal that hidden names follow', async () => {
    const token = await vault.tokenWith(filtered + reading(['b', 'c']));
    for (const anyOrder of [false, true]) {
      const page = await vault.call('kv.list', { mount: 'secret', limit: 2, anyOrder }, { token });
      expect([page.names?.toSorted(), page.more]).toEqual([['b', 'c'], false]);
    }
  });

  it('is refused by an operation that cannot filter', async () => {
    const token = await vault.tokenWith(rule('sys/namespaces/*', ['list'], SAME));
    expect(await keys('LIST /v1/sys/namespaces', token)).toBe(403);
  });

  it('is not limited if another rule for the same path has no filter', async () => {
    const token = await vault.tokenWith(filtered + rule('secret/metadata/*', ['list']));
    expect(await keys('LIST /v1/secret/metadata/other', token)).toEqual(['db']);
    expect(await keys('SCAN /v1/secret/metadata/other', token)).toBe(404);
  });

  it('hides the same names from scans, searches, inventories and comparisons', async () => {
    const property = fc.asyncProperty(fc.subarray(SECRETS), async (readable) => {
      const token = await vault.tokenWith(filtered + reading(readable));
      const as = { token };
      const expected = readable.map((path) => `secret/${path}`).sort();
      const scanned = await vault.call('kv.scan', { mount: 'secret' }, as);
      expect(scanned.names?.map((path) => `secret/${path}`).sort()).toEqual(expected);
      const found = await vault.call('search.find', { text: 'db' }, as);
      expect(found.found?.map(({ path }) => path).sort()).toEqual(
        expected.filter((path) => path.endsWith('db')),
      );
      const all = await vault.call('inventory.list', { below: 'secret/', order: 'path' }, as);
      expect(all.secrets?.map(({ path }) => path).sort()).toEqual(expected);
      const direct = { below: 'secret/', order: 'path', direct: true };
      const top = await vault.call('inventory.list', direct, as);
      const tops = [...new Set(readable.map((path) => `secret/${path.replace(/\/.*/, '/')}`))];
      expect(top.secrets?.map(({ path }) => path).sort()).toEqual(tops.sort());
      const compared = await vault.call(
        'kv.diff',
        { paths: ['secret/team/', 'secret/other/'] },
        as,
      );
      expect(JSON.stringify(compared).includes('"key"')).toBe(readable.includes('team/key'));
      expect(compared.complete).toBe(false);
    });
    await fc.assert(property, { seed: 1, numRuns: 20 });
  });
});

describe('a rule with a filter', () => {
  it('allows no list on a node that does not know filters', () => {
    const older = parsePolicy(filtered).map(({ path, capabilities }) => ({ path, capabilities }));
    const question = { path: 'secret/metadata/', sudo: false, parameters: () => ({}) };
    for (const capability of ['list', 'scan'] as const)
      expect(Acl.of([older]).allows({ ...question, capability })).toBe(false);
  });

  it.each([
    [['read'], SAME, 'needs the capability "list"'],
    [['list'], 'secret/data/', 'must contain {{ .key }}'],
    [['list'], '{{ .key | uppercase }}', 'supports only'],
    [['list'], '{{ .keys }}', 'supports only'],
    [['list'], '{{ .path }}{{ .key', 'supports only'],
    [['list'], '{{identity.entity.id}}/{{ .key }}', 'supports only'],
  ])('is refused with %j and %s', (capabilities, filter, message) => {
    expect(() => parsePolicy(rule('a/*', capabilities, filter))).toThrow(message);
  });
});
