import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import {
  ConsulTemplate,
  type ConsulTemplateOptions,
  type Need,
} from '../../../src/delivery/templates/index.ts';
import { parseExactly } from '../../../src/lib/index.ts';

const app = `{"request_id":"1","lease_id":"","lease_duration":0,"renewable":false,"data":{"data":{
  "user":"ana","pass":"x<&>y","port":5432,"ratio":1.10,"id":12345678901234567890,"hosts":["a","b"],
  "limits":{"z":1,"a":true},"none":null},"metadata":{"version":3}}}`;
const login = `{"lease_id":"db/creds/x/1","lease_duration":3600,"renewable":true,
  "data":{"username":"v-ana","password":"s3cr3t"}}`;
const answers: Readonly<Record<string, unknown>> = {
  'secret kv/app': parseExactly(app),
  'secret db/creds/x': parseExactly(login),
  'secret sys/health': { initialized: true, version: '1' },
  'list kv': { data: { keys: ['b/', 'a'] } },
  'file /etc/motd': Buffer.from(' hello\n'),
};
const known = ({ kind, path }: Need) => answers[`${kind} ${path}`];
const template = (text: string, options: Partial<ConsulTemplateOptions> = {}) =>
  new ConsulTemplate(text, { env: { NAME: 'ana', EMPTY: '', VAULT_ADDR: 'here' }, ...options });

function rendered(text: string, options?: Partial<ConsulTemplateOptions>): string {
  const result = template(text, options).render(known);
  if ('missing' in result) throw new Error(`missing: ${JSON.stringify(result.missing)}`);
  return result.bytes.toString();
}

function missing(text: string, answered = known): readonly Need[] {
  const result = template(text).render(answered);
  return 'missing' in result ? result.missing : [];
}

describe('a template reads first, and is rendered then', () => {
  test('the secrets that it names are requested at once, and nothing else', () => {
    const text = `{{ with secret "a" }}{{ .Data.x }}{{ secret "b" "n=1" " m = 2 " }}{{ end }}
      {{ range secrets "/c/" }}{{ secret "d" }}{{ end }}{{ if env "NAME" }}{{ secret "e" }}{{ end }}
      {{ secret (printf "f/%s" (env "NAME")) }}{{ file "/g" }}{{ template "t" }}
      {{ define "t" }}{{ pkiCert "pki/issue/h" "common_name=h" }}{{ end }}`;
    expect(missing(text, () => undefined)).toEqual([
      { kind: 'secret', path: 'a' },
      { kind: 'secret', path: 'b', written: { n: '1', m: '2' } },
      { kind: 'list', path: 'c' },
      { kind: 'secret', path: 'f/ana' },
      { kind: 'file', path: '/g' },
      { kind: 'certificate', path: 'pki/issue/h', written: { common_name: 'h' } },
    ]);
  });

  test('a secret that only an answer names is requested after that answer', () => {
    const text = '{{ range secrets "kv" }}{{ secret (printf "kv/%s" .) }}{{ end }}';
    expect(missing(text)).toEqual([{ kind: 'secret', path: 'kv/a' }]);
  });

  test('an answer with only data is marked as such', () => {
    expect(rendered('{{ with secret "sys/health" }}{{ .Data.version }}{{ end }}')).toBe('1');
  });

  test('an answer can be used any number of times, and is reported once', () => {
    const result = template('{{ secret "kv/app" }}{{ secret "/kv/app/" }}{{ env "NAME" }}').render(
      known,
    );
    expect(result).toMatchObject({ used: [{ kind: 'secret', path: 'kv/app' }] });
  });
});

describe('values come out as consul-template writes them', () => {
  test.each([
    [
      '{{ with secret "kv/app" }}{{ .Auth }} {{ .WrapInfo }} {{ .Data.nope }}{{ end }}',
      '<nil> <nil> <no value>',
    ],
    ['{{ printf "%#v" nil }} {{ printf "%#v" (secret "kv/app").Data.data.none }}', '<nil> <nil>'],
    ['{{ sprig_sha512sum "" | sprig_trunc 8 }}', 'cf83e135'],
    [
      '{{ sprig_atoi "9007199254740993" }} {{ sprig_atoi "-9223372036854775807" }} {{ sprig_atoi "+010" }}',
      '9007199254740993 -9223372036854775807 10',
    ],
    [
      '{{ sprig_atoi "9223372036854775808" }} {{ sprig_atoi "-9223372036854775809" }} {{ sprig_atoi "1.5" }}',
      '9223372036854775807 -9223372036854775808 0',
    ],
    ['{{ with secret "kv/app" }}{{ .Data.data.user }}:{{ .Data.data.pass }}{{ end }}', 'ana:x<&>y'],
    [
      '{{ with (secret "kv/app").Data.data }}{{ .port }} {{ .ratio }} {{ .id }}{{ end }}',
      '5432 1.10 12345678901234567890',
    ],
    [
      '{{ with (secret "kv/app").Data.data }}{{ .hosts }} {{ .limits }} {{ .none }}{{ end }}',
      '[a b] map[a:true z:1] <no value>',
    ],
    [
      '{{ with secret "db/creds/x" }}{{ .LeaseID }} {{ .LeaseDuration }} {{ .Renewable }}{{ end }}',
      'db/creds/x/1 3600 true',
    ],
    ['{{ (secret "kv/app").Data.data.nope }}', '<no value>'],
    ['{{ range secrets "kv" }}{{ . }},{{ end }}', 'a,b/,'],
    ['{{ file "/etc/motd" | trimSpace }}', 'hello'],
    ['{{ env "NAME" }}{{ env "NONE" }}{{ env "BAO_ADDR" }}', 'anahere'],
    ['{{ envOrDefault "NONE" "x" }}{{ envOrDefault "EMPTY" "x" }}', 'x'],
    ['{{ (secret "kv/app").Data.data.limits | toJSON }}', '{"a":true,"z":1}'],
  ])('%s', (text, expected) => {
    expect(rendered(text, { isStrict: false })).toBe(expected);
  });

  test('a file in Base64 comes out as it was', () => {
    const bytes = Buffer.from([0xff, 0xfe, 0, 0x80, 0xc3, 0xa4, 0xf0, 0x9f]);
    const result = template(`{{ base64Decode "${bytes.toString('base64')}" }}`).render(known);
    expect(result).toMatchObject({ bytes });
  });

  test('a value that looks like a template is not evaluated', () => {
    const answer = { data: { x: '{{ env "NAME" }}' } };
    const result = template('{{ (secret "a").Data.x }}').render(() => answer);
    expect(result).toMatchObject({ bytes: Buffer.from('{{ env "NAME" }}') });
  });

  test('writeToFile returns the content for another file', () => {
    const result = template(
      '{{ "key" | writeToFile "/k" "web" "" "0400" }}{{ writeToFile "/l" "" "" "0644" "append,newline" "x" }}',
    ).render(known);
    expect(result).toMatchObject({
      bytes: Buffer.alloc(0),
      files: [
        { path: '/k', user: 'web', mode: 0o400, isAppended: false, bytes: Buffer.from('key') },
        { path: '/l', user: '', mode: 0o644, isAppended: true, bytes: Buffer.from('x\n') },
      ],
    });
  });
});

describe('an error is reported with its position', () => {
  test.each([
    ['\n{{ key "a" }}', 'line 2: key reads from Consul, which is not supported'],
    ['{{ nomadVar "a" }}', 'line 1: nomadVar reads from Nomad'],
    ['{{ nope }}', 'line 1: function "nope" not defined'],
  ])('%j before any request', (text, why) => {
    expect(() => template(text)).toThrow(why);
  });

  test.each([
    ['\n{{ mustEnv "NONE" }}', {}, 'line 2: mustEnv: the environment variable NONE is not set'],
    ['{{ secret "a" "b" }}', {}, 'line 1: secret: what follows the path must be "name=value"'],
    [
      '{{ secret "kv/app" }}',
      { forbidden: ['secret'] },
      'the configuration of this template forbids it',
    ],
    [
      '{{ with secret "kv/app" }}\n{{ .Data.data.nope }}{{ end }}',
      { isStrict: true },
      'line 2: .Data.data of secret "kv/app" has no key "nope"',
    ],
    ['{{ (secret "kv/app").Data.none.x }}', {}, '(..).Data.none of secret "kv/app" is missing'],
  ])('%j when it is rendered', (text, options, why) => {
    expect(() => template(text, options).render(known)).toThrow(why);
  });
});

describe('a missing key', () => {
  const inSecret = (text: string) =>
    rendered(`{{ with (secret "kv/app").Data.data }}${text}{{ end }}`);

  test.each([
    '{{ .nope }}',
    '{{ .none }}',
    '{{ index . "nope" }}',
    '{{ $value := .nope }}{{ $value }}',
    '{{ printf "%s" .nope }}',
    '{{ .nope | toJSON }}',
    '{{ .nope | sprig_quote }}',
    '{{ sprig_int .nope }}',
    '{{ or .nope .neither }}',
    '{{ sprig_coalesce .nope .neither }}',
  ])('is not printed: %s', (text) => {
    expect(() => inSecret(text)).toThrow(/has no (?:key|value)/);
  });

  test.each([
    [
      '{{ if .nope }}a{{ else }}b{{ end }}{{ with .nope }}a{{ end }}{{ range .nope }}a{{ end }}',
      'b',
    ],
    [
      '{{ or .nope .user }} {{ .nope | sprig_default "x" }} {{ not (index . "nope") }}',
      'ana x true',
    ],
    ['{{ $value := .nope }}{{ eq $value "a" }} {{ .none | toJSON }}', 'false null'],
  ])('can be tested and replaced: %s', (text, expected) => {
    expect(inSecret(text)).toBe(expected);
  });
});

describe('a sandbox', () => {
  const folder = mkdtempSync(join(tmpdir(), 'templates-'));
  const inside = join(folder, 'inside');
  mkdirSync(inside);
  writeFileSync(join(folder, 'secret'), 'x');
  writeFileSync(join(inside, 'plain'), 'x');
  symlinkSync(join(folder, 'secret'), join(inside, 'link'));
  afterAll(() => rmSync(folder, { recursive: true }));
  const read = (path: string) =>
    template(`{{ file "${path}" }}`, { sandbox: inside }).render(() => 'read');

  test('lets files in it be read, and no others', () => {
    expect(read(join(inside, 'plain'))).toMatchObject({ bytes: Buffer.from('read') });
    for (const path of [join(folder, 'secret'), join(inside, 'link'), `${inside}/../secret`])
      expect(() => read(path)).toThrow('outside sandbox_path');
    expect(() => read(join(inside, 'none'))).toThrow('does not exist');
  });
});
