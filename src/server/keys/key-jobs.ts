import type { BackgroundJob } from '../../lib/jobs/index.ts';
import { markGoneNodes, signEndNotices } from '../cluster/lost-majority/sign-notices.ts';
import type { Needs } from '../cluster/needs.ts';
import { RESTORED_RECORD } from '../cluster/records/system-records.ts';
import { caKeyWatch } from './ca-key-watch.ts';
import type { CompromiseEnd } from './end-compromise.ts';
import { EpochSweep } from './epoch-sweep.ts';
import { rotateAfterBreakGlass } from './rotate-root.ts';

const SWEEP_MS = 2_000;
const NOTICES_LOOK_MS = 1_000;
const MARKS_LOOK_MS = 5_000;
const SPREAD_LOOK_MS = 10_000;
const GLASS_LOOK_MS = 10_000;
const CA_KEY_LOOK_MS = 5_000;

type Parts = Needs<'store' | 'records' | 'participation'> &
  Parameters<typeof rotateAfterBreakGlass>[0] & { readonly compromise: CompromiseEnd };
type Job = ConstructorParameters<typeof BackgroundJob>[1];

/** The recurring work with the keyring, the CA's key and the seal. */
export function keyJobs(parts: Parts): readonly Job[] {
  const { keyring, seal, participation } = parts;
  const sweep = new EpochSweep(parts, keyring);
  let renewedAfter: number | undefined;
  const onLeader = (name: string, everyMs: number, run: Job['run']): Job => ({
    name,
    everyMs,
    async run(signal) {
      if (participation.isLeader()) await run(signal);
    },
  });
  return [
    { name: 'rewrap', everyMs: SWEEP_MS, run: (signal) => sweep.run(signal) },
    { name: 'ca-key-watch', everyMs: CA_KEY_LOOK_MS, run: caKeyWatch(parts, keyring) },
    onLeader('end-compromise', SWEEP_MS, () => parts.compromise.advance()),
    // Signs the notices for written-off nodes, once the CA's key can be used.
    onLeader('end-notices', NOTICES_LOOK_MS, async (signal) => {
      const barrier = keyring.barrier();
      if (barrier !== undefined) await signEndNotices(parts, barrier, signal);
    }),
    // Marks removed nodes in the HSMs, until every HSM could be reached.
    onLeader('hsm-member-marks', MARKS_LOOK_MS, (signal) => markGoneNodes(parts, seal, signal)),
    // Replaces a root key that people opened with shares, as soon as an HSM works again.
    onLeader('break-glass-rotation', GLASS_LOOK_MS, (signal) =>
      rotateAfterBreakGlass(parts, signal),
    ),
    // Lets the present key of every slot open the seal-wrapped mounts.
    onLeader('seal-wrap-keys', SPREAD_LOOK_MS, async () => {
      if (seal.state() !== 'unsealed') return;
      await seal.spreadSealWrap();
      // A restore adds an epoch, which takes the key that was created in advance.
      const restoredAt = parts.records.get(RESTORED_RECORD)?.revision;
      if (restoredAt === renewedAfter || keyring.epochs.length === 0) return;
      await keyring.exclusively(() => seal.rotateSealWrap(keyring.stored));
      renewedAfter = restoredAt;
    }),
  ];
}
