import { sleep } from '../../src/lib/index.ts';
import type { Checker, Evidence, Judgement } from './checker.ts';
import { compareRestored } from './restored-elsewhere.ts';
import { contentsOf, reader } from './same-state.ts';

/** The proof of a backup runs at the lowest priority and competes with everything else on this machine. */
const PROVED_MS = 180_000;
const AGAIN_MS = 250;

/** Waits for a backup of the final state, restores it on other disks, and compares all contents. */
export const backupsGoOn: Checker = {
  name: 'backups-go-on',
  summary: 'backups are made and proved by themselves, and the last one has everything',
  judges: [],
  async check({ cluster, signal }: Evidence): Promise<Judgement> {
    const store = cluster.controls.backups;
    if (store === undefined || cluster.startSecond === undefined)
      return { kind: 'not-checked', because: 'this ground has no backups, or nowhere to restore' };
    const client = await cluster.client();
    try {
      const before = await contentsOf(reader(client, undefined, 0, signal));
      const { revision } = await client.call('cluster.backups', {});
      const deadline = cluster.clock.monotonicMs() + PROVED_MS;
      for (;;) {
        const { proved, last } = await client.call('cluster.backups', {});
        if (proved !== undefined && proved.revision >= revision) break;
        if (cluster.clock.monotonicMs() > deadline)
          return violationOf(`no backup is proved any more: ${last?.reason || 'none is made'}`);
        await sleep(cluster.clock, AGAIN_MS, signal);
      }
      const { bytes } = await store.find();
      await using other = await cluster.startSecond();
      const restored = await other.restore(bytes);
      return compareRestored(before, await contentsOf(reader(restored, undefined, 0, signal)));
    } finally {
      await client.close();
    }
  },
};

function violationOf(because: string): Judgement {
  return { kind: 'violation', because, history: [] };
}
