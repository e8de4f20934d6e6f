import { hash } from 'node:crypto';

/** Normalises the names of entities and groups, so that lookups ignore case and Unicode composition. */
export function foldedName(name: string): string {
  return name.trim().normalize('NFC').toLowerCase();
}

/** Hashes an alias name for the index, because names may be anything, such as a URL, and of any length. */
export function aliasKey(name: string): string {
  return hash('sha256', name, 'base64url');
}

/** Auth methods that accept names in any case and store them in lower case. */
const FOLDING: ReadonlySet<string> = new Set(['userpass', 'ldap']);
/** Auth methods whose names may be email addresses, which people type in any case. */
const OF_ADDRESSES: ReadonlySet<string> = new Set(['jwt', 'oidc']);

/** Converts a name to its auth method's normalised spelling, so that nobody is stored twice. */
export function aliasName(type: string, input: string): string {
  const name = input.trim().normalize('NFC');
  return FOLDING.has(type) ? name.toLowerCase() : input;
}

/** The key that finds a name whatever its case; undefined if case matters. It never equals the key of an exact name. */
export function anyCaseKey(type: string, name: string): string | undefined {
  return OF_ADDRESSES.has(type) && name.includes('@')
    ? aliasKey(`any case\0${foldedName(name)}`)
    : undefined;
}

/** The index key of a group's alias. It ignores case and Unicode composition, which vary in reported names. */
export function groupAliasKey(name: string): string {
  return aliasKey(foldedName(name));
}
