/** The archive that `operator raft snapshot save` writes: a gzipped tar with the state, its description and checksums. */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { readTar, type TarFault } from '../../../../formats/tar/index.ts';
import { errorMessage, jsonObjectIn, StrongroomError } from '../../../../lib/index.ts';
import { badSnapshot } from './bad-snapshot.ts';
import { StateFile } from './state-file.ts';

const CHUNK_BYTES = 1024 * 1024;
const [META, STATE, SUMS, SEALED_SUMS] = [
  'meta.json',
  'state.bin',
  'SHA256SUMS',
  'SHA256SUMS.sealed',
] as const;
const UNKNOWN = 'it is not a Raft snapshot of Vault or OpenBao';

/** A snapshot whose checksums match. */
export interface Archive extends Disposable {
  readonly state: StateFile;
  readonly entries: number;
  /** The Raft index of the snapshot. A newer snapshot has a higher one. */
  readonly index: number;
  readonly sums: Buffer;
  /** The checksums, encrypted by the seal. Only they prove that nobody has changed the snapshot and its checksums. */
  readonly sealedSums: Buffer;
}

/**
 * Reads a whole snapshot, and checks it.
 * @param onBytes called with the number of bytes that are unpacked so far.
 * @throws StrongroomError `cli.invalid-file`, `cli.file-unreadable`, `cli.file-unwritable`
 */
export async function openArchive(
  file: string,
  {
    signal,
    onBytes,
  }: { readonly signal?: AbortSignal; readonly onBytes?: (bytes: number) => void } = {},
): Promise<Archive> {
  const state = new StateFile();
  const unpacked = unpack(file, signal);
  try {
    const [hash, small] = [createHash('sha256'), new Map<string, Buffer>()];
    let size = 0;
    for await (const { name, chunks, whole } of readTar(unpacked, tarFailure)) {
      if (small.has(name) || !([META, STATE, SUMS, SEALED_SUMS] as string[]).includes(name))
        throw badSnapshot(UNKNOWN);
      small.set(name, name === STATE ? Buffer.alloc(0) : await whole());
      if (name !== STATE) continue;
      for await (const chunk of chunks()) {
        hash.update(chunk);
        state.append(chunk);
        size += chunk.length;
        onBytes?.(size);
      }
    }
    const checked = checkFiles(small, hash.digest('hex'));
    const entries = await state.index(signal);
    return { ...checked, state, entries, [Symbol.dispose]: () => state[Symbol.dispose]() };
  } catch (error) {
    state[Symbol.dispose]();
    signal?.throwIfAborted();
    throw failureOf(error, file);
  } finally {
    unpacked.destroy();
  }
}

/**
 * Checks that a download is a whole archive of Vault, OpenBao or Strongroom: gzip's checksum matches, and it has the
 * sealed checksums, which a server writes last. The state is not read, so it may be of any release.
 * @throws StrongroomError `cli.invalid-file`
 */
export async function checkArchive(file: string, signal: AbortSignal): Promise<void> {
  const unpacked = unpack(file, signal);
  try {
    let isSealed = false;
    for await (const { name, chunks } of readTar(unpacked, tarFailure))
      for await (const _ of chunks()) isSealed ||= name === SEALED_SUMS;
    if (!isSealed) throw cutOff();
  } catch (cause) {
    signal.throwIfAborted();
    if (cause instanceof Error && 'syscall' in cause) throw failureOf(cause, file);
    throw new StrongroomError(
      'cli.invalid-file',
      'Cannot save the snapshot: the response is incomplete, damaged or not a snapshot. No file was changed',
      { cause },
    );
  } finally {
    unpacked.destroy();
  }
}

function unpack(file: string, signal: AbortSignal | undefined) {
  const unpacked = createGunzip({ chunkSize: CHUNK_BYTES });
  // A failure of either stream ends the reading of `unpacked`.
  pipeline(createReadStream(file, { highWaterMark: CHUNK_BYTES, signal }), unpacked, () => {});
  return unpacked;
}

function checkFiles(files: ReadonlyMap<string, Buffer>, stateHash: string) {
  const [meta, sums, sealedSums] = [files.get(META), files.get(SUMS), files.get(SEALED_SUMS)];
  if (meta === undefined || sums === undefined || !files.has(STATE)) throw badSnapshot(UNKNOWN);
  const lines = sums.toString().split('\n');
  const metaHash = createHash('sha256').update(meta).digest('hex');
  if (!lines.includes(`${metaHash}  ${META}`) || !lines.includes(`${stateHash}  ${STATE}`))
    throw badSnapshot('its checksums do not match, so it was damaged or changed');
  if (sealedSums === undefined)
    throw badSnapshot('it has no sealed checksums, so nothing proves that it is unchanged');
  const { Version: version, Index: index } = jsonObjectIn(meta.toString()) ?? {};
  if (version !== 1 || typeof index !== 'number')
    throw badSnapshot('its format has a version that this release does not know');
  return { index, sums, sealedSums };
}

function tarFailure(fault: TarFault): StrongroomError {
  return fault === 'truncated' ? cutOff() : badSnapshot(UNKNOWN);
}

function cutOff(cause?: unknown): StrongroomError {
  return badSnapshot('it is incomplete. Copy it again, or take a new one', cause);
}

function failureOf(cause: unknown, file: string): unknown {
  if (cause instanceof StrongroomError || !(cause instanceof Error) || !('code' in cause))
    return cause;
  if (cause.code === 'Z_BUF_ERROR') return cutOff(cause);
  if (cause.code === 'Z_DATA_ERROR')
    return badSnapshot(/header/.test(cause.message) ? UNKNOWN : 'it was damaged or changed', cause);
  return new StrongroomError('cli.file-unreadable', `Cannot read ${file}: ${errorMessage(cause)}`, {
    cause,
  });
}
