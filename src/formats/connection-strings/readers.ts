/** One reader for each syntax. It returns undefined for a text of another syntax, and judges no value. */
import {
  type ConnectionString,
  MASK,
  type Parameter,
  PLACEHOLDERS,
  percentDecoded,
} from './connection-string.ts';

/** The login ends before the first "/" or "?" (RFC 3986 3.2). Unlike in `URL`, there may be several hosts. */
const STRICT_URL =
  /^([a-z][\w+.-]*):\/\/(?:([^/?]*)@)?((?:\[[^\]/?@]*\]|[^/?@:[\]]|:\d*(?=\s*(?:[,/?]|$)))*)(?:\/([^?]*))?(?:\?(.*))?$/is;
/** The login ends at the last "@", because people don't escape their passwords. */
const LENIENT_URL = /^([a-z][\w+.-]*):\/\/(?:(.*)@)?([^/?@]*)(?:\/([^?]*))?(?:\?(.*))?$/is;
/** The last "/" begins the database and the last "@" before it ends the login, as in Go's driver. */
const DSN = /^(?!\w+:\/\/)(?:(.*)@)?(?:([\w+]+)(?:\(([^()@]*)\))?)?\/([^/?]*)(?:\?([^/]*))?$/s;
const KEYWORD = /(\s*(\w+)\s*=\s*)('(?:[^'\\]|\\.)*'|(?!')(?:[^\s\\]|\\.)*)(?=\s|$)/gsy;

/** Reads a URL of PostgreSQL, MongoDB or Redis: `scheme://user:password@a:1,b:2/database?name=value`. */
export function readUrl(text: string): ConnectionString | undefined {
  const strict = partsOf(STRICT_URL.exec(text.trim()));
  if (strict !== undefined && !hasStrayAt(strict)) return strict;
  const lenient = partsOf(LENIENT_URL.exec(text.trim()));
  return strict && lenient ? { ...lenient, isAmbiguous: true } : lenient;
}

/** Reads MySQL's form: `user:password@tcp(a:1,b:2)/database?name=value`. */
export function readDsn(text: string): ConnectionString | undefined {
  const [all, login, network = '', ...rest] = DSN.exec(text.trim()) ?? [];
  const parts = all === undefined ? undefined : partsOf([all, network, login, ...rest]);
  return parts && { ...parts, syntax: 'dsn' };
}

/** Reads PostgreSQL's other form: `host=a,b password='it\'s'`. */
export function readKeywords(text: string): ConnectionString | undefined {
  const parameters = [...text.matchAll(KEYWORD)].map(
    ([, head = '', name = '', value = '']): Parameter => ({ name, head, value }),
  );
  const length = parameters.reduce((sum, { head, value }) => sum + head.length + value.length, 0);
  if (parameters.length === 0 || text.slice(length).trim() !== '') return undefined;
  const none = { username: undefined, password: undefined, database: undefined };
  return { syntax: 'keywords', scheme: '', hosts: '', ...none, parameters };
}

/** Reads either form of PostgreSQL. */
export function readPostgres(text: string): ConnectionString | undefined {
  const url = readUrl(text);
  return url && /^postgres(?:ql)?$/.test(url.scheme) ? url : readKeywords(text);
}

export function readQuery(query: string): readonly Parameter[] {
  return query.split('&').map((pair) => {
    const [, head = '', name = '', value = ''] = /^(([^=]*)=?)(.*)$/s.exec(pair) ?? [];
    return { name: percentDecoded(name), head, value };
  });
}

function partsOf(match: readonly (string | undefined)[] | null): ConnectionString | undefined {
  if (match === null) return undefined;
  const [, scheme = '', login, hosts = '', database, query] = match;
  const [, username, password] =
    login === undefined ? [] : (/^([^:]*)(?::(.*))?$/s.exec(login) ?? []);
  const parameters = query === undefined ? [] : readQuery(query);
  return { syntax: 'url', scheme, username, password, hosts, database, parameters };
}

/** Whether an "@" behind the hosts may be the real end of the login. One in a value, such as "user=ana@shop", is not. */
function hasStrayAt({ password, database = '', parameters }: ConnectionString): boolean {
  if (password === MASK || password === PLACEHOLDERS.password) return false;
  return database.includes('@') || parameters.some(({ head }) => head.includes('@'));
}
