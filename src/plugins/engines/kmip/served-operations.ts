/**
 * The KMIP operations that are served, with their codes (KMIP 1.4, 9.1.3.2.27). `target` is the object that a request
 * is about: an existing one, a new one, one whose id the client has chosen, or none.
 */
export const servedOperations = {
  create: { code: 0x01, capability: 'create', target: 'new' },
  createKeyPair: { code: 0x02, capability: 'create', target: 'new' },
  register: { code: 0x03, capability: 'create', target: 'new' },
  rekey: { code: 0x04, capability: 'create', target: 'existing' },
  locate: { code: 0x08, capability: 'read', target: 'none' },
  check: { code: 0x09, capability: 'read', target: 'existing' },
  get: { code: 0x0a, capability: 'read', target: 'existing' },
  getAttributes: { code: 0x0b, capability: 'read', target: 'existing' },
  getAttributeList: { code: 0x0c, capability: 'read', target: 'existing' },
  addAttribute: { code: 0x0d, capability: 'update', target: 'existing' },
  modifyAttribute: { code: 0x0e, capability: 'update', target: 'existing' },
  deleteAttribute: { code: 0x0f, capability: 'update', target: 'existing', onlyRemoves: true },
  activate: { code: 0x12, capability: 'update', target: 'existing' },
  revoke: { code: 0x13, capability: 'update', target: 'existing', onlyRemoves: true },
  destroy: { code: 0x14, capability: 'delete', target: 'existing' },
  query: { code: 0x18, capability: 'read', target: 'none' },
  discoverVersions: { code: 0x1e, capability: 'read', target: 'none' },
  encrypt: { code: 0x1f, capability: 'read', target: 'existing' },
  decrypt: { code: 0x20, capability: 'read', target: 'existing' },
  import: { code: 0x2a, capability: 'create', target: 'chosen' },
  export: { code: 0x2b, capability: 'read', target: 'existing' },
} as const;

export type ServedName = keyof typeof servedOperations;

export const servedNames = Object.keys(servedOperations) as readonly ServedName[];

/** The older operations that have the same effect. A policy that forbids one of them also forbids this request. */
export function impliedBy(name: ServedName, replaces = false): readonly ServedName[] {
  if (name === 'export') return ['get', 'getAttributes'];
  if (name !== 'import') return [];
  return replaces ? ['register', 'revoke', 'destroy'] : ['register'];
}

/** The name in the role's flag that allows an operation. Vault has no flag for Check, which only compares attributes. */
export function flagNameOf(name: ServedName): string {
  return capitalized(name === 'check' ? 'getAttributes' : name);
}

export function capitalized<Name extends string>(name: Name): Capitalize<Name> {
  return (name.charAt(0).toUpperCase() + name.slice(1)) as Capitalize<Name>;
}
