/** A flag of `vault`, with its type and description. Parsing, help, completion and the tests use it. */
export interface Flag {
  readonly about: string;
  /**
   * The type of the flag's value. A switch alone means true, and can have "=false" after it. Lists and pairs can be
   * repeated.
   */
  readonly takes: 'switch' | 'text' | 'count' | 'duration' | 'list' | 'pairs';
  readonly choices?: readonly string[];
  /** A second name of the flag. */
  readonly short?: string;
  /** The environment variable with the same effect. */
  readonly variable?: string;
  /** Why the flag is not supported. The command then prints this and does nothing. */
  readonly refused?: string;
}

export type Flags<Name extends string = string> = Readonly<Record<Name, Flag>>;
type More = Partial<Omit<Flag, 'about' | 'takes'>>;

const maker =
  (takes: Flag['takes']) =>
  (about: string, more: More = {}): Flag => ({ about, takes, ...more });

export const isSwitch = maker('switch');
export const text = maker('text');
export const count = maker('count');
export const duration = maker('duration');
export const list = maker('list');
export const pairs = maker('pairs');

export const help = { help: isSwitch('show this help', { short: 'h' }) };

/** The flags that all commands with a server have. */
export const connection = {
  address: text('the address of the server', { variable: 'VAULT_ADDR' }),
  'agent-address': text('the address of an agent, which takes precedence', {
    variable: 'VAULT_AGENT_ADDR',
  }),
  'ca-cert': text('a PEM file with the CA of the server', { variable: 'VAULT_CACERT' }),
  'ca-path': text('a folder of PEM files with CAs', { variable: 'VAULT_CAPATH' }),
  'client-cert': text('a PEM file with a client certificate', {
    variable: 'VAULT_CLIENT_CERT',
  }),
  'client-key': text('a PEM file with the key of the client certificate', {
    variable: 'VAULT_CLIENT_KEY',
  }),
  'tls-server-name': text('the host name in the certificate of the server', {
    variable: 'VAULT_TLS_SERVER_NAME',
  }),
  'tls-skip-verify': isSwitch('accept any certificate, so anybody in between gets the token', {
    variable: 'VAULT_SKIP_VERIFY',
  }),
  'disable-redirects': isSwitch('do not follow redirects', {
    variable: 'VAULT_DISABLE_REDIRECTS',
  }),
  namespace: text('the namespace to work in', { short: 'ns', variable: 'VAULT_NAMESPACE' }),
  header: pairs('a header to send along'),
  mfa: list('the code of a second factor, as METHOD:CODE', { variable: 'VAULT_MFA' }),
  'non-interactive': isSwitch('never ask anything'),
  'policy-override': isSwitch('override soft-mandatory policies; this server has none'),
  'wrap-ttl': duration(
    'wrap the response for this long; "unwrap" reads it once, with the token that is printed',
    { variable: 'VAULT_WRAP_TTL' },
  ),
  'output-curl-string': isSwitch('do nothing, and print the request as a line for curl'),
  'output-policy': isSwitch('do nothing, and print the rule that a policy needs for it'),
} as const satisfies Flags;

export type Connection = keyof typeof connection;

/** The flag of commands that list names. */
export const detailed = { detailed: isSwitch('include the details of each') };

/** The flags of commands that print a response. */
export const printed = {
  field: text('print only the field of this name'),
  format: text('how to print the answer', {
    choices: ['table', 'json', 'yaml', 'pretty'],
    variable: 'VAULT_FORMAT',
  }),
} as const satisfies Flags;
