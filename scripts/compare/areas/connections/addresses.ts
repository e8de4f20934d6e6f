/** Generates PostgreSQL's addresses without our own writer. Each names its hosts, so no driver looks for a default server. */
import fc from 'fast-check';
import { marked } from '../../search/index.ts';

/** Each has a database of its name. */
export const USERS = {
  admin: marked('plain'),
  Admin_2: `${marked('mail')}@b:c&d=e+f$`,
  'ana@shop': `${marked('url')}/a?b#c%41`,
  "o'neil é": `${marked('quotes')} a'b\\c"`,
  'DOMAIN\\ana': `${marked('escape')}\\n%zz`,
} as const;
/** pg_hba.conf refuses TLS for "plain", and requires it for "secure". */
export const DATABASES = ['shop', 'plain', 'secure', 'my shop', 'a+b', "é/'?%41", 'a@b'] as const;

export interface Address {
  readonly syntax: 'postgresql' | 'postgres' | 'keywords';
  readonly user: keyof typeof USERS;
  /** Where the login is: in the request's fields, with placeholders in the address, or only in the address. */
  readonly login: 'fields' | 'address';
  /** The parts that a URL has as parameters. Keywords have all of them so. */
  readonly inQuery: readonly ('login' | 'hosts' | 'ports')[];
  readonly hosts: readonly Host[];
  /** The path of a URL. */
  readonly database: string;
  readonly parameters: readonly (readonly [string, string])[];
  /** Sorts the parameters. */
  readonly order: readonly number[];
  /** Three styles in which people and libraries escape values. */
  readonly style: 'thorough' | 'sparing' | 'other';
}

/** The server with TLS by its address, by a name that its certificate lacks and by its socket, one without TLS, and none. */
const HOSTS = ['tls', 'tls by name', 'socket', 'no tls', 'closed'] as const;
type Host = (typeof HOSTS)[number];
export type Locations = Readonly<Record<Host, { readonly host: string; readonly port: number }>>;

const one = fc.constantFrom;
const named = (names: readonly string[], values: readonly string[]) =>
  fc.tuple(one(...names), one(...values));
const SSLMODES = ['', 'disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full'];
const parameter = fc.oneof(
  { weight: 8, arbitrary: named(['sslmode'], SSLMODES) },
  { weight: 3, arbitrary: named(['dbname', 'database'], [...DATABASES, '', '{{username}}']) },
  {
    weight: 2,
    arbitrary: named(
      ['application_name'],
      ['app', 'a b', 'a@b', "it's", 'a=b&c', 'a\\b', 'password=a'],
    ),
  },
  named(['search_path'], ['public', 'a, public', '"$user",public']),
  named(['options'], ['-c search_path=a', '-csearch_path=b -c work_mem=5MB']),
  named(['sslrootcert'], ['system', '']),
  named(['connect_timeout', 'sslsni', 'statement_cache_capacity'], ['1', '10']),
  named(['target_session_attrs'], ['any', 'read-write', 'primary']),
  named(['sslmode', 'unknown'], ['REQUIRE', 'true']),
);

export const addresses: fc.Arbitrary<Address> = fc.record({
  syntax: one('postgresql', 'postgres', 'keywords'),
  user: one('admin', 'admin', ...(Object.keys(USERS) as Address['user'][])),
  login: one('fields', 'address'),
  inQuery: fc.oneof(
    fc.constant([]),
    fc.subarray<Address['inQuery'][number]>(['login', 'hosts', 'ports']),
  ),
  hosts: fc.oneof(
    fc.constant<Host[]>(['tls']),
    fc.array(one(...HOSTS), { minLength: 1, maxLength: 3 }),
  ),
  database: one('shop', '', '', 'none', ...DATABASES),
  parameters: fc.array(parameter, { maxLength: 3 }),
  order: fc.array(fc.nat(9), { maxLength: 8 }),
  style: one('thorough', 'sparing', 'other'),
});

export function textOf(address: Address, locations: Locations): string {
  const { syntax, user, database, style } = address;
  const isUrl = syntax !== 'keywords';
  const isInQuery = (part: Address['inQuery'][number]) => !isUrl || address.inQuery.includes(part);
  const servers = address.hosts.map((host) => locations[host]);
  const [name, password] =
    address.login === 'fields' ? ['{{username}}', '{{password}}'] : [user, USERS[user]];
  const hasHostParameter = isInQuery('hosts') || address.hosts.includes('socket');
  const hasPortParameter = hasHostParameter || isInQuery('ports');
  const pairs: (readonly [string, string])[] = [...address.parameters];
  if (isInQuery('login')) pairs.push(['user', name], ['password', password]);
  if (hasHostParameter) pairs.push(['host', servers.map(({ host }) => host).join(',')]);
  if (hasPortParameter) pairs.push(['port', servers.map(({ port }) => port).join(',')]);
  if (!isUrl && database !== '') pairs.push(['dbname', database]);
  const sorted = inOrder(pairs, address);
  if (!isUrl)
    return sorted
      .map(([key, value]) => `${key}${style === 'other' ? ' = ' : '='}${inKeywords(value, style)}`)
      .join(' ');

  const login = isInQuery('login') ? '' : `${inUrl(name, style)}:${inUrl(password, style)}@`;
  const hosts = hasHostParameter
    ? []
    : servers.map(({ host, port }) => (hasPortParameter ? host : `${host}:${port}`));
  const inValue = (value: string) =>
    inUrl(value, style).replaceAll('%20', style === 'other' ? '+' : '%20');
  const query = sorted.map(([key, value]) => `${key}=${inValue(value)}`).join('&');
  const path = database === '' && style === 'sparing' ? '' : `/${inUrl(database, style)}`;
  return `${syntax}://${login}${hosts.join(',')}${path}${query && `?${query}`}`;
}

export function inOrder<T>(items: readonly T[], { order }: Address): readonly T[] {
  const ranked = items.map((item, at) => ({ item, rank: order[at] ?? 0 }));
  return ranked.sort((a, b) => a.rank - b.rank).map(({ item }) => item);
}

function inUrl(value: string, style: Address['style']): string {
  if (value.startsWith('{{')) return value;
  const escaped = encodeURIComponent(value);
  return style === 'sparing' ? escaped.replace(/%(?:40|2C|3D|24)/g, decodeURIComponent) : escaped;
}

function inKeywords(value: string, style: Address['style']): string {
  // Vault may insert an empty name, and would then take the hosts for this value and look for a server of this machine.
  if (value === '{{username}}') return `'${value}'`;
  if (style === 'sparing' && /^[^\s']\S*$/.test(value)) return value;
  const escaped = value.replace(/['\\]/g, '\\$&');
  return style === 'other' && /^\S+$/.test(value) ? escaped : `'${escaped}'`;
}
