import { hex, type Requester } from '../../../../lib/index.ts';
import {
  type ManagedKeys,
  NEEDS_WRITE,
  type ReadContext,
  requesterOf,
  type WriteContext,
} from '../../../../vault/index.ts';
import { failsWholly } from '../batch.ts';
import { countSample, type EncryptionSampling } from '../keys/encryption-count.ts';
import { unknownKey } from '../keys/faults.ts';
import { KEY, VERSION } from '../keys/key-record.ts';
import { readKey } from '../keys/open-key.ts';
import { KeyInUse, useKey } from '../keys/use-key.ts';
import { keys } from './keys.ts';

interface EncryptRequest {
  readonly name: string;
  readonly keyVersion: number;
  readonly batchInput?: readonly unknown[];
}

/** Runs an operation that encrypts. Any node can, unless the message is a sample that the leader has to record. */
export function encryptingRun<Request extends EncryptRequest, Answer extends object>(
  sampling: EncryptionSampling,
  encrypt: (key: KeyInUse, request: Request, requester: Requester) => Answer | Promise<Answer>,
  options: {
    /** Creates a missing key, or throws. */
    readonly missing?: (c: WriteContext, request: Request) => Promise<unknown>;
    readonly managed?: ManagedKeys;
  } = {},
) {
  const { missing, managed } = options;
  return {
    kind: 'read',
    handle(c: ReadContext, request: Request) {
      const open = readKey(c, request.name);
      if (open === undefined && missing === undefined) throw unknownKey();
      if (open === undefined) return NEEDS_WRITE;
      const key = new KeyInUse(c, request.name, open, managed);
      const messages = Math.max(1, request.batchInput?.length ?? 1);
      const isDue = sampling.isDue(key.record.type, messages, c.random);
      const versionId = () =>
        `${hex(c.mount.uuid)}/${request.name}/${request.keyVersion || key.record.latest}`;
      if (sampling.mustRecord(versionId, { isDue, inOutage: c.inOutage === true }))
        return NEEDS_WRITE;
      return encrypt(key, request, requesterOf(c));
    },
    async write(c: WriteContext, request: Request) {
      const known = keys.read(c, request.name);
      if (known === undefined) await missing?.(c, request);
      const response = await encrypt(useKey(c, request.name, managed), request, requesterOf(c));
      // The sample is counted after encrypting, because this may be the last message that the version can encrypt.
      if (known !== undefined) await countSample(c, request.name, known, request.keyVersion);
      else if (failsWholly(response)) dropNew(c, request.name);
      return response;
    },
  } as const;
}

/** Deletes a new key if nothing was encrypted with it. */
function dropNew({ storage, mount }: WriteContext, name: string): void {
  storage.delete(mount.area(KEY), [name]);
  storage.deleteBelow(mount.area(VERSION), [name]);
}
