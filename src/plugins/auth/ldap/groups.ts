import type { Client, Entry } from 'ldapts';
import { dnKey, readDn } from '../../../formats/ldap-names/index.ts';
import type { StrongroomError } from '../../../lib/index.ts';
import { resultCodeOf, resultCodes } from '../../../outbound/ldap/index.ts';
import { pluginError, withCheck } from '../../../vault/index.ts';
import type { LdapConfig } from './config.ts';
import { filled } from './filter.ts';
import { tokenGroupsOf } from './token-groups.ts';
import { textsOf } from './typed-name.ts';

/** Limit for the groups of one person, because the mount's policies are looked up for each. */
const GROUPS_MAX = 5_000;
const PAGE = 500;

/**
 * Returns the names of all groups of a person. A partial list is unsafe, because policies can also deny access.
 * @throws StrongroomError `ldap.unavailable` if the directory returns only some of them.
 */
export async function groupsOf(
  client: Client,
  config: LdapConfig,
  dn: string,
  username: string,
): Promise<readonly string[]> {
  const { groupattr } = config;
  const search = config.useTokenGroups
    ? tokenGroupsOf(client, config, dn)
    : filteredGroups(client, config, dn, username);
  const found = await search.catch((error: unknown) => {
    throw resultCodeOf(error) === resultCodes.sizeLimitExceeded ? incomplete() : error;
  });
  const names = new Set(found.flatMap((entry) => namesIn(entry, groupattr, dn)));
  if (names.size > GROUPS_MAX) throw incomplete();
  return [...names];
}

async function filteredGroups(
  client: Client,
  { groupdn, groupfilter, groupattr }: LdapConfig,
  dn: string,
  username: string,
): Promise<readonly Entry[]> {
  if (groupdn === '' || groupfilter === '') return [];
  // With a `sizeLimit`, the library would hide that there are more.
  const pages = client.searchPaginated(groupdn, {
    scope: 'sub',
    filter: filled(groupfilter, { UserDN: dn, Username: username }),
    paged: { pageSize: PAGE },
    attributes: [groupattr],
    derefAliases: 'never',
  });
  const found: Entry[] = [];
  for await (const { searchEntries } of pages) {
    found.push(...searchEntries);
    if (found.length > GROUPS_MAX) throw incomplete();
  }
  return found;
}

/** The groups that an entry names. Without the attribute, it is a group itself, unless it is the person. */
function namesIn(entry: Entry, attribute: string, personDn: string): readonly string[] {
  const texts = allTextsOf(entry, attribute);
  const isUnnamed = texts.length === 0 && dnKey(entry.dn) !== dnKey(personDn);
  return (isUnnamed ? [entry.dn] : texts).map((text) => groupName(entry, text));
}

/** Reads all values of an attribute. Active Directory sends long lists in ranges (MS-ADTS 3.1.1.3.1.3.3). */
function allTextsOf(entry: Entry, attribute: string): readonly string[] {
  const part = `${attribute};range=`.toLowerCase();
  if (Object.keys(entry).some((name) => name.toLowerCase().startsWith(part))) throw incomplete();
  return textsOf(entry, attribute);
}

function incomplete(): StrongroomError {
  const failure = pluginError(
    'ldap.unavailable',
    "Cannot determine the user's groups: the directory returns only some of them",
  );
  const check = `Raise the directory's size limit for binddn, or let groupfilter find fewer groups (at most ${GROUPS_MAX})`;
  return withCheck(failure, check);
}

/** The name of the group to which a value of an entry refers. A group's own name may only look like a reference. */
function groupName(entry: Entry, value: string): string {
  return value === nameIn(entry.dn) ? value : (nameIn(value) ?? value);
}

/** The value of the first part of a distinguished name; the common name if that part has several. */
function nameIn(dn: string): string | undefined {
  const [own = [], parent] = readDn(dn) ?? [];
  const [, name] = own.find(([type]) => type === 'cn') ?? own[0] ?? [];
  return parent && name;
}
