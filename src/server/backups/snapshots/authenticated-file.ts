import { createHash } from 'node:crypto';
import { type Clock, StrongroomError, sleep } from '../../../lib/index.ts';
import { SnapshotReader } from '../../../store/index.ts';
import { opensKeyring, type Root } from '../../keys/keyring-keeper.ts';
import { refuseHalfRestored } from './half-restored.ts';
import { framed, toFile } from './snapshot-file.ts';
import type { SnapshotHeader } from './snapshot-header.ts';
import { beginSnapshotMac, findKeyring } from './snapshot-mac.ts';

/** After a rotation, a node waits this long for its HSM to decrypt the new root key. */
const ROOT_WAIT_MS = 10_000;
const ROOT_POLL_MS = 100;

export interface RootAccess {
  /** The root key that this node holds; undefined while it is sealed. */
  readonly root: () => Root | undefined;
  readonly clock: Clock;
}

/**
 * Returns a snapshot file with its MAC, as soon as the header is known.
 * @throws StrongroomError as `authenticatedHeader`
 */
export async function authenticatedFile(
  header: SnapshotHeader,
  chunks: () => AsyncIterable<Uint8Array>,
  access: RootAccess,
): Promise<AsyncIterable<Uint8Array>> {
  const steps = authenticatedHeader(header, chunks, access);
  for (;;) {
    const step = await steps.next();
    if (step.done === true) return toFile(step.value, chunks());
  }
}

/**
 * Reads the state once, and returns the header with its MAC. Only the header has room for a MAC that earlier releases
 * accept, so the file cannot begin before. Meanwhile it yields an empty part for each chunk, which a download passes on,
 * so that clients and proxies don't time out. A state that cannot be saved is refused before the first of them.
 *
 * @param chunks yields the same bytes at each call.
 * @throws StrongroomError `seal.sealed` if the file needs a MAC, and this node lacks the root key of that state.
 */
export async function* authenticatedHeader(
  header: SnapshotHeader,
  chunks: () => AsyncIterable<Uint8Array>,
  access: RootAccess,
): AsyncGenerator<Uint8Array, SnapshotHeader> {
  const macOf = await beginMac(header, chunks(), access);
  if (macOf === undefined) return header;
  const hash = createHash('sha256');
  for await (const chunk of await refuseHalfRestored(chunks())) {
    hash.update(framed(chunk));
    yield new Uint8Array(0);
  }
  const sha256 = hash.digest('hex');
  return { ...header, authentication: { sha256, mac: macOf(sha256) } };
}

/** Uses the root key of the keyring in these chunks at once, because a rotation or sealing overwrites it. */
async function beginMac(
  header: SnapshotHeader,
  chunks: AsyncIterable<Uint8Array>,
  { root, clock }: RootAccess,
): Promise<((sha256: string) => string) | undefined> {
  await using reader = new SnapshotReader(chunks);
  const { blob, needsMac } = await findKeyring(reader);
  for (let waitedMs = 0; waitedMs < ROOT_WAIT_MS; waitedMs += ROOT_POLL_MS) {
    const held = root();
    if (held !== undefined && opensKeyring(header.clusterId, held, blob))
      return beginSnapshotMac(held.key, header);
    if (!needsMac) return undefined;
    if (held === undefined) break;
    await sleep(clock, ROOT_POLL_MS);
  }
  throw new StrongroomError(
    'seal.sealed',
    'Cannot authenticate a snapshot: this node is sealed, or its root key does not decrypt the stored keyring; retry, or use another node',
  );
}
