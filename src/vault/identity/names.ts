import { hash } from 'node:crypto';

/** Normalises the names of entities and groups, so that lookups ignore case and Unicode composition. */
export function foldedName(name: string): string {
  return name.trim().normalize('NFC').toLowerCase();
}

/** Hashes an alias name for the index, because names may be anything, such as a URL, and of any length. */
export function aliasKey(name: string): string {
  return hash('sha256', name, 'base64url');
}

/** Whether a name of a signed token may be an email address, which people type in any case. */
export function isAddress(type: string, name: string): boolean {
  return (type === 'jwt' || type === 'oidc') && name.includes('@');
}

/** Whether folding would change more than a name's case. It turns the Kelvin sign into "k", for example. */
export function isLookalike(name: string): boolean {
  return name !== name.trim().normalize('NFC') || /[\u03f4\p{Surrogate}]/u.test(name);
}

/** The key that finds a name whatever its case; undefined if case matters. */
export function anyCaseKey(type: string, name: string): string | undefined {
  // Case doesn't count in a common name (RFC 5280 7.1), but it does in the path of a URI.
  const isCaseless =
    isAddress(type, name) || type === 'github' || (type === 'cert' && !name.includes('://'));
  return isCaseless && !isLookalike(name) ? foldedKey(name) : undefined;
}

/** The key of a folded name. It differs from the key of the same name in its exact spelling. */
export function foldedKey(name: string): string {
  return aliasKey(`any case\0${foldedName(name)}`);
}

/** The index key of a group's alias. It ignores case and Unicode composition, which vary in reported names. */
export function groupAliasKey(name: string): string {
  return aliasKey(foldedName(name));
}
