import { invalidRequest, type Timer } from '../../../lib/index.ts';
import type { Gauge } from '../../../lib/telemetry/index.ts';
import {
  clusterHold,
  defineOperation,
  mountAt,
  type Operation,
  releaseClusterHold,
  revision,
} from '../../../vault/index.ts';
import { endHold, heldFor, RESTORED_COPY, resumePostponed } from '../../../vault/records/index.ts';
import type { RestoreDeps } from './restore-job.ts';

const RECORDS_AT_ONCE = 500;
/** A former leader reports the hold for this long. */
const GAUGE_HOLDS_MS = 30_000;

export const release = ({ core }: RestoreDeps): Operation =>
  defineOperation({
    name: 'restore.release',
    summary: 'Lets a restored copy of a mount rotate passwords at other servers',
    pathTemplate: 'sys/restore/release/{path}',
    capability: 'update',
    needsSudo: () => true,
    request: { path: { type: 'string', max: 1024, about: 'The path of the copy' } },
    response: { revision },
    run: {
      kind: 'procedure',
      async handle(c, { path }) {
        for (let more = true; more; ) {
          ({ result: more } = await c.transact(async (storage) => {
            const found = mountAt(storage, c.namespace.uuid, path);
            if (
              found?.path !== '' ||
              (heldFor(storage, found.mount) ?? RESTORED_COPY) !== RESTORED_COPY
            )
              throw invalidRequest(
                'Cannot release the mount: there is no restored copy at this path',
              );
            await core.engines
              .find(({ type }) => type === found.mount.type)
              ?.requireUndeletable?.(storage, found.mount);
            endHold(storage, found.mount);
            return resumePostponed(storage, found.mount, RECORDS_AT_ONCE);
          }));
        }
        return {};
      },
    },
  });

export const releaseCluster = ({ core }: RestoreDeps): Operation =>
  defineOperation({
    name: 'restore.releaseCluster',
    summary:
      'Takes over the rotations, revocations and syncs of the cluster whose snapshot was restored',
    pathTemplate: 'sys/restore/release-cluster',
    capability: 'update',
    needsSudo: () => true,
    rootNamespaceOnly: true,
    request: {},
    response: { revision },
    run: {
      kind: 'procedure',
      async handle(c) {
        await releaseClusterHold(core.storage, async (work) => (await c.transact(work)).result);
        return {};
      },
    },
  });

export function holdGauge({ core }: RestoreDeps): { name: string; run(): Promise<void> } {
  let registered: Gauge | undefined;
  let end: Timer | undefined;
  return {
    name: 'cluster-hold',
    run() {
      // Plug-ins are also built without a core, only for their declarations.
      registered ??= core.metrics.gauge({
        name: 'strongroom_restore_on_hold',
        help: "1 if the cluster was restored from another one, and has not taken over that one's rotations and revocations",
      });
      const gauge = registered;
      using view = core.storage.view();
      const isOnHold = clusterHold(view) !== undefined;
      gauge.set(Number(isOnHold));
      end?.cancel();
      if (isOnHold) end = core.clock.after(GAUGE_HOLDS_MS, () => gauge.set(0));
      return Promise.resolve();
    },
  };
}
