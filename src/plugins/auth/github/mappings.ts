import {
  changeOf,
  defineOperation,
  type MessageSpec,
  NamedRecords,
  type Operation,
  type ReadsMount,
  revision,
  storeOf,
} from '../../../vault/index.ts';
import { mountField, nameField, namesLike } from '../names.ts';
import { kinds } from './config.ts';
import type { Member } from './github-api.ts';

/** The policies of a team or user, as they were written, because tools compare them. */
interface Mapping {
  readonly policies: readonly string[];
}

/** As in Vault, the mapping of this name applies to every member. */
export const EVERYBODY = 'default';

const request = {
  mount: mountField,
  key: { ...nameField, about: "The team's slug, or the username" },
} as const;
const fields = {
  policies: {
    type: { list: 'string' },
    httpName: ['value', 'policies'],
    toHttp: (names: readonly string[]) => names.join(),
    about: 'Policies',
  },
} as const satisfies MessageSpec;

const records = (what: 'Team' | 'User', kind: number): NamedRecords<Mapping> =>
  new NamedRecords<Mapping>({
    type: 'github',
    what,
    path: `auth/{mount}/map/${what.toLowerCase()}s/{key}`,
    request,
    isCreatedByEither: true,
    names: namesLike(/^[\w-]{1,128}$/, '1 to 128 letters, digits, "_" or "-"'),
    store: storeOf(kind),
    readableFields: fields,
    setting: {
      // The read itself also succeeds if there is no mapping.
      read: (c, { key }) => ({ ...mappings[what].require(c, String(key)) }),
    },
  });
const mappings = { Team: records('Team', kinds.team), User: records('User', kinds.user) };

/** The policies that a member gets for their name and their teams. */
export function mappedPolicies(c: ReadsMount, { login, teams }: Member): readonly string[] {
  return [
    ...[EVERYBODY, ...teams].map((name) => mappings.Team.read(c, name)),
    ...[EVERYBODY, login].map((name) => mappings.User.read(c, name)),
  ].flatMap((mapping) => mapping?.policies ?? []);
}

export function mappingOperations(): readonly Operation[] {
  return Object.entries(mappings).flatMap(([what, named]) => [
    named.put({
      summary: `Sets the policies of a ${what.toLowerCase()} on GitHub`,
      requestFields: changeOf(fields),
      changed: (_, { policies }, before) => ({
        policies: (policies?.items ?? before?.policies ?? [])
          .map((name) => name.trim().toLowerCase())
          .filter((name) => name !== ''),
      }),
      // Vault's clients expect that this can be stored.
      warnings: (_, { policies }) =>
        policies.includes('root')
          ? ['Nobody with this mapping can log in, because no login grants the policy "root"']
          : [],
    }),
    defineOperation({
      name: `github.get${what}`,
      summary: `Shows the policies of a ${what.toLowerCase()} on GitHub`,
      pathTemplate: named.path,
      capability: 'read',
      auth: 'github',
      request,
      response: {
        revision,
        key: { type: 'string', httpUnset: 'left-out', about: 'The name; "": there is no mapping' },
        ...fields,
      },
      run: {
        kind: 'read',
        handle(c, { key }) {
          // Vault's clients expect a response without a key, and not the status 404.
          const found = named.read(c, key);
          return { key: found === undefined ? '' : key, policies: found?.policies ?? [] };
        },
      },
    }),
    named.delete({ delete: `Deletes the mapping of a ${what.toLowerCase()} to policies` }),
    named.list({}),
  ]);
}
