const text = (about: string, max = 4096) => ({ type: 'string', max, about }) as const;
const flag = (about: string) => ({ type: 'bool', about }) as const;

/** Descriptions of the fields for a directory's address and connection, shared by all operations that have them. */
export const connectionTexts = {
  url: {
    ...text(
      'Address, such as "ldaps://directory.example"; with several, separated by commas, the first that responds is used',
    ),
    address: 'url',
    inRules: { isCommaList: true },
  },
  certificate: text("CA certificate of the directory in PEM, instead of the system's CAs", 65_536),
  tlsMinVersion: text('The oldest TLS version: "tls12" or "tls13"'),
  tlsMaxVersion: text('The newest TLS version: "tls12" or "tls13"'),
} as const;

export const connectionFlags = {
  starttls: flag('Start TLS on a plain-text connection, before anything else is sent'),
  insecureTls: flag(
    "Don't verify the directory's certificate; only allowed with the profile vault-compat",
  ),
} as const;

export const connectionTimes = {
  connectionTimeoutMs: {
    type: 'uint64',
    about: 'How long to wait for a connection; at most 10 s',
  },
  requestTimeoutMs: { type: 'uint64', about: 'How long to wait for a response; at most 10 s' },
} as const;
