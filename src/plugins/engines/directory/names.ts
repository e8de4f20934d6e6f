import { readDn } from '../../../outbound/ldap/index.ts';

/** Declares the request field for a role's or library's name, which is not case-sensitive, as in Vault. */
const named = (about: string) =>
  ({
    type: 'string',
    max: 128,
    isName: true,
    folded: (name: string) => name.toLowerCase(),
    about,
  }) as const;
export const roleField = named('The role');
export const setField = named('Name of the library');

/** Normalizes an account's name. Like directories, it ignores case and repeated spaces. */
export function accountKey(username: string): string {
  return username.normalize('NFKC').trim().replace(/\s+/g, ' ').toLowerCase();
}

/** Normalizes a distinguished name or login name for comparisons, however it is escaped or spaced. */
export function dnKey(dn: string): string {
  const parts = readDn(dn)?.map((part) =>
    part.map(([type, value]) => `${type}=${accountKey(value)}`).sort(),
  );
  return JSON.stringify(parts ?? accountKey(dn));
}
