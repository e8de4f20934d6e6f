import type { StrongroomClient } from '../../src/client/index.ts';
import { utf8Bytes } from '../../src/lib/index.ts';

/** With `writeFiller`, the check after a start takes about a minute, as that of a large state does. */
export const SLOW_CHECKS = {
  integrity: { verifyEveryMs: 0, verifyRecordsPerSecondMax: 100, compareEveryMs: 3_600_000 },
};

/** Each write waits behind 49 others, which can take longer than a client's default on a busy machine. */
const WRITE_MS = 120_000;

export async function writeFiller(client: StrongroomClient): Promise<void> {
  const writers = Array.from({ length: 50 }, async (_, writer) => {
    for (let item = 0; item < 50; item++)
      await client.call(
        'kv.put',
        {
          mount: 'secret',
          path: `filler/${writer}-${item}`,
          data: utf8Bytes('{"a":1}'),
        },
        { timeoutMs: WRITE_MS },
      );
  });
  await Promise.all(writers);
}
