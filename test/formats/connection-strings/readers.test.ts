import fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  type ConnectionString,
  endpointOf,
  keywordValue,
  MASK,
  percentDecoded,
  postgresServers,
  postgresSettings,
  readDsn,
  readKeywords,
  readLdapUrls,
  readPostgres,
  readServers,
  readUrl,
  valueIn,
  withoutPassword,
  write,
  writePostgres,
} from '../../../src/formats/connection-strings/index.ts';
import { hostOf } from '../../../src/outbound/reach/index.ts';

const SEEDED = { seed: 1, numRuns: 500 };
const unit = fc.constantFrom(
  ...String.raw`aB1é @:/?#&=%+,'"\[]()`.split(''),
  '%41',
  'password=',
  '\n',
);
const odd = fc.string({ unit, minLength: 1, maxLength: 8 });
const servers = fc.array(
  fc.record({
    host: fc.constantFrom('a.example', 'localhost', '192.0.2.1', '::1'),
    port: fc.integer({ min: 1, max: 65_535 }),
  }),
  { minLength: 1, maxLength: 3 },
);
const values = fc.record({ user: odd, password: odd, dbname: odd, note: odd, servers });
type Values = typeof values extends fc.Arbitrary<infer T> ? T : never;

const escaped = encodeURIComponent;
const hostsOf = (one: Values) => one.servers.map(endpointOf).join(',');
const tailOf = ({ dbname, note }: Values) => `/${escaped(dbname)}?note=${escaped(note)}`;

function valuesIn(parts: ConnectionString | undefined) {
  return (
    parts && {
      user: valueIn(parts, parts.username),
      password: valueIn(parts, parts.password),
      dbname: percentDecoded(parts.database ?? ''),
      note: percentDecoded(parts.parameters[0]?.value ?? ''),
      servers: readServers(parts.hosts, 0),
    }
  );
}

function postgresValuesIn(text: string) {
  const parts = readPostgres(text);
  const settings = parts === undefined ? {} : postgresSettings(parts);
  const { user, password, dbname, note } = settings;
  return { user, password, dbname, note, servers: postgresServers(settings) };
}

const FORMS = {
  url: [
    readUrl,
    (one: Values) =>
      `redis://${escaped(one.user)}:${escaped(one.password)}@${hostsOf(one)}${tailOf(one)}`,
  ],
  dsn: [readDsn, (one: Values) => `${one.user}:${one.password}@tcp(${hostsOf(one)})${tailOf(one)}`],
  keywords: [
    readKeywords,
    ({ note, password, user }: Values) =>
      `note=${keywordValue(note)} password = ${keywordValue(password)} user=${keywordValue(user)}`,
  ],
} as const;
/** MySQL's form has no way to write these. */
const writable = values.filter(
  ({ user, password }) => !/:|^\s/.test(user) && !password.startsWith('//'),
);

it.each([
  ['url', readUrl, fc.tuple(fc.constant('a://'), odd, odd)],
  ['dsn', readDsn, fc.tuple(odd, fc.constantFrom('@tcp(a)/', '@/'), odd)],
  ['keywords', readKeywords, fc.tuple(fc.constant('a='), odd, fc.constant(' b ='), odd)],
])('whatever the %s reader accepts is written again as it was', (_, read, pieces) => {
  const texts = pieces.map((all) => all.join('').trim()).filter((text) => read(text) !== undefined);
  fc.assert(
    fc.property(texts, (text) => {
      const parts = read(text);
      expect(parts && write(parts)).toBe(text);
    }),
    SEEDED,
  );
});

it.each(['url', 'dsn'] as const)('every value in a %s arrives', (syntax) => {
  const [read, textOf] = FORMS[syntax];
  fc.assert(
    fc.property(writable, (one) => {
      expect(valuesIn(read(textOf(one)))).toEqual(one);
    }),
    SEEDED,
  );
});

it.each([true, false])("every value of PostgreSQL's settings arrives, as a URL: %s", (asUrl) => {
  fc.assert(
    fc.property(values, fc.boolean(), ({ servers: listed, ...named }, hasSocket) => {
      const all = hasSocket ? [...listed, { host: '/run/my db', port: 1 }] : listed;
      const host = all.map((one) => one.host).join(',');
      const port = all.map((one) => one.port).join(',');
      const text = writePostgres({ ...named, host, port }, asUrl);
      expect(postgresValuesIn(text)).toEqual({ ...named, servers: all });
    }),
    SEEDED,
  );
});

it.each(['url', 'dsn', 'keywords'] as const)(
  'the mask in a %s replaces the whole password, and nothing else',
  (syntax) => {
    const [read, textOf] = FORMS[syntax];
    fc.assert(
      fc.property(writable, (one) => {
        const parts = read(textOf(one));
        expect(parts && withoutPassword(parts)).toBe(textOf({ ...one, password: MASK }));
      }),
      SEEDED,
    );
  },
);

it('a password without escapes is hidden, unless its end looks like a parameter', () => {
  fc.assert(
    fc.property(
      odd.filter((password) => !/\?.*=/s.test(password)),
      (password) => {
        const parts = readUrl(`postgresql://ana:${password}@db.example/shop`);
        expect(parts && withoutPassword(parts)).toBe('postgresql://ana:*****@db.example/shop');
      },
    ),
    SEEDED,
  );
  expect(readUrl('postgresql://ana:pw@db.example/a@b')?.isAmbiguous).toBe(true);
});

it.each([
  'postgresql://db.example/shop?user=ana@other.example',
  'postgresql://ana:pw@db.example/shop?application_name=a@other.example',
  'postgresql://{{username}}:{{password}}@db.example/shop@other.example',
])('the host of %s is db.example', (text) => {
  expect(readUrl(text)?.hosts).toBe('db.example');
});

it("an LDAP URL leads the guard, the library's own reader and the socket to one host", () => {
  const name = fc.string({
    unit: fc.constantFrom(...'aBé1.@?#\\'.split(''), '%41', '[::1]'),
    maxLength: 6,
  });
  const texts = fc
    .tuple(name, fc.constantFrom('', ':443', ':636/'))
    .map(([host, end]) => `ldaps://${host}${end}`);
  const read = texts.map((text) => readLdapUrls(text)[0]).filter((one) => one !== undefined);
  fc.assert(
    fc.property(read, ({ url, host }) => {
      expect(hostOf(url)).toBe(host.replace(/\.$/, ''));
      expect(new URL(url).hostname).toBe(host.includes(':') ? `[${host}]` : host);
    }),
    SEEDED,
  );
  expect(readLdapUrls('ldap://A.example:389, ldaps://a.example:443,a.example')).toEqual([
    { url: 'ldap://a.example:389', isSecure: false, host: 'a.example', server: 'a.example' },
    { url: 'ldaps://a.example:443', isSecure: true, host: 'a.example', server: 'a.example:443' },
    undefined,
  ]);
});
