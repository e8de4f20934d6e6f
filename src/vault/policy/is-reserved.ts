/** The first segments of Vault's own paths. Policies couldn't distinguish mounts and namespaces with these names. */
const RESERVED: ReadonlySet<string> = new Set([
  'sys',
  'auth',
  'identity',
  'cubbyhole',
  'audit',
  'agent-registry',
]);

/** Whether no mount and no namespace may have this name, or a path that begins with it. */
export function isReserved(name: string): boolean {
  return RESERVED.has(name);
}
