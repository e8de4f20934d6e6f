import { createHash, type Hash, randomUUID } from 'node:crypto';
import { join } from 'node:path';
import {
  ANY_CODE,
  type Cancellation,
  errorMessage,
  rethrowUnless,
  StrongroomError,
} from '../../lib/index.ts';
import type { OpenedBackup, Opening, RestoreSources } from '../../plugins/features/index.ts';
import { pluginError } from '../../vault/index.ts';
import type { Needs } from '../cluster/needs.ts';
import { requireRestorable } from '../cluster/upgrades/formats-in-use.ts';
import { Closers } from '../machine/process/closers.ts';
import { asMigrated } from '../migration/earlier-states.ts';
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

type Opened = Omit<OpenedBackup, typeof Symbol.asyncDispose>;

interface OpenRequest {
  readonly opening: Opening;
  /** Gets everything that is opened. */
  readonly closers: Closers;
  readonly signal: Cancellation;
}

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
      const closers = new Closers(parts.log);
      try {
        const opened = await openSource(parts, source, { opening, closers, signal });
        return { ...opened, [Symbol.asyncDispose]: () => closers.closeAll() };
      } catch (error) {
        await closers.closeAll();
        throw error;
      }
    },
  };
}

async function openSource(
  parts: Parts,
  source: string | AsyncIterable<Uint8Array>,
  request: OpenRequest,
): Promise<Opened> {
  if (typeof source !== 'string') return await openFile(parts, source, request);
  // The caller's text only selects from a listing, so it never becomes a path or an address.
  const all = source.startsWith(STATE)
    ? keptStates(parts)
    : await storedBackups(parts, request.signal);
  const found = all.find(({ name }) => name === source);
  if (found !== undefined) return await found.open(request);
  throw pluginError(
    'restore.not-found',
    'Cannot find this backup or replaced state: "strongroom restore sources" lists them',
  );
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
      open: (request: OpenRequest) => openFile(parts, readBackup(storage, name, signal), request),
    }));
}

function keptStates(parts: Parts) {
  const kept = parts.replaced.list().filter(({ phase }) => phase === 'kept');
  return kept.map(({ id, replacedAtMs }) => ({
    name: STATE + id,
    kind: 'state',
    isVerified: false,
    takenAtMs: replacedAtMs,
    open: (request: OpenRequest) => openState(parts, id, request),
  }));
}

/** Opens a replaced state in place. */
async function openState(
  { replaced, identity }: Parts,
  id: string,
  { closers }: OpenRequest,
): Promise<Opened> {
  const state = replaced.require(id);
  const opened = closers.own('keys', await replaced.open(state));
  const view = closers.own('view', opened.store.view());
  return {
    view,
    barrier: opened.barrier,
    identity: { replacedState: id },
    clusterId: identity.clusterId,
    takenAtMs: state.replacedAtMs,
    warnings: [],
    requireKept: () => void replaced.require(id),
  };
}

/** Stages, authenticates and unseals a snapshot. */
async function openFile(
  parts: Parts,
  file: AsyncIterable<Uint8Array>,
  { opening, closers }: OpenRequest,
): Promise<Opened> {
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
  closers.own('copy', staged);
  const read = readerOf(store);
  requireRestorable(read, (name) => records.get(name)?.value);
  const snapshot = { clusterId: header.clusterId, header, read };
  const { barrier } = closers.own('keys', await foreignSeals.open(snapshot, opening));
  const view = closers.own('view', (await asMigrated(store, barrier)).view());
  return {
    ...header,
    view,
    barrier,
    // Staging has read the file to its end.
    identity: { sha256: digest.copy().digest('hex') },
    warnings,
  };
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
