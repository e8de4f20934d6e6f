import { generateKeyPairSync } from 'node:crypto';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { KeywordFinder } from '../../../src/formats/leak-scanner/keyword-finder.ts';
import { knownTokens } from '../../../src/formats/leak-scanner/rules/known-tokens.ts';
import { TextScanner } from '../../../src/formats/leak-scanner/text-scanner.ts';
import { SeededRandom } from '../../../src/lib/index.ts';
import { ROOT_NAMESPACE } from '../../../src/vault/index.ts';
import { newToken } from '../../../src/vault/tokens/token-name.ts';
import { processorMs } from '../../harness/processor-ms.ts';
import { found, randomText, rulesIn, sampleOf } from './samples.ts';

describe('tokens with a recognisable form', () => {
  it.each(knownTokens.map((rule) => [rule.id, rule] as const))('%s', (id, { pattern }) => {
    const token = sampleOf(new RegExp(`^(?:${pattern.source.replace('(?<secret>', '(?:')})$`));
    const [one, ...others] = found(`first line\nconst grüße = "${token}"; // x\n`);
    expect(others).toEqual([]);
    expect(one).toMatchObject({ rule: id, line: 2 });
    // The column counts characters, not bytes.
    expect(one?.column).toBe(16 + token.indexOf(one?.secret ?? ''));
    expect(one?.endColumn).toBe((one?.column ?? 0) + (one?.secret.length ?? 0));
  });

  it('include our own, in every form', () => {
    for (const form of ['srt', 'hvs'] as const) {
      const token = newToken(new SeededRandom(3), ROOT_NAMESPACE, form);
      expect(found(`export STRONGROOM_TOKEN=${token}`)).toMatchObject([{ secret: token }]);
    }
  });

  it('are not found inside longer words, or in examples', () => {
    const id = `AKIA${'Q7ZXW2MN5PLK3JHG'}`;
    expect(rulesIn(`x ${id} y`)).toEqual(['aws-access-key']);
    expect(rulesIn(`xyz${id}abc`)).toEqual([]);
    expect(rulesIn(`AKIA${'IOSFODNN7'}EXAMPLE`)).toEqual([]);
    expect(rulesIn(`ghp_${'x'.repeat(36)}`)).toEqual([]);
  });
});

describe('secrets that only their name reveals', () => {
  it.each([
    (s: string) => `DB_PASSWORD=${s}`,
    (s: string) => `  password: "${s}"`,
    (s: string) => `{"client_secret":"${s}"}`,
    (s: string) => `{\\"apiKey\\": \\"${s}\\"}`,
    (s: string) => `const authToken = '${s}';`,
    (s: string) => `psql postgres://app:${s}@db.internal/shop`,
    (s: string) => `mysqldump --password ${s} shop`,
    (s: string) => `<password>${s}</password>`,
    (s: string) => `curl -H "Authorization: Bearer ${s}"`,
    (s: string) => `Authorization: Basic ${Buffer.from(`app:${s}`).toString('base64')}`,
    (s: string) => `{"auths":{"r.io":{"auth":"${Buffer.from(`app:${s}`).toString('base64')}"}}}`,
    (s: string) => `curl -s -u admin:${s} https://api.example.org`,
    (s: string) => `mysqldump -uroot -p${s} shop`,
    (s: string) => `+ docker login -u ci -p ${s} registry.example.org`,
    (s: string) => `sshpass -p '${s}' ssh web`,
    (s: string) => `variable "db_password" {\n  type    = string\n  default = "${s}"\n}`,
    (s: string) => `env:\n  - name: DB_PASSWORD\n    value: ${s}`,
    (s: string) => `env:\r\n- name: "API_TOKEN"\r\n  value: "${s}"\r\n`,
    (s: string) => `"environment": [{"name": "DB_PASSWORD", "value": "${s}"}]`,
    (s: string) => `{\\"name\\":\\"DB_PASSWORD\\",\\"value\\":\\"${s}\\"}`,
    (s: string) => `environment = [{ name = "DB_PASSWORD", value = "${s}" }]`,
    (s: string) => `- ParameterKey: DbPassword\n  ParameterValue: ${s}`,
    (s: string) => `<add key="ApiSecret" value="${s}" />`,
    (s: string) => `<add key="ApiSecret" xdt:Transform="Replace" value="${s}" />`,
    (s: string) =>
      `<setting name="DbPassword" serializeAs="String">\n  <value>${s}</value>\n</setting>`,
    (s: string) =>
      `<property>\n  <name>ConnectionPassword</name>\n  <value>${s}</value>\n</property>`,
    (s: string) => `data:\n  config: ${Buffer.from(`password=${s}\n`).toString('base64')}`,
  ])('%s', (line) => {
    const secret = randomText();
    expect(found(line(secret))).toHaveLength(1);
  });

  it.each([
    'password = getPassword(user)',
    'const token = await client.tokenOfCaller();',
    'password: ${{ secrets.DEPLOY_PASSWORD }}',
    'token: "{{ .Values.token }}"',
    'secret: my-application-secret',
    'password=<your password here>',
    'export TOKEN=$VAULT_TOKEN',
    'the token authenticates-the-caller-of-this',
    'tokenEndpoint: https://login.example.com/oauth2/token',
    'api_key = "YOUR_API_KEY_1234567"',
    'postgres://postgres:postgres@localhost/test',
    'password_file: /run/secrets/db-password-2024',
    'token_type = "service", token_ttl = "20m"',
    'secretName: shop-database-credentials-v2',
    'curl -s -u "$API_USER:$API_PASSWORD" https://api.example.org',
    'curl -u admin:password https://api.example.org',
    'mysql -h db -port=3306 -P 3306 -p shop',
    'variable "db_password" {\n  type = string\n  default = "changeme"\n}',
    `checksum/secret: ${'9f3a7c21'.repeat(8)}`,
    '- name: DB_PASSWORD\n  valueFrom:\n    secretKeyRef:\n      name: shop-db-7f9c2',
    '- name: DB_PASSWORD\n  value: $(OTHER_PASSWORD)',
    '- name: DB_PASSWORD_FILE\n  value: /run/secrets/db-2024',
    '{"name": "TOKEN_URL", "value": "https://login.example.com/oauth2/token"}',
    '<add key="ApiSecret" value="#{ApiSecret}#" />',
    'System.Web, Version=4.0.0.0, PublicKeyToken=31bf3856ad364e35',
  ])('%s: is not a secret', (line) => {
    expect(rulesIn(line)).toEqual([]);
  });

  it.each([
    ['a SealedSecret', (s: string) => `encryptedData:\n    password: AgB${s}`],
    ['one with a short key', (s: string) => `encryptedData:\n    password: AQC${s}`],
    ['SOPS', (s: string) => `"password": "ENC[AES256_GCM,data:${s.slice(0, 99)},type:str]"`],
    ['the transit engine', (s: string) => `password: vault:v1:${s.slice(0, 99)}`],
    ['Spring', (s: string) => `password: '{cipher}${s.slice(0, 99)}'`],
  ])('exclude encrypted values: %s', (_, line) => {
    expect(rulesIn(line(randomText(700)))).toEqual([]);
  });

  it('exclude hashes in lock files', () => {
    const line = `"token": "${randomText(40)}"`;
    expect(rulesIn(line, 'web/package.json')).toHaveLength(1);
    expect(rulesIn(line, 'web/package-lock.json')).toEqual([]);
  });
});

it('private keys are found in files and in JSON, unless they have a password', () => {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const pem = String(privateKey.export({ type: 'pkcs8', format: 'pem' }));
  expect(rulesIn(pem)).toEqual(['private-key']);
  expect(rulesIn(JSON.stringify({ private_key: pem }))).toEqual(['private-key']);
  const cipher = { cipher: 'aes-256-cbc', passphrase: randomText() };
  expect(rulesIn(String(privateKey.export({ type: 'pkcs8', format: 'pem', ...cipher })))).toEqual(
    [],
  );
  expect(rulesIn('-----BEGIN PRIVATE KEY-----\n...\n-----END PRIVATE KEY-----')).toEqual([]);
});

it('a line of a certificate that contains "pwd" by chance is no name', () => {
  const next = randomText(64);
  expect(rulesIn(`${'Q7zX'.repeat(15)}pWd3\n${next}\n`)).toEqual([]);
  expect(rulesIn(`pwd\n${next}\n`)).toEqual(['named-secret']);
});

it('a signed token counts until it expires', () => {
  const jwt = (exp: number) =>
    [
      { alg: 'HS256', typ: 'JWT' },
      { sub: 'shop', exp },
    ]
      .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
      .concat(randomText(43))
      .join('.');
  expect(rulesIn(jwt(Date.UTC(2027, 0) / 1000))).toEqual(['jwt']);
  expect(rulesIn(jwt(Date.UTC(2025, 0) / 1000))).toEqual([]);
});

it('a comment allows a secret, in our syntax and in that of gitleaks', () => {
  const line = `password = "${randomText()}"`;
  expect(rulesIn(`${line}\n${line} # strongroom:allow\n${line} // gitleaks:allow`)).toHaveLength(1);
});

it('the keyword search finds the same as a plain search, in any text', () => {
  const words = ['abc', 'abcd', 'bca', 'cab-', 'aaa'];
  const finder = new KeywordFinder(new Map(words.map((word) => [word, [word]])));
  fc.assert(
    fc.property(
      fc.string({ unit: fc.constantFrom('a', 'A', 'b', 'B', 'c', 'C', 'd', '-'), maxLength: 60 }),
      (text) => {
        const seen: string[] = [];
        finder.find(Buffer.from(text), (at, of) => seen.push(...of.map((word) => `${at}${word}`)));
        const lower = text.toLowerCase();
        const wanted = Array.from(lower).flatMap((_, at) =>
          words.filter((word) => lower.startsWith(word, at)).map((word) => `${at}${word}`),
        );
        expect(seen.sort()).toEqual(wanted.sort());
      },
    ),
  );
});

it('a text that was crafted to slow the scanner does not', async () => {
  const key = '-----BEGIN PRIVATE KEY-----';
  const parts = ['password', 'password = ', 'eyJeyJ.', '://a:', key, 'token""'];
  const all = () => parts.forEach((part) => void found(part.repeat(50_000)));
  expect(await processorMs(all)).toBeLessThan(10_000);
});

it('a file of one line is scanned in linear time', async () => {
  const line = (count: number) =>
    Buffer.from(Array.from({ length: count }, () => `{"ü":1,"password":"${randomText()}"}`).join());
  const scanner = new TextScanner({ nowMs: 0 });
  const tookMs = (text: Uint8Array) =>
    processorMs(() =>
      expect(scanner.scan(text, { path: 'a.json' }).at(-1)).toMatchObject({ line: 1 }),
    );
  await tookMs(line(2_000));
  const [some, all] = [line(2_000), line(20_000)];
  expect(await tookMs(all)).toBeLessThan(40 * (await tookMs(some)));
  const [first, second] = scanner.scan(line(2), { path: 'a.json' });
  expect(second?.column).toBe((first?.endColumn ?? 0) + 22);
});
