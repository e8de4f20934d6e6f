import { invalidRequest } from '../../../lib/index.ts';
import {
  CallerRights,
  defineOperation,
  type MessageOf,
  NEEDS_WRITE,
  type Plugin,
  type ReadContext,
  type VaultCore,
} from '../../../vault/index.ts';
import { PAGE_LIMIT_MAX } from '../../../vault/plugin/index.ts';
import { folderPath } from '../../../vault/policy/index.ts';
import { lastReaderOf, usersOf } from '../drift/stored-deliveries.ts';
import { SearchPauses } from '../indexing/search-pauses.ts';
import { warningsOf } from '../search/visible-secrets.ts';
import { type Chosen, chooseSecrets, type Order, orders, positionOf } from './choose-secrets.ts';
import * as messages from './inventory-messages.ts';
import type { InventoryDeps } from './inventory-names.ts';
import { namespaceKeys } from './namespace-keys.ts';
import { isAnything, type Moment, problemsOf } from './problems.ts';
import { endingsOf, lastRoundMs, readsKnownSince } from './stored-endings.ts';

/** Maximum time to index recent writes before a search. */
const CATCH_UP_MS = 30;

/** `inventory.*`: lists secrets with their owner, age, last reader and end. */
export function inventoryPlugin(deps: InventoryDeps, core: VaultCore): Plugin {
  const alone = new OneAtATime();
  return {
    kind: 'system',
    type: 'inventory',
    about: 'An inventory of secrets with their owners, ages, last readers and expiry times.',
    keys: namespaceKeys,
    operations: [
      defineOperation({
        name: 'inventory.listKeys',
        summary:
          'Lists the keys and CAs that the caller may read, with algorithm, strength, purpose, place, age and next rotation',
        pathTemplate: 'sys/inventory/keys',
        capability: 'read',
        request: messages.keysRequest,
        response: messages.keysResponse,
        run: {
          kind: 'read',
          // Nothing is written, but workers have no seal, and all pages should describe the same node's configuration.
          handle: () => NEEDS_WRITE,
          async procedure(c, request) {
            const { listKeys } = await import('./list-keys.ts');
            return await alone.run(c, () => listKeys(core, c, request));
          },
        },
      }),
      defineOperation({
        name: 'inventory.list',
        summary:
          'Lists the secrets that the caller may list, with owner, age, last rotation, last reader and expiry time',
        pathTemplate: 'sys/inventory',
        // The response contains only what the caller may see in the folder and the metadata of each secret.
        capability: 'none',
        request: messages.listRequest,
        response: messages.listResponse,
        run: {
          kind: 'read',
          handle: (c, request) => list(deps, c, request, alone),
        },
      }),
      defineOperation({
        name: 'inventory.listEnding',
        summary:
          'Lists secrets, certificates, secret ids and tokens that expire soon and that no program renews, if the caller may see them',
        pathTemplate: 'sys/inventory/ending',
        capability: 'none',
        request: messages.endingRequest,
        response: messages.endingResponse,
        run: {
          kind: 'read',
          handle(c) {
            const rights = new CallerRights(c);
            const { endings, more, lookedAtMs } = endingsOf(c.storage, c.namespace.uuid);
            const seen = endings.filter(({ kind, seenBy, endsAtMs }) => {
              const { path, capability, sudo } = seenBy;
              const policyPath = capability === 'list' ? folderPath(path) : path;
              // An expired KMIP certificate may go unnoticed until its database restarts.
              const isListed = endsAtMs > c.nowMs || kind === 'kmip-certificate';
              return isListed && rights.may(policyPath, capability, sudo);
            });
            const items = seen.map(({ kind, path, name, owner, endsAtMs }) => ({
              kind,
              path,
              name,
              owner,
              endsAtMs,
            }));
            return {
              endings: items,
              more,
              lookedAtMs: Math.max(lookedAtMs, lastRoundMs(c.storage)),
            };
          },
        },
      }),
    ],
  };
}

async function list(
  deps: InventoryDeps,
  c: ReadContext,
  request: MessageOf<typeof messages.listRequest>,
  alone: OneAtATime,
) {
  const order = orderOf(request.order);
  if (request.direct && (order !== 'path' || !isAnything(request)))
    throw invalidRequest('"direct" needs order "path", and no filter');
  if (request.onlyFolders && !request.direct) throw invalidRequest('"only_folders" needs "direct"');
  const limit = Math.min(request.limit || messages.LISTED_DEFAULT, PAGE_LIMIT_MAX);
  await deps.pace.catchUp(c.namespace.uuid, CATCH_UP_MS);
  const moment = { nowMs: c.nowMs, readsKnownSinceMs: readsKnownSince(c.storage) };
  const choose = () => chooseSecrets(deps, c, { ...request, order, limit }, moment);
  // Other orders, and the search for folders, may look at every name.
  const isQuick = order === 'path' && !request.onlyFolders;
  const chosen = isQuick ? await choose() : await alone.run(c, choose);
  const page = chosen.slice(0, limit);
  const last = page.at(-1);
  const rights = new CallerRights(c);
  const pauses = new SearchPauses();
  const secrets: NonNullable<Awaited<ReturnType<typeof rowOf>>>[] = [];
  for (const one of page) {
    const row = await rowOf(c, rights, one, moment);
    if (row !== undefined) secrets.push(row);
    if (pauses.isOver) await pauses.next();
  }
  return {
    secrets,
    next: chosen.length > limit && last !== undefined ? positionOf(last, order) : '',
    readsKnownSinceMs: moment.readsKnownSinceMs ?? 0,
    warnings: warningsOf(deps.pace, c),
  };
}

/** @throws StrongroomError `request.invalid` */
function orderOf(text: string): Order {
  const found = orders.find((order) => order === (text || 'problems'));
  if (found !== undefined) return found;
  throw invalidRequest(
    `Cannot sort by ${JSON.stringify(text)}: order must be one of ${orders.join(', ')}`,
  );
}

/** Reads the current state from the store. Returns undefined if the secret was just deleted. */
async function rowOf(
  c: ReadContext,
  rights: CallerRights,
  { at, path, isHidden, rank }: Chosen,
  moment: Moment,
) {
  const { storage, nowMs } = c;
  if (isHidden) return { path: rank.path, hidden: true };
  if (path.endsWith('/')) return { path: rank.path };
  const { mount } = at;
  const { readAtMs: known } = at.factsOf(path);
  const found = at.inventory?.describe({ storage, mount, nowMs }, path);
  if (found === undefined) return at.inventory === undefined ? { path: rank.path } : undefined;
  const reader = known === undefined ? undefined : lastReaderOf(storage, mount, path);
  const users = known === undefined ? [] : usersOf(storage, mount, path, nowMs);
  const readAtMs =
    known === undefined
      ? undefined
      : Math.max(known, reader?.seenAtMs ?? 0, users[0]?.seenAtMs ?? 0);
  const maySeeNames = rights.may(`sys/drift/${rank.path}`, 'read');
  const { isOwned: _, ...rest } = found;
  return {
    ...rest,
    path: rank.path,
    whyUnchanged: (await at.inventory?.whyUnchanged?.(c, mount, path)) ?? '',
    lastReadAtMs: readAtMs ?? 0,
    lastReader: maySeeNames ? (reader?.consumer ?? '') : '',
    users: maySeeNames ? users.map(({ name }) => name) : [],
    problems: problemsOf({ ...found, readAtMs }, moment),
  };
}

/** Runs one search of all names at a time, because several would leave no time for other requests. */
class OneAtATime {
  #last: Promise<unknown> = Promise.resolve();

  async run<T>({ signal }: Pick<ReadContext, 'signal'>, search: () => Promise<T>): Promise<T> {
    const mine = this.#last.then(() => {
      signal.throwIfAborted();
      return search();
    });
    this.#last = mine.catch(() => undefined);
    return await mine;
  }
}
