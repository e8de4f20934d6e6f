import { createHash, type Hash, randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { systemKey } from '../../barrier/index.ts';
import {
  ANY_CODE,
  type Cancellation,
  errorMessage,
  rethrowUnless,
  StrongroomError,
} from '../../lib/index.ts';
import type { OpenedBackup, Opening, RestoreSources } from '../../plugins/features/index.ts';
import { ALLOWED_FORMAT_RECORD, EarlierReleases, pluginError } from '../../vault/index.ts';
import type { Needs } from '../cluster/needs.ts';
import { requireRestorable } from '../cluster/upgrades/formats-in-use.ts';
import { namesOf } from './backup-name.ts';
import { readBackup } from './incremental/read-backup.ts';
import type { ReplacedStates } from './replaced/replaced-states.ts';
import type { ForeignSeals } from './snapshots/foreign-seal.ts';
import { unarchived } from './snapshots/snapshot-archive.ts';
import { readerOf, stageSnapshot } from './snapshots/staged-state.ts';
import { openBackupStorage, storageConfigOf } from './storage/open-backup-storage.ts';
import { backupsAmong } from './stored-backups.ts';

type Parts = Needs<'records' | 'space'> & {
  readonly foreignSeals: ForeignSeals;
  readonly replaced: ReplacedStates;
};

const STATE = 'state-';

/** The sources of partial restores: uploaded files, replaced states, and this cluster's backups in the configured store. */
export function restoreSources(parts: Parts): RestoreSources {
  return {
    async list(signal) {
      const warnings: string[] = [];
      const backups = await storedBackups(parts, signal).catch((error: unknown) => {
        if (!signal.aborted) rethrowUnless(error, ANY_CODE);
        warnings.push(`Backups are left out: ${errorMessage(error)}`);
        return [];
      });
      const sources = [...backups, ...keptStates(parts)].map(
        ({ name, kind, takenAtMs, isVerified }) => ({ name, kind, takenAtMs, isVerified }),
      );
      return { sources: sources.reverse().sort((a, b) => b.takenAtMs - a.takenAtMs), warnings };
    },
    async open(source, opening, signal) {
      if (typeof source !== 'string') return await openFile(parts, source, opening);
      // The caller's text only selects from a listing, so it never becomes a path or an address.
      const all = source.startsWith(STATE) ? keptStates(parts) : await storedBackups(parts, signal);
      const found = all.find(({ name }) => name === source);
      if (found !== undefined) return await found.open(opening);
      throw pluginError(
        'restore.not-found',
        'Cannot find this backup or replaced state: "strongroom restore sources" lists them',
      );
    },
  };
}

async function storedBackups(parts: Parts, signal: Cancellation) {
  const { config, identity, clock } = parts;
  if (config.backups === undefined) return [];
  const storage = await openBackupStorage(await storageConfigOf(config.backups));
  return backupsAmong(await storage.list(namesOf(identity.clusterId), signal), clock.wallMs())
    .filter(({ state }) => state !== 'damaged')
    .map(({ name, takenAtMs, state }) => ({
      name,
      kind: 'backup',
      takenAtMs,
      isVerified: state === 'proved',
      open: (opening: Opening) => openFile(parts, readBackup(storage, name, signal), opening),
    }));
}

function keptStates(parts: Parts) {
  const kept = parts.replaced.list().filter(({ phase }) => phase === 'kept');
  return kept.map(({ id, replacedAtMs }) => ({
    name: STATE + id,
    kind: 'state',
    isVerified: false,
    takenAtMs: replacedAtMs,
    open: () => openState(parts, id),
  }));
}

/** Opens a replaced state in place. */
async function openState({ replaced, identity }: Parts, id: string): Promise<OpenedBackup> {
  const state = replaced.require(id);
  const opened = await replaced.open(state);
  const view = opened.store.view();
  return {
    view,
    barrier: opened.barrier,
    earlierReleases: new EarlierReleases(opened.store),
    identity: { replacedState: id },
    clusterId: identity.clusterId,
    takenAtMs: state.replacedAtMs,
    warnings: [],
    requireKept: () => void replaced.require(id),
    [Symbol.asyncDispose]() {
      view[Symbol.dispose]();
      opened[Symbol.dispose]();
      return Promise.resolve();
    },
  };
}

/** Stages, authenticates and unseals a snapshot. */
async function openFile(
  parts: Parts,
  file: AsyncIterable<Uint8Array>,
  opening: Opening,
): Promise<OpenedBackup> {
  const { config, identity, clock, records, space, foreignSeals } = parts;
  const digest = createHash('sha256');
  const staged = await stageSnapshot(whileSpace(unarchived(hashed(file, digest)), space), {
    directory: join(config.dataDir, 'partial-restores', randomUUID()),
    clock,
    clusterId: identity.clusterId,
    foreign: opening.foreign,
    authenticate: (header, store) => foreignSeals.authenticate(header, store, opening),
  });
  const { store, header, warnings } = staged;
  const view = store.view();
  let keys: Disposable | undefined;
  const dispose = async () => {
    keys?.[Symbol.dispose]();
    view[Symbol.dispose]();
    await staged[Symbol.asyncDispose]();
  };
  try {
    requireRestorable(
      view.get(systemKey(ALLOWED_FORMAT_RECORD)),
      records.get(ALLOWED_FORMAT_RECORD),
    );
    const snapshot = { clusterId: header.clusterId, header, read: readerOf(store) };
    const opened = await foreignSeals.open(snapshot, opening);
    keys = opened;
    const earlierReleases = new EarlierReleases(store);
    return {
      ...header,
      view,
      barrier: opened.barrier,
      earlierReleases,
      // Staging has read the file to its end.
      identity: { sha256: digest.copy().digest('hex') },
      warnings,
      [Symbol.asyncDispose]: dispose,
    };
  } catch (error) {
    await dispose();
    throw error;
  }
}

async function* hashed(chunks: AsyncIterable<Uint8Array>, digest: Hash) {
  for await (const chunk of chunks) {
    digest.update(chunk);
    yield chunk;
  }
}

/** The file's size is not known before it has arrived, and it must not fill the disk. */
async function* whileSpace(
  chunks: AsyncIterable<Uint8Array>,
  space: Parts['space'],
): AsyncGenerator<Uint8Array> {
  let leftBytes = space.roomBytes;
  for await (const chunk of chunks) {
    leftBytes = Math.min(leftBytes, space.roomBytes) - chunk.length;
    if (leftBytes < 0)
      throw new StrongroomError(
        'store.disk-full',
        "Cannot restore: the backup does not fit on the leader's disk. Nothing was changed; enlarge the volume",
      );
    yield chunk;
  }
}
