/**
 * Receives what `strongroom import snapshot` has converted. Each item is stored in one transaction with a note of its
 * hash and of the run that has seen it. So a run can be interrupted anywhere, also by a failover, and the next one stores
 * what is missing or has changed, and finds what the old vault has deleted.
 */

import { isUtf8 } from 'node:buffer';
import {
  invalidRequest,
  isPayload,
  jsonObjectIn,
  StrongroomError,
  utf8Text,
} from '../../../lib/index.ts';
import type { VaultBackend } from '../../contract/vault-backend.ts';
import { ImportNotes } from '../../mounts/import-notes.ts';
import { revision, warnings } from '../../plugin/messages/common-fields.ts';
import { type MessageOf, message } from '../../plugin/messages/message.ts';
import type { ProcedureContext, ReadContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { Plugin } from '../../plugin/plugin.ts';
import { lockoutImporter } from '../lockout/lockout-importer.ts';
import { cutOver } from './cut-over.ts';
import { begun, readState, requireRun, writeState } from './import-state.ts';
import { mountImporter, namespaceImporter } from './mount-importer.ts';
import { type SentItem, storeItems } from './store-items.ts';

const ITEMS_MAX = 1000;
const NAME_CHARS_MAX = 4200;
const NOTES_AT_ONCE = 500;

const BODY = {
  type: 'bytes',
  sensitive: true,
  max: 3584 * 1024,
  about: 'The encoded message, or the body of HTTP',
} as const;
const rehearsed = {
  id: { type: 'string', max: 64, about: 'The id that the client has chosen for the rehearsal' },
  step: {
    type: 'string',
    max: 8,
    about: '"open", "close", "call" for an operation, or a method of HTTP',
  },
  path: {
    type: 'string',
    sensitive: true,
    max: 8192,
    about: 'The operation, or the path below /v1/',
  },
  inNamespace: { type: 'string', max: 512, about: 'The namespace of that request' },
  token: { type: 'string', sensitive: true, max: 16_384, about: 'The token of that request' },
  body: BODY,
} as const;

/** Opens or deletes a copy of the leader's state, or sends a request to it. */
export type Rehearse = (
  request: MessageOf<typeof rehearsed>,
  from: Pick<ProcedureContext, 'remoteAddress' | 'correlationId' | 'signal'>,
) => Promise<{ status?: number; headers?: Readonly<Record<string, string>>; body?: Uint8Array }>;

export interface ImportDeps {
  readonly rehearse?: Rehearse | undefined;
  readonly plugins: () => readonly Plugin[];
  readonly wake: () => void;
  readonly backend: Pick<VaultBackend, 'prepareSealWrap'>;
}

const run = { type: 'uint64', about: 'The number of the run' } as const;
const mount = { type: 'string', max: 512, about: 'The mount, such as "auth/approle"' } as const;
const source = { type: 'string', max: 128, about: "The old vault's cluster id" } as const;
const index = { type: 'uint64', about: 'The Raft index of the snapshot' } as const;
const gaps = {
  faults: {
    type: 'uint32',
    about: 'How many things the last import has left out that clients would miss',
  },
  missing: {
    type: { list: 'string' },
    sensitive: true,
    max: 100,
    itemMax: 2048,
    about: 'The first of them, with the reasons',
  },
} as const;
const sudo = { capability: 'update', needsSudo: () => true } as const;

export function importPlugin(deps: ImportDeps): Plugin {
  return {
    kind: 'system',
    type: 'import',
    about:
      'The move from a snapshot of Vault or OpenBao. `strongroom import snapshot` calls these operations, and their items may change between releases.',
    actions: ['begin', 'store', 'missed', 'finish', 'cutOver', 'rehearse'],
    operations: [
      status(),
      begin(),
      store(deps),
      missed(),
      finish(),
      cutOverOperation(deps),
      rehearsal(deps),
    ],
    importers: {
      mount: mountImporter(deps),
      namespace: namespaceImporter,
      lockout: lockoutImporter,
    },
  };
}

function status(): Operation {
  return defineOperation({
    name: 'import.status',
    summary: 'Shows how far the move from another vault is',
    pathTemplate: 'sys/import/status',
    capability: 'read',
    rootNamespaceOnly: true,
    request: {},
    response: {
      revision,
      phase: {
        type: 'string',
        about: '"none", "importing", "imported", "cutting-over" or "cut-over"',
      },
      source,
      index,
      ...gaps,
    },
    run: {
      kind: 'read',
      handle({ storage }) {
        const state = readState(storage);
        const { phase, faults = 0, missing = [] } = state;
        return { phase, source: state.source, index: state.index, faults, missing };
      },
    },
  });
}

function begin(): Operation {
  return defineOperation({
    name: 'import.begin',
    summary: 'Begins to import a snapshot of another vault',
    pathTemplate: 'sys/import/begin',
    ...sudo,
    rootNamespaceOnly: true,
    addsData: true,
    request: {
      source,
      index,
      isCheck: { type: 'bool', about: 'Only check that the snapshot would be accepted' },
    },
    response: { revision, run },
    run: {
      kind: 'write',
      async handle(c, request) {
        requireRoot(c);
        if (request.source === '') throw invalidRequest('Invalid request: "source" is empty');
        const state = begun(readState(c.storage), request);
        if (request.isCheck) return { run: 0 };
        writeState(c.storage, state);
        return { run: state.run };
      },
    },
  });
}

function store({ plugins }: ImportDeps): Operation {
  return defineOperation({
    name: 'import.store',
    summary: 'Stores, compares or removes items of another vault',
    pathTemplate: 'sys/import/store',
    ...sudo,
    addsData: true,
    repeat: 'always',
    request: {
      mount,
      run: { ...run, about: 'The number of the run; 0: only compare' },
      overwrite: { type: 'bool', about: 'Store the items even if they were changed here' },
      items: {
        type: 'bytes',
        sensitive: true,
        max: 3584 * 1024,
        about: 'JSON: {"items": [{"importer", "name", "value"}]}. The value null removes an item',
      },
    },
    response: {
      revision,
      outcomes: {
        type: 'string',
        sensitive: true,
        about:
          'A JSON list with "new", "changed", "same", "removed", or "!" and why it was refused',
      },
      warnings,
    },
    run: {
      kind: 'procedure',
      async handle(c, request) {
        requireRoot(c);
        const batch = { ...request, items: itemsIn(request.items) };
        return { outcomes: JSON.stringify(await storeItems(c, plugins(), batch)) };
      },
    },
  });
}

function missed(): Operation {
  const item = message('ImportedItem', {
    importer: { type: 'string', about: 'Its kind' },
    name: { type: 'string', sensitive: true, about: 'Its name' },
  });
  const after = {
    type: 'string',
    sensitive: true,
    max: 64,
    about: 'Where to continue; "": no more',
  } as const;
  return defineOperation({
    name: 'import.missed',
    summary: 'Lists imported items that the latest snapshot does not have',
    pathTemplate: 'sys/import/missed',
    ...sudo,
    repeat: 'always',
    request: { mount, run: { ...run, about: 'The number of the run; 0: only count' }, after },
    response: {
      revision,
      items: { type: { list: { message: item } }, about: 'Some of them' },
      after,
      count: { type: 'uint64', about: 'Without a run: the number of all imported items' },
    },
    run: {
      kind: 'procedure',
      async handle(c, request) {
        requireRoot(c);
        const { result } = await c.transact(async (storage) => {
          const notes = new ImportNotes(storage, c.namespace, request.mount);
          if (request.run === 0) return { count: await notes.count(storage) };
          return await notes.missed(storage, request.run, { ...request, limit: NOTES_AT_ONCE });
        });
        return result;
      },
    },
  });
}

function finish(): Operation {
  return defineOperation({
    name: 'import.finish',
    summary: 'Notes that a snapshot was imported to its end',
    pathTemplate: 'sys/import/finish',
    ...sudo,
    rootNamespaceOnly: true,
    request: { run, ...gaps },
    response: { revision },
    run: {
      kind: 'write',
      handle(c, request) {
        requireRoot(c);
        const { faults, missing } = request;
        writeState(c.storage, {
          ...requireRun(c.storage, request.run),
          phase: 'imported',
          faults,
          missing,
        });
        return {};
      },
    },
  });
}

function cutOverOperation({ wake }: ImportDeps): Operation {
  return defineOperation({
    name: 'import.cutOver',
    summary: 'Takes over rotation and revocation from the old vault',
    pathTemplate: 'sys/import/cut-over',
    ...sudo,
    rootNamespaceOnly: true,
    repeat: 'always',
    request: {
      acceptMissing: {
        type: 'bool',
        about: 'Cut over although the last import has left something out',
      },
    },
    response: { revision },
    run: {
      kind: 'procedure',
      async handle(c, request) {
        requireRoot(c);
        await cutOver(c, request);
        wake();
        return {};
      },
    },
  });
}

function rehearsal({ rehearse }: ImportDeps): Operation {
  return defineOperation({
    name: 'import.rehearse',
    summary: "Runs a step of an import against a temporary copy of the leader's state",
    pathTemplate: 'sys/import/rehearse',
    ...sudo,
    rootNamespaceOnly: true,
    repeat: 'always',
    request: rehearsed,
    response: {
      revision,
      status: { type: 'uint32', about: 'The status of HTTP; 202 while the state is being copied' },
      headers: { type: 'map', sensitive: true, about: 'The headers of HTTP' },
      body: BODY,
    },
    run: {
      kind: 'procedure',
      async handle(c, request) {
        requireRoot(c);
        if (rehearse === undefined) throw invalidRequest('Only a node can rehearse an import');
        return await rehearse(request, c);
      },
    },
  });
}

/** Items can be tokens with any policy, so the right to import is the right to do everything. */
function requireRoot({ caller }: Pick<ReadContext, 'caller'>): void {
  if (caller.acl.isRoot) return;
  throw new StrongroomError('auth.permission-denied', 'Permission denied: this needs a root token');
}

function itemsIn(bytes: Uint8Array): readonly SentItem[] {
  const items = isUtf8(bytes) && jsonObjectIn(utf8Text(bytes))?.['items'];
  if (Array.isArray(items) && items.length <= ITEMS_MAX && items.every(isItem)) return items;
  throw invalidRequest(`Invalid request: "items" must be a list of at most ${ITEMS_MAX} items`);
}

function isItem(item: unknown): item is SentItem {
  if (!isPayload(item)) return false;
  const { importer, name, value } = item;
  const isNamed = typeof importer === 'string' && typeof name === 'string';
  return isNamed && importer.length + name.length <= NAME_CHARS_MAX && typeof value === 'object';
}
