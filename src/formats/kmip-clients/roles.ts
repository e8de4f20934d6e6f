/** The everyday operations, as a role's flags spell them. */
export const OPERATIONS = (
  'Query DiscoverVersions Create CreateKeyPair Register Rekey Locate Get GetAttributes GetAttributeList ' +
  'AddAttribute ModifyAttribute DeleteAttribute Activate Revoke Destroy Encrypt Decrypt'
).split(' ');

/** The operations that move keys between servers. No product's role has them. */
export const MOVES = ['Import', 'Export'];

const YEAR_MS = 365 * 86_400_000;

/** The settings of a new mount. Its CA and its clients use RSA, because many products accept nothing else. */
export const firstConfig = { tlsCaKeyType: 'rsa', tlsCaKeyBits: 3072 } as const;

/** The fields of a role that allows exactly these operations. */
export function newRole(operations: readonly string[], tlsClientTtlMs = YEAR_MS) {
  const flags = Object.fromEntries(operations.map((name) => [`operation${name}`, true]));
  return { ...flags, tlsClientKeyType: 'rsa', tlsClientKeyBits: 2048, tlsClientTtlMs };
}

export function allowedOperations(role: Readonly<Record<string, unknown>>): readonly string[] {
  const everyday = OPERATIONS.filter(
    (name) => role['operationAll'] === true || role[`operation${name}`] === true,
  );
  return [...everyday, ...MOVES.filter((name) => role[`operation${name}`] === true)];
}

/** The name that becomes the subject of a server's certificate: the first that isn't loopback. */
export function commonNameOf(names: readonly string[]): string | undefined {
  return names.find((name) => !/^(localhost|127\.[\d.]+|::1)$/.test(name));
}
