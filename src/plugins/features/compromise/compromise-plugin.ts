import { invalidRequest } from '../../../lib/index.ts';
import {
  CallerRights,
  defineOperation,
  message,
  NEEDS_WRITE,
  type Operation,
  type Plugin,
  revision,
  type VaultCore,
} from '../../../vault/index.ts';
import { currentList, kinds, type LeakList, putList, readList } from './leak-marks.ts';
import { ListKeeper } from './list-keeper.ts';
import { revokeTokens } from './revoke-tokens.ts';

const DISMISSED_MAX = 1_000;
const shared = { needsSudo: () => true, rootNamespaceOnly: true } as const;

const item = message('CompromiseItem', {
  kind: {
    type: 'string',
    about:
      'slot, members, tokens, credentials, password, key, leases, settings, secret, unreadable or backups',
  },
  path: {
    type: 'string',
    sensitive: true,
    about: 'Its path from the root namespace, by which it is dismissed',
  },
  what: { type: 'string', sensitive: true, about: 'A description' },
  advice: { type: 'string', about: 'What to do' },
});

/** Follows what the operator must still replace after `seal.endCompromise`. */
export function compromisePlugin(core: VaultCore): Plugin {
  const keeper = new ListKeeper(core);
  return {
    kind: 'system',
    type: 'compromise',
    about: 'The tokens, keys and passwords that an operator must replace after a leaked root key.',
    actions: ['dismiss', 'revokeTokens'],
    records: {
      leakList: { number: kinds.list, inRestore: 'data' },
      leakMark: { number: kinds.mark, inRestore: 'data' },
    },
    duties: [{ name: 'compromise-marks', run: () => keeper.mark() }],
    operations: [listOperation(core, keeper), ...changeOperations(core, keeper)],
  };
}

function listOperation(core: VaultCore, keeper: ListKeeper): Operation {
  return defineOperation({
    ...shared,
    name: 'compromise.list',
    summary: 'Lists what has leaked, and is neither replaced nor dismissed',
    pathTemplate: 'sys/compromise/items',
    capability: 'read',
    request: {},
    response: {
      revision,
      startedAtMs: { type: 'uint64', about: 'When the compromise was ended; 0: there was none' },
      checkedAtMs: { type: 'uint64', about: 'When the check began; 0: the first is still running' },
      open: { type: 'uint64', about: 'The number of open items, also of those that are not named' },
      items: {
        type: { list: { message: item } },
        about:
          'Up to 200 of each kind; keys, passwords and secrets only if the caller may read them',
      },
    },
    run: {
      kind: 'read',
      // The leader answers, because it writes the marks.
      handle: () => NEEDS_WRITE,
      async procedure(c) {
        const list = currentList(core);
        if (list === undefined) return {};
        const found = await keeper.openItems();
        const rights = new CallerRights(c);
        const items = (found?.items ?? []).filter(
          ({ kind, path }) =>
            !['key', 'password', 'secret'].includes(kind) || rights.may(path, 'read'),
        );
        return { ...found, items, startedAtMs: list.startedAtMs };
      },
    },
  });
}

function changeOperations(core: VaultCore, keeper: ListKeeper): readonly Operation[] {
  return [
    defineOperation({
      ...shared,
      name: 'compromise.dismiss',
      summary: 'Takes leaked items off the list without replacing them, or puts them back',
      pathTemplate: 'sys/compromise/dismiss',
      capability: 'update',
      request: {
        path: {
          type: 'string',
          sensitive: true,
          max: 512,
          about: "An item's path, or its beginning followed by *",
        },
        undo: { type: 'bool', about: 'Withdraws an earlier dismissal of exactly this path' },
      },
      response: { revision },
      run: {
        kind: 'write',
        handle({ storage }, { path, undo }) {
          const list = requireList(readList(storage));
          const others = list.dismissed.filter((one) => one !== path);
          if (!undo && others.length >= DISMISSED_MAX)
            throw invalidRequest(
              `Cannot dismiss more than ${DISMISSED_MAX} paths: withdraw some, and dismiss their folder with *`,
            );
          putList(storage, { ...list, dismissed: undo ? others : [...others, path] });
          return {};
        },
      },
    }),
    defineOperation({
      ...shared,
      name: 'compromise.revokeTokens',
      summary:
        "Revokes all tokens from before the end of the compromise with their children and leases, except the caller's and its ancestors",
      pathTemplate: 'sys/compromise/revoke-tokens',
      capability: 'update',
      onlyRemoves: true,
      request: {},
      response: { revision, revoked: { type: 'uint64', about: 'The number of revoked tokens' } },
      run: {
        kind: 'procedure',
        async handle(c) {
          await keeper.mark();
          return { revoked: await revokeTokens(core, c, requireList(currentList(core))) };
        },
      },
    }),
  ];
}

function requireList(list: LeakList | undefined): LeakList {
  if (list !== undefined) return list;
  throw invalidRequest(
    'There is no list of leaked items: "strongroom operator end-compromise" creates it',
  );
}
