import { createHash, type Hash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { join } from 'node:path';
import { concatBytes, utf8Bytes } from '../../../lib/index.ts';
import type { NodeActions } from '../../../seal/ceremony/index.ts';
import { readNodeConfig } from '../../../server/config/index.ts';
import { restoreSnapshot } from '../../backups/restore-snapshot.ts';
import type { ApiClient, CliIo } from '../../io.ts';
import { destinationOf } from '../../output/destination.ts';
import { writeTo } from '../../output/write-file.ts';
import { TemporaryNode } from './temporary-node.ts';

/**
 * The steps of a ceremony that run on its machine, with the configuration of a node.
 *
 * @param connect connects to the cluster as the operator.
 */
export function nodeActions(
  io: CliIo,
  configFile: string,
  connect: (token: undefined) => Promise<ApiClient>,
): NodeActions {
  return {
    async putPin(slot, pin) {
      const { seal } = readNodeConfig(configFile);
      const own = seal.slots.find(({ name }) => name === slot);
      if (own?.kind !== 'pkcs11' || own.pinFile === undefined) return undefined;
      const line = concatBytes(pin.reveal(), utf8Bytes('\n'));
      await writeTo(io, destinationOf(own.pinFile), [line]);
      line.fill(0);
      return own.pinFile;
    },
    officerPin: async () => undefined,
    async tryBackup() {
      await using node = new TemporaryNode(io);
      const file = join(node.folder, 'backup');
      const digest = createHash('sha256');
      await using cluster = await connect(undefined);
      const bytes = await writeTo(
        io,
        destinationOf(file),
        digested(cluster.saveSnapshot(io.signal), digest),
      );
      const own = { name: 'drill', kind: 'dev' as const };
      await node.start([own]);
      const token = await node.initialise();
      // The temporary node uses the HSM settings of the real nodes, and creates no key of its own there.
      const { seal } = readNodeConfig(configFile);
      await node.start([own, ...seal.slots.filter(({ kind }) => kind === 'pkcs11')]);
      await using restored = await node.connect(token);
      const read = () => createReadStream(file) as AsyncIterable<Buffer>;
      // The restore waits, because a node that has just started has to unseal first.
      await restoreSnapshot(
        restored,
        read,
        io.signal,
        { foreign: true, rehearsal: true },
        'seal.sealed',
      );
      return { sha256: digest.digest('hex'), bytes };
    },
  };
}

async function* digested(chunks: AsyncIterable<Uint8Array>, digest: Hash) {
  for await (const chunk of chunks) {
    digest.update(chunk);
    yield chunk;
  }
}
