import { expect, it } from 'vitest';
import type { NodeReport } from '../../../src/server/cluster/peers/peer-request.ts';
import { requireSealWrapLost } from '../../../src/server/keys/seal-wrapped-mounts.ts';

const { signal } = new AbortController();

it('a seal-wrap key is lost only if the seal and every node say so', async () => {
  const reporting = (isSealWrapClosed: boolean) =>
    ({ details: { isSealWrapClosed } }) as NodeReport;
  const check = (report: NodeReport | undefined, isLost = true) =>
    requireSealWrapLost(
      {
        seal: { sealWrapState: () => 'closed', isSealWrapLost: () => isLost },
        reports: () => Promise.resolve(new Map([[2, report]])),
      },
      1,
      signal,
    );
  await expect(check(reporting(false))).rejects.toThrow('node 2 can still decrypt');
  await expect(check(undefined)).rejects.toThrow('node 2 is unreachable');
  await expect(check(reporting(true), false)).rejects.toThrow('may still open');
  await check(reporting(true));
});
