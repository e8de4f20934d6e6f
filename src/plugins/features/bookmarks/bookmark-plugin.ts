import { DAY_MS } from '../../../lib/index.ts';
import { identityKind } from '../../../vault/identity/index.ts';
import { defineOperation, type Plugin, type ReadContext, revision } from '../../../vault/index.ts';
import { NamespaceRecords } from '../../../vault/records/index.ts';

const RECENT_MAX = 12;
const FAVOURITES_MAX = 100;
const FORGOTTEN_MS = 180 * DAY_MS;

interface Bookmarks {
  /** Recently opened secrets, the latest first. */
  readonly recent: readonly string[];
  /** Marked secrets, the latest last. */
  readonly favourites: readonly string[];
}

const none: Bookmarks = { recent: [], favourites: [] };
const paths = { type: { list: 'string' }, sensitive: true } as const;
const response = {
  revision,
  recent: {
    ...paths,
    about: `The last ${RECENT_MAX} secrets that the caller has opened, latest first`,
  },
  favourites: { ...paths, about: 'The secrets that the caller has marked' },
} as const;

/**
 * `bookmark.*`: the secrets that a person has opened or marked. They are stored here because a browser would show them
 * to others who use it. No operation shows them to anybody else.
 */
export function bookmarkPlugin(): Plugin {
  return {
    kind: 'system',
    type: 'bookmark',
    about: 'Secrets that a user has opened or marked, shown only to them.',
    actions: ['put'],
    operations: [
      defineOperation({
        name: 'bookmark.list',
        summary: 'Lists the secrets that the caller has opened or marked in the console',
        pathTemplate: 'sys/bookmarks',
        capability: 'none',
        request: {},
        response,
        run: { kind: 'read', handle: (c) => bookmarksOf(c) },
      }),
      defineOperation({
        name: 'bookmark.put',
        summary: 'Notes that the caller has opened a secret, or marks it as a favourite',
        pathTemplate: 'sys/bookmarks',
        // No capability is needed, because bookmarks belong to the caller and grant no access.
        capability: 'none',
        addsData: true,
        request: {
          path: {
            type: 'string',
            sensitive: true,
            max: 4096,
            about: 'With its mount, such as "secret/team/db"; a folder ends with "/"',
          },
          favourite: {
            type: 'bool',
            optional: true,
            about: 'Marks it, or removes the mark; absent: it was only opened',
          },
        },
        response,
        run: {
          kind: 'write',
          handle(c, { path, favourite }) {
            const before = bookmarksOf(c);
            const { recent, favourites } = before;
            if (favourite === undefined && recent[0] === path) return before;
            const withoutIt = (all: readonly string[]) => all.filter((entry) => entry !== path);
            const changed: Bookmarks =
              favourite === undefined
                ? { favourites, recent: [path, ...withoutIt(recent)].slice(0, RECENT_MAX) }
                : {
                    recent,
                    favourites: [...withoutIt(favourites), ...(favourite ? [path] : [])].slice(
                      -FAVOURITES_MAX,
                    ),
                  };
            const expiresAtMs = c.nowMs + (c.caller.identity ? FORGOTTEN_MS : DAY_MS);
            records.write(c.storage, c.namespace.uuid, recordPathOf(c), changed, expiresAtMs);
            return changed;
          },
        },
      }),
    ],
    records: {
      bookmarks: {
        number: identityKind.bookmarks,
        inRestore: 'data',
        ended: ({ namespace, transact }, at) =>
          transact((storage) => records.delete(storage, namespace, at)),
      },
    },
  };
}

const records = new NamespaceRecords<Bookmarks>(identityKind.bookmarks);

function bookmarksOf(c: ReadContext): Bookmarks {
  return records.read(c.storage, c.namespace.uuid, recordPathOf(c)) ?? none;
}

/**
 * Returns where a caller's bookmarks are stored. Tokens without an identity have their own, for a day. An agent that
 * acts for a person doesn't see that person's, because no policy limits this.
 */
function recordPathOf({ caller }: ReadContext): readonly string[] {
  return [(caller.actor ?? caller.identity)?.id ?? caller.hash];
}
