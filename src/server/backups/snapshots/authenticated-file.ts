import { createHash } from 'node:crypto';
import { type Clock, SecretBytes, StrongroomError, sleep } from '../../../lib/index.ts';
import { SnapshotReader } from '../../../store/index.ts';
import { opensKeyring, type Root } from '../../keys/keyring-keeper.ts';
import { refuseHalfRestored } from './half-restored.ts';
import { framed, toFile } from './snapshot-file.ts';
import type { SnapshotHeader } from './snapshot-header.ts';
import { findKeyring, snapshotMac } from './snapshot-mac.ts';

/** After a rotation, a node waits this long for its HSM to decrypt the new root key. */
const ROOT_WAIT_MS = 10_000;
const ROOT_POLL_MS = 100;

export interface RootAccess {
  /** The root key that this node holds; undefined while it is sealed. */
  readonly root: () => Root | undefined;
  readonly clock: Clock;
}

/**
 * Returns a snapshot file with its MAC. The state is read twice, because only the header has room for a MAC that
 * earlier releases accept.
 *
 * @param chunks yields the same bytes at each call.
 * @throws StrongroomError `seal.sealed` if the file needs a MAC, and this node lacks the root key of that state.
 */
export async function authenticatedFile(
  header: SnapshotHeader,
  chunks: () => AsyncIterable<Uint8Array>,
  access: RootAccess,
): Promise<AsyncIterable<Uint8Array>> {
  using root = await copyOfRoot(header.clusterId, chunks(), access);
  if (root === undefined) return toFile(header, chunks());
  const hash = createHash('sha256');
  for await (const chunk of await refuseHalfRestored(chunks())) hash.update(framed(chunk));
  const sha256 = hash.digest('hex');
  const authentication = { sha256, mac: snapshotMac(root, header, sha256) };
  return toFile({ ...header, authentication }, chunks());
}

/** The root key of the keyring in these chunks. It is copied, because a rotation overwrites the seal's. */
async function copyOfRoot(
  clusterId: string,
  chunks: AsyncIterable<Uint8Array>,
  { root, clock }: RootAccess,
): Promise<SecretBytes | undefined> {
  await using reader = new SnapshotReader(chunks);
  const { blob, needsMac } = await findKeyring(reader);
  for (let waitedMs = 0; waitedMs < ROOT_WAIT_MS; waitedMs += ROOT_POLL_MS) {
    const held = root();
    if (held !== undefined && opensKeyring(clusterId, held, blob))
      return SecretBytes.copy(held.key.reveal());
    if (!needsMac) return undefined;
    if (held === undefined) break;
    await sleep(clock, ROOT_POLL_MS);
  }
  throw new StrongroomError(
    'seal.sealed',
    'Cannot authenticate a snapshot: this node is sealed, or its root key does not decrypt the stored keyring; retry, or use another node',
  );
}
