import type { Entry } from 'ldapts';
import { accountKey } from '../../../formats/ldap-names/index.ts';
import { wrongCredentials } from '../../../vault/index.ts';
import type { LdapConfig } from './config.ts';

/** Active Directory's attribute for NAME@DOMAIN. */
export const PRINCIPAL = 'userPrincipalName';

type Names = Pick<LdapConfig, 'userattr' | 'userfilter' | 'upndomain'>;

/** An attribute that a typed name is compared with, and the text around the name in it. */
interface Comparison {
  readonly attribute: string;
  readonly before: string;
  readonly behind: string;
}

/** Attributes by which the configuration can find a person. */
export function comparisons({ userattr, userfilter, upndomain }: Names): readonly Comparison[] {
  const filter = userfilter.replace(/\{\{\s*\.UserAttr\s*\}\}/g, userattr);
  const inFilter = [
    ...filter.matchAll(/\(([\w;.-]+):?=([^(){}]*)\{\{\s*\.Username\s*\}\}([^(){}]*)\)/g),
  ].map(([, attribute = '', before = '', behind = '']) => ({ attribute, before, behind }));
  const principal = { attribute: PRINCIPAL, before: '', behind: `@${upndomain}` };
  const own = { attribute: userattr, before: '', behind: '' };
  return [...inFilter, ...(upndomain === '' ? [] : [principal]), own];
}

/**
 * Returns a typed name in the directory's own spelling. A directory treats many spellings as equal, but here each would
 * be a separate person, so a disabled person could log in with another spelling.
 * @throws StrongroomError `auth.wrong-credentials` if the directory's spelling can't be determined.
 */
export function nameTyped(config: Names, entry: Entry, typed: string): string {
  const known = comparisons(config).flatMap(({ attribute, before, behind }) =>
    textsOf(entry, attribute).flatMap((text) => {
      const whole = text.toLowerCase();
      const isAround =
        whole.startsWith(before.toLowerCase()) && whole.endsWith(behind.toLowerCase());
      return isAround ? [text.slice(before.length, text.length - behind.length)] : [];
    }),
  );
  // The closest spelling counts, because a less close one may also be somebody else's name.
  const [found] = [(name: string) => name, accountKey, normalised].flatMap((key) =>
    known.filter((candidate) => key(candidate) === key(typed)),
  );
  if (found !== undefined) return found;
  throw wrongCredentials('The directory spells this name differently');
}

/** Removes differences that directories ignore: case, accents, variants of a letter, and invisible characters. */
function normalised(name: string): string {
  return name
    .normalize('NFKD')
    .replace(/[\p{M}\p{Cf}]/gu, '')
    .replace(/\s+/gu, ' ')
    .trim()
    .toLowerCase();
}

export function textsOf(entry: Entry, attribute: string): readonly string[] {
  const name = Object.keys(entry).find(
    (candidate) => candidate.toLowerCase() === attribute.toLowerCase(),
  );
  const value = name === undefined ? [] : entry[name];
  const values = Array.isArray(value) ? value : [value];
  return values.flatMap((item) => (typeof item === 'string' ? [item] : []));
}
