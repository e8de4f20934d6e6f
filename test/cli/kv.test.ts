import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { StrongroomError, utf8Bytes, utf8Text } from '../../src/lib/index.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { run } from './fake-io.ts';

const version = {
  version: 3,
  createdAtMs: 1_700_000_000_000,
  deletedAtMs: 0,
  destroyed: false,
  writtenBy: '',
  writtenAs: 0,
};
const secret = {
  revision: 12,
  version,
  data: utf8Bytes(JSON.stringify({ user: 'app', password: 'hunter2' })),
  customMetadata: {},
};
const written = { revision: 12, version, customMetadata: {} };

const dataOf = (payload: Readonly<Record<string, unknown>> | undefined) =>
  JSON.parse(utf8Text(payload?.['data'] as Uint8Array)) as unknown;

describe('kv get', () => {
  it('prints tables as vault does', async () => {
    const { out, status, calls } = await run(['kv', 'get', 'secret/team/db'], { 'kv.get': secret });
    expect(status).toBe(0);
    expect(calls).toEqual([['kv.get', { mount: 'secret', path: 'team/db', version: 0 }]]);
    expect(out).toBe(`= Secret Path =
secret/team/db

================ Metadata =================
Key                Value
---                -----
created_time       2023-11-14T22:13:20.000Z
custom_metadata    n/a
deletion_time      n/a
destroyed          false
version            3

====== Data =======
Key         Value
---         -----
user        app
password    hunter2
`);
  });

  it('prints JSON', async () => {
    const { out } = await run(['kv', 'get', '--format', 'json', 'secret/team/db'], {
      'kv.get': secret,
    });
    expect(JSON.parse(out)).toEqual({
      revision: 12,
      version,
      customMetadata: {},
      mount: 'secret',
      path: 'team/db',
      data: { user: 'app', password: 'hunter2' },
    });
  });

  it('prints YAML, and reads the format from the environment', async () => {
    const answers = { 'kv.get': secret };
    const { out } = await run(['kv', 'get', 'secret/team/db'], answers, {
      env: { STRONGROOM_FORMAT: 'yaml' },
    });
    expect(out).toContain('data:\n  user: app\n  password: hunter2\n');
  });

  it('prints YAML in which text stays text for every reader', async () => {
    // Without quotes, YAML 1.1 parsers read these as booleans, numbers, a date, a merge, or an unknown value.
    const texts = ['yes', 'Off', '1_000', '12:30:45', '0b11', '2020-01-01', '<<', '=', 'a\tb'];
    const odd = 'a\u007f\u0085\u2028b';
    const data = utf8Bytes(JSON.stringify({ texts, odd, on: 1 }));
    const { out } = await run(['kv', 'get', 'secret/x', '-format=yaml'], {
      'kv.get': { ...secret, data },
    });
    for (const text of texts) expect(out).toContain(`    - ${JSON.stringify(text)}\n`);
    expect(out).toContain('  odd: "a\\u007f\\u0085\\u2028b"\n');
    expect(out).toContain('  "on": 1\n');
    expect(parse(out)).toMatchObject({ data: { texts, odd, on: 1 } });
  });

  it('prints one field exactly into a pipe, with a line break on a terminal', async () => {
    const args = ['kv', 'get', '-field=password', 'secret/team/db'];
    expect((await run(args, { 'kv.get': secret })).out).toBe('hunter2');
    expect((await run(args, { 'kv.get': secret }, { isTerminal: true })).out).toBe('hunter2\n');
  });

  it('fails with status 2 for a field of a deleted version, and explains how to restore it', async () => {
    const { data: _data, ...deleted } = secret;
    const { status, err } = await run(['kv', 'get', '-field=user', 'secret/x'], {
      'kv.get': deleted,
    });
    expect(status).toBe(2);
    expect(err).toContain('kv undelete');
  });

  it('reports a missing field without printing the others', async () => {
    const { status, err, out } = await run(['kv', 'get', '-f', 'pass', 'secret/x'], {
      'kv.get': secret,
    });
    expect(status).toBe(1);
    expect(err).toContain('cli.no-such-field');
    expect(err + out).not.toMatch(/hunter2/);
  });

  it('accepts a path as shells complete it, and requires one', async () => {
    const { calls } = await run(['kv', 'get', '/secret/team/db/'], { 'kv.get': secret });
    expect(calls[0]?.[1]).toMatchObject({ mount: 'secret', path: 'team/db' });
    for (const args of [['secret'], ['secret/'], ['-mount=secret', '/']]) {
      const none = await run(['kv', 'get', ...args], { 'kv.get': secret });
      expect({ status: none.status, calls: none.calls }).toEqual({ status: 1, calls: [] });
      expect(none.err).toContain('write MOUNT/PATH');
    }
  });

  it('escapes terminal control sequences in a secret', async () => {
    const data = utf8Bytes(JSON.stringify({ a: '\u001b[2J\u0007' }));
    const { out } = await run(['kv', 'get', 'secret/x'], { 'kv.get': { ...secret, data } });
    expect(out).toContain('\\x1b[2J\\x07');
    expect(out).not.toContain('\u001b');
  });

  it('shows a deleted version without data', async () => {
    const { data: _data, ...deleted } = secret;
    const { out } = await run(['kv', 'get', 'secret/x'], { 'kv.get': deleted });
    expect(out).not.toContain('Data');
    const json = await run(['kv', 'get', '--format=json', 'secret/x'], { 'kv.get': deleted });
    expect(JSON.parse(json.out)).toMatchObject({ data: null });
  });
});

describe('kv put', () => {
  it('takes values from arguments, files and standard input, as vault does', async () => {
    const file = join(temporaryFolder(), 'cert.pem');
    writeFileSync(file, 'PEM\n');
    const { calls, status } = await run(
      [
        'kv',
        'put',
        '-mount=secret',
        'team/db',
        'a=1=2',
        `cert=@${file}`,
        'key=-',
        'at=\\@x',
        'dash=\\-',
        '--cas=0',
      ],
      { 'kv.put': written },
      { stdin: 'from stdin' },
    );
    expect(status).toBe(0);
    expect(calls[0]?.[1]).toMatchObject({ mount: 'secret', path: 'team/db', cas: 0 });
    expect(dataOf(calls[0]?.[1])).toEqual({
      a: '1=2',
      cert: 'PEM\n',
      key: 'from stdin',
      at: '@x',
      dash: '-',
    });
  });

  it('takes a whole JSON object from standard input', async () => {
    const { calls } = await run(
      ['kv', 'put', 'secret/x', '-'],
      { 'kv.put': written },
      { stdin: '{"n":{"m":1}}' },
    );
    expect(dataOf(calls[0]?.[1])).toEqual({ n: { m: 1 } });
  });

  it.each([
    ['no data at all', ['kv', 'put', 'secret/x'], ''],
    ['an argument without =', ['kv', 'put', 'secret/x', 'hunter2'], ''],
    ['JSON that is broken', ['kv', 'put', 'secret/x', '-'], '{"password":"hunter2"'],
    ['JSON that is no object', ['kv', 'put', 'secret/x', '-'], '["hunter2"]'],
    ['standard input twice', ['kv', 'put', 'secret/x', 'a=-', 'b=-'], 'hunter2'],
    ['a file that is not there', ['kv', 'put', 'secret/x', 'a=@/nowhere/hunter'], ''],
    ['no mount', ['kv', 'put', '/', 'a=hunter2'], ''],
    [
      'a check-and-set that is no number',
      ['kv', 'put', 'secret/x', 'a=hunter2', '--cas', 'new'],
      '',
    ],
  ])('refuses %s with status 1, and repeats no value', async (_what, args, stdin) => {
    const { status, err, calls } = await run(args, {}, { stdin });
    expect(status).toBe(1);
    expect(calls).toEqual([]);
    expect(err).not.toContain('hunter2');
    expect(err).toMatch(/^Error: /);
  });

  it('never prints what was written', async () => {
    for (const format of ['table', 'json', 'yaml']) {
      const { out, err } = await run(['kv', 'put', '--format', format, 'secret/x', 'a=hunter2'], {
        'kv.put': written,
      });
      expect(out + err).not.toContain('hunter2');
    }
  });
});

describe('the other kv commands', () => {
  it('patch merges, and removes keys', async () => {
    const { calls } = await run(['kv', 'patch', 'secret/x', 'a=1', '--remove-data', 'b,c'], {
      'kv.patch': written,
    });
    expect(dataOf(calls[0]?.[1])).toEqual({ a: '1', b: null, c: null });
  });

  it('list reads several pages unsorted, and sorts the names itself', async () => {
    const pages: Readonly<Record<string, unknown>> = { '': ['c', 'b'], b: ['a'] };
    const { out, calls } = await run(['kv', 'list', 'secret/team'], {
      'kv.list': (payload) => ({
        names: pages[String(payload['after'])],
        more: payload['after'] === '',
      }),
    });
    expect(out).toBe('Keys\n----\na\nb\nc\n');
    expect(calls.map(([, { path, anyOrder }]) => [path, anyOrder])).toEqual([
      ['team/', undefined],
      ['team/', true],
      ['team/', true],
    ]);
  });

  it('list stops at --limit', async () => {
    const { out, calls } = await run(['kv', 'list', 'secret', '--limit', '2', '--format', 'json'], {
      'kv.list': (payload) => ({
        names: ['a', 'b', 'c'].slice(0, Number(payload['limit'])),
        more: true,
      }),
    });
    expect(calls).toHaveLength(1);
    expect(JSON.parse(out)).toMatchObject({ names: ['a', 'b'] });
  });

  it.each([
    [['kv', 'delete', 'secret/x'], 'kv.delete', {}],
    [['kv', 'delete', '--versions', '1,2', 'secret/x'], 'kv.deleteVersions', { versions: [1, 2] }],
    [
      ['kv', 'undelete', '--versions=1', '--versions=3', 'secret/x'],
      'kv.undelete',
      { versions: [1, 3] },
    ],
    [['kv', 'destroy', '--versions', '2', 'secret/x'], 'kv.destroy', { versions: [2] }],
    [['kv', 'rollback', '--version', '2', 'secret/x'], 'kv.rollback', { version: 2 }],
    [['kv', 'metadata', 'delete', 'secret/x'], 'kv.deleteMetadata', {}],
    [
      [
        'kv',
        'metadata',
        'patch',
        'secret/x',
        '--cas-required',
        'true',
        '--delete-version-after',
        '1h30m',
        '--remove-custom-metadata',
        'k',
      ],
      'kv.patchMetadata',
      {
        casRequired: true,
        deleteVersionAfterMs: 5_400_000,
        customMetadata: { entries: {}, remove: ['k'] },
      },
    ],
    [
      ['kv', 'metadata', 'put', 'secret/x', '--offline-ttl', '0'],
      'kv.putMetadata',
      { offlineTtlMs: 0 },
    ],
    [
      ['kv', 'metadata', 'put', 'secret/x', '--offline-ttl', 'default'],
      'kv.putMetadata',
      { resetOfflineTtl: true },
    ],
  ])('%j calls %s', async (args, operation, payload) => {
    const { calls, status } = await run(args, { [operation]: written });
    expect(status).toBe(0);
    expect(calls).toEqual([[operation, { mount: 'secret', path: 'x', ...payload }]]);
  });

  it('kv config sets defaults of a mount', async () => {
    const { calls } = await run(['kv', 'config', 'put', 'secret/', '--max-versions', '5'], {
      'kv.putConfig': {},
    });
    expect(calls).toEqual([['kv.putConfig', { mount: 'secret', maxVersions: 5 }]]);
  });

  it('a failure of the cluster is status 2, with its code and the next step', async () => {
    const sealed = new StrongroomError('seal.sealed', 'Cannot serve: sealed');
    const table = await run(['kv', 'get', 'secret/x'], { 'kv.get': sealed });
    expect(table.status).toBe(2);
    expect(table.out).toBe('');
    expect(table.err).toBe(
      'Error: Cannot serve: sealed\nCode:  seal.sealed\nNext:  unseal it: "strongroom operator unseal"; see why with "strongroom status"\n',
    );
    const json = await run(['kv', 'get', 'secret/x', '--format', 'json'], { 'kv.get': sealed });
    expect(JSON.parse(json.err)).toMatchObject({ error: { code: 'seal.sealed' } });
  });
});

describe('numbers that JavaScript would alter', () => {
  const json = '{"id":12345678901234567890,"list":[1.10,"7"],"n":1e400,"text":"9.10"}';
  const answers = { 'kv.put': written, 'kv.get': { ...secret, data: utf8Bytes(json) } };

  it('are written exactly as they were typed', async () => {
    const { calls } = await run(['kv', 'put', 'secret/x', '-'], answers, { stdin: json });
    expect(utf8Text(calls[0]?.[1]['data'] as Uint8Array)).toBe(json);
  });

  it('are printed exactly, in every format', async () => {
    const get = async (...flags: string[]) =>
      (await run(['kv', 'get', 'secret/x', ...flags], answers)).out;
    expect(await get()).toMatch(/^id +12345678901234567890$/m);
    expect(await get()).toContain('[1.10 7]');
    expect(await get('-field=id')).toBe('12345678901234567890');
    expect(await get('-field=list')).toBe('[1.10 7]');
    expect(await get('-format=yaml')).toContain('  id: 12345678901234567890\n');
    const printed = await get('-format=json');
    expect(printed).toContain('"id": 12345678901234567890,');
    expect(printed).toContain('"n": 1e400,');
    expect(printed).toContain('"text": "9.10"');
    expect(await get('-field=id', '-format=json')).toBe('12345678901234567890\n');
  });

  it('do not make invalid JSON acceptable', async () => {
    for (const stdin of ['{"a":01}', '{"a":1.}', '{"a":-}', '{"a":1e}', '{1:2}']) {
      const { status, err } = await run(['kv', 'put', 'secret/x', '-'], answers, { stdin });
      expect([status, err]).toEqual([1, expect.stringContaining('not valid JSON')]);
    }
  });
});

describe('kv patch -method=rw', () => {
  it('writes what it read with the changes, unless another write came in between', async () => {
    const answers = { 'kv.get': secret, 'kv.put': written };
    const args = ['kv', 'patch', '-method=rw', 'secret/x', 'user=b', '-remove-data=password'];
    const { calls, status } = await run(args, answers);
    expect([status, calls.map(([operation]) => operation)]).toEqual([0, ['kv.get', 'kv.put']]);
    expect(calls[1]?.[1]).toMatchObject({ cas: 3 });
    expect(dataOf(calls[1]?.[1])).toEqual({ user: 'b' });
  });

  it('keeps null values of the secret', async () => {
    const data = utf8Bytes('{"user":"app","until":null}');
    const answers = { 'kv.get': { ...secret, data }, 'kv.put': written };
    const { calls } = await run(['kv', 'patch', '-method=rw', 'secret/x', 'user=b'], answers);
    expect(dataOf(calls[1]?.[1])).toEqual({ user: 'b', until: null });
  });
});

describe('kv list -mount', () => {
  it('lists the whole mount without a path', async () => {
    const { calls } = await run(['kv', 'list', '-mount=secret'], { 'kv.list': { names: [] } });
    expect(calls[0]?.[1]).toMatchObject({ mount: 'secret', path: '' });
    expect((await run(['kv', 'list'])).status).toBe(1);
  });
});

describe('a long duration or distant date', () => {
  it('is printed in full, and never fails a command that has succeeded', async () => {
    const metadata = { deleteVersionAfterMs: 12_319_000, versions: [] };
    const { out } = await run(['kv', 'metadata', 'get', 'secret/x'], {
      'kv.getMetadata': metadata,
    });
    expect(out).toContain('3h25m19s');
    const answer = { ...written, version: { ...version, deletedAtMs: 9_008_994_879_292_800 } };
    expect((await run(['kv', 'put', 'secret/x', 'a=b'], { 'kv.put': answer })).status).toBe(0);
  });
});

describe('kv list', () => {
  const nothing = { 'kv.list': { names: [], revision: 3, more: false } };

  it('of an empty folder is status 2, like a missing secret', async () => {
    const { status, out, err } = await run(['kv', 'list', 'secret/team'], nothing);
    expect({ status, out }).toEqual({ status: 2, out: '' });
    expect(err).toContain('No value found at secret/team/');
    const json = await run(['kv', 'list', 'secret/team', '--format', 'json'], nothing);
    expect({ status: json.status, out: json.out }).toEqual({ status: 2, out: '' });
    expect(JSON.parse(json.err)).toMatchObject({ error: { code: 'kv.not-found' } });
  });

  it('of a folder that may not be listed shows the way to what may be used', async () => {
    const denied = new StrongroomError('auth.permission-denied', 'Permission denied');
    const answers = (names: readonly string[]) => ({
      'kv.list': denied,
      'namespace.findMount': { type: 'kv' },
      'search.browse': { names },
    });
    const { status, out, err } = await run(['kv', 'list', 'secret/'], answers(['shop/']));
    expect({ status, out }).toEqual({ status: 0, out: 'Keys\n----\nshop/\n' });
    expect(err).toContain('You may not list secret/');
    expect((await run(['kv', 'list', 'secret/'], answers([]))).err).toContain(denied.code);
  });

  it('treats --limit 0 as no limit, and not as one page', async () => {
    const { out } = await run(['kv', 'list', 'secret', '--limit', '0'], {
      'kv.list': ({ after }) => ({ names: [after === '' ? 'a' : 'b'], more: after === '' }),
    });
    expect(out).toBe('Keys\n----\na\nb\n');
  });

  it('of many namespaces is read unsorted, because each sorted page would read all names', async () => {
    const { out } = await run(['namespace', 'list'], {
      'namespace.list': ({ after, anyOrder }) => ({
        namespaces: [{ id: '1', path: anyOrder !== true ? 'sorted' : after === '' ? 'b' : 'a' }],
        more: after === '',
      }),
    });
    expect(out).toMatch(/^Path.*\n-.*\na .*\nb .*\n$/);
  });

  it('of a page after the last name is empty, and no failure', async () => {
    const page = await run(['kv', 'list', 'secret', '--after', 'z', '--format', 'json'], nothing);
    expect(page.status).toBe(0);
    expect(JSON.parse(page.out)).toMatchObject({ names: [] });
  });
});

describe('input that is not text', () => {
  it('is refused where it would be altered silently', async () => {
    const file = join(temporaryFolder(), 'keystore');
    writeFileSync(file, Uint8Array.of(0x61, 0xff, 0x62));
    const { status, err, calls } = await run(['kv', 'put', 'secret/a', `store=@${file}`]);
    expect({ status, calls }).toEqual({ status: 1, calls: [] });
    expect(err).toContain('cli.not-text');
  });
});

describe('null and empty values', () => {
  const values = { a: null, b: '', c: 'n/a', d: 'null', e: '""', f: [], g: [''], h: 'text' };
  const answers = { 'kv.get': { ...secret, data: utf8Bytes(JSON.stringify(values)) } };

  it('look different in a table', async () => {
    const { out } = await run(['kv', 'get', 'secret/x'], answers);
    const [, table = ''] = out.split(' Data ');
    const printed = [...table.matchAll(/^[a-h] +(.*)$/gm)].map(([, text]) => text);
    expect(printed).toEqual(['null', '""', 'n/a', '"null"', '"\\"\\""', '[]', '[""]', 'text']);
  });

  it('are never mistaken for the secret by a script: null is a failure, empty is empty', async () => {
    const field = (name: string, ...more: string[]) =>
      run(['kv', 'get', `-field=${name}`, 'secret/x', ...more], answers);
    expect(await field('a')).toMatchObject({ status: 1, out: '' });
    expect(await field('a', '-format=json')).toMatchObject({ status: 0, out: 'null\n' });
    expect(await field('b')).toMatchObject({ status: 0, out: '' });
    expect(await field('c')).toMatchObject({ status: 0, out: 'n/a' });
  });
});

describe('missing versions', () => {
  it.each(['undelete', 'destroy', 'delete'])(
    'are a failure of kv %s, which names them',
    async (verb) => {
      const operation = verb === 'delete' ? 'kv.deleteVersions' : `kv.${verb}`;
      const args = ['kv', verb, '-versions=1,7', 'secret/x'];
      const { status, err, out } = await run(args, { [operation]: { passedOver: [7] } });
      expect([status, out]).toEqual([2, '']);
      expect(err).toMatch(/No version 7 at secret\/x: .*: 1\n/);
    },
  );
});

describe('kv metadata get', () => {
  it('shows what the mount adds, and when a version is due for deletion', async () => {
    const one = { version: 1, createdAtMs: 1, deletedAtMs: 5_000, destroyed: false };
    const answer = { maxVersions: 0, deleteVersionAfterMs: 5_000, versions: [one] };
    const inForce = { maxVersions: 20, deleteVersionAfterMs: 5_000 };
    const get = async (more: object) =>
      (
        await run(['kv', 'metadata', 'get', 'secret/x'], {
          'kv.getMetadata': { ...answer, ...more },
        })
      ).out;
    const out = await get({ inForce });
    expect(out).toMatch(/^max_versions +20 \(of the mount\)$/m);
    expect(out).toMatch(/^delete_version_after +5s$/m);
    expect(out).toMatch(
      /^1 +1970-01-01T00:00:00.001Z +n\/a +false +1970-01-01T00:00:05.000Z +n\/a$/m,
    );
    expect(out).not.toContain('offline_ttl');
    expect(await get({ inForce: { ...inForce, offlineTtlMs: 28_800_000 } })).toMatch(
      /^offline_ttl +8h \(of the mount\)$/m,
    );
    expect(await get({})).toMatch(/^max_versions +0$/m);
  });
});

describe('kv at a mount without versions', () => {
  const world = {
    'namespace.findMount': { path: 'old', type: 'kv1' },
    'kv.get': new StrongroomError('auth.permission-denied', 'No policy allows this'),
    'kv.put': new StrongroomError('mount.not-found', 'No engine of this type'),
    'kv.move': new StrongroomError('mount.not-found', 'No engine of this type'),
    'kv.undelete': new StrongroomError('mount.not-found', 'No engine of this type'),
    'kv1.get': { data: utf8Bytes('{"pin":7}') },
    'kv1.put': {},
    'kv1.move': { carried: 1 },
  };

  it('has the same commands', async () => {
    const got = await run(['kv', 'get', 'old/db'], world);
    expect([got.status, got.calls.at(-1)]).toEqual([0, ['kv1.get', { mount: 'old', path: 'db' }]]);
    expect(got.out).toMatch(/^pin +7$/m);
    expect(got.out).not.toContain('Metadata');
    expect((await run(['kv', 'put', 'old/db', 'a=1'], world)).out).toBe('Written\n');
    expect((await run(['kv', 'move', 'old/db', 'secret/db'], world)).out).toBe('Moved: 1\n');
  });

  it('explains that the mount has no versions or metadata', async () => {
    for (const args of [
      ['kv', 'undelete', '--versions=1', 'old/db'],
      ['kv', 'put', '--cas=1', 'old/db', 'a=1'],
    ])
      expect((await run(args, world)).err).toContain('stores neither versions nor metadata');
  });

  it('keeps the original refusal if the caller may not see the mount', async () => {
    const denied = new StrongroomError('auth.permission-denied', 'Nothing of it');
    const { err } = await run(['kv', 'get', 'old/db'], { ...world, 'namespace.findMount': denied });
    expect(err).toContain('No policy allows this');
  });
});

it.each([
  [['kv', 'get', 'secret/data/team/db'], 'as in "secret/team/db"'],
  [['kv', 'copy', 'secret/team', 'secret/other'], 'as in "secret/team/"'],
])('a probably mistyped path gets a hint: %j', async (args, help) => {
  const missing = new StrongroomError('kv.not-found', 'Cannot find the secret');
  const { err } = await run(args, { 'kv.get': missing, 'kv.copy': missing });
  expect(err).toContain(help);
});

it('reading a path without a secret says how to list it, and sends no further request', async () => {
  const missing = new StrongroomError('kv.not-found', 'Cannot find the secret');
  const { status, err, calls } = await run(['kv', 'get', 'secret/shop/dev'], { 'kv.get': missing });
  expect(status).toBe(2);
  expect(err).toBe(
    'Error: Cannot find the secret\nCode:  kv.not-found\nNext:  check the path; if it is a folder, list it: "strongroom kv list secret/shop/dev"\n',
  );
  expect(calls.map(([operation]) => operation)).toEqual(['kv.get']);
});

it.each([
  [['kv', 'get', 'secret/data/team/db'], '"strongroom kv list secret/team/"'],
  [['kv', 'get', 'secret/$(reboot)/db'], `"strongroom kv list 'secret/$(reboot)/db'"`],
  [['kv', 'list', 'secret/team/gone'], '"strongroom kv list secret/team/"'],
  [['kv', 'list', 'secret'], 'check the path'],
  [['kv', 'put', '-m', 'apps/kv', "it's$&", 'a=1'], `kv metadata get 'apps/kv/it'\\''s$&'"`],
])("the next step has the user's path, quoted for a shell: %j", async (args, next) => {
  const { err } = await run([...args, '--format=json'], {
    'kv.get': new StrongroomError('kv.not-found', 'Cannot find the secret'),
    'kv.put': new StrongroomError('kv.check-and-set-mismatch', 'Another version is current'),
    'kv.list': { names: [] },
  });
  expect(JSON.parse(err).error).toEqual({
    code: expect.stringMatching(/^kv\./),
    message: expect.any(String),
    next: expect.stringContaining(next),
  });
});
