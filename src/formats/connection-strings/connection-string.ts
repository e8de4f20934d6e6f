/**
 * The parts of a connection string, as they are written. `write` puts them together again, so a text is changed by
 * reading it, replacing a part and writing it, and never by searching in it.
 */
export interface ConnectionString {
  readonly syntax: 'url' | 'keywords' | 'dsn';
  /** The scheme of a URL, or MySQL's network, such as "tcp". */
  readonly scheme: string;
  readonly username: string | undefined;
  readonly password: string | undefined;
  /** With their ports, separated by commas. */
  readonly hosts: string;
  readonly database: string | undefined;
  /** In their order, with repetitions. PostgreSQL's keywords have nothing else. */
  readonly parameters: readonly Parameter[];
  /** A later "@" may end the password or belong to the database. The first is assumed, which hides more. */
  readonly isAmbiguous?: boolean;
}

export interface Parameter {
  /** Decoded. */
  readonly name: string;
  /** Everything before the value, with its "=" if there is one. */
  readonly head: string;
  readonly value: string;
}

/** Replaces the password in an address that is stored or shown. */
export const MASK = '*****';
export const PLACEHOLDERS = { username: '{{username}}', password: '{{password}}' } as const;

export function write(parts: ConnectionString): string {
  const { syntax, scheme, username, password, hosts, database } = parts;
  const pairs = parts.parameters.map(({ head, value }) => head + value);
  if (syntax === 'keywords') return pairs.join('');
  const secret = password === undefined ? '' : `:${password}`;
  const login = username === undefined ? '' : `${username}${secret}@`;
  const path = database === undefined ? '' : `/${database}`;
  const rest = pairs.length === 0 ? path : `${path}?${pairs.join('&')}`;
  if (syntax === 'url') return `${scheme}://${login}${hosts}${rest}`;
  return `${login}${scheme}${hosts && `(${hosts})`}${rest}`;
}

export function parameter(name: string, value: string): Parameter {
  return { name, head: `${name}=`, value };
}

/** Replaces the password, also in the parameters whose names are secret. */
export function withSecrets(
  parts: ConnectionString,
  replace: (written: string) => string,
  isSecret = (name: string): boolean => name === 'password',
): ConnectionString {
  return {
    ...parts,
    password: parts.password && replace(parts.password),
    parameters: parts.parameters.map((one) =>
      isSecret(one.name) ? { ...one, value: replace(one.value) } : one,
    ),
  };
}

export function withoutPassword(parts: ConnectionString): string {
  const masked = (written: string) =>
    isLiteral(valueIn(parts, written), 'password') ? MASK : written;
  return write(withSecrets(parts, masked));
}

/**
 * Whether an address has the user name or password itself, and not a placeholder. The mask is one too, because tools
 * write back what they have read.
 */
export function isLiteral(value: string, name: keyof typeof PLACEHOLDERS): boolean {
  return value !== '' && value !== MASK && value.replace(/\s/g, '') !== PLACEHOLDERS[name];
}

/** The value of a user name, password or keyword. Those in MySQL's form have no escapes. */
export function valueIn({ syntax }: ConnectionString, written = ''): string {
  if (syntax !== 'keywords') return syntax === 'url' ? percentDecoded(written) : written;
  // Before other characters, libpq drops a backslash and Go's driver keeps it, as in "DOMAIN\user".
  return unquoted(written).replace(/\\([\\'\s])/g, '$1');
}

export function unquoted(written: string): string {
  return written.startsWith("'") ? written.slice(1, -1) : written;
}

/** A text with an invalid escape stays as it is. */
export function percentDecoded(written: string): string {
  return hasValidEscapes(written) ? decodeURIComponent(written) : written;
}

export function hasValidEscapes(written: string): boolean {
  try {
    decodeURIComponent(written);
    return true;
  } catch {
    return false;
  }
}
