import type { SnapshotControls, StreamCaller } from '../../../api/index.ts';
import { type Cancellation, StrongroomError } from '../../../lib/index.ts';
import { runTask } from '../../../lib/jobs/index.ts';
import { type MarkedFeature, type RunningVault, withEnd } from '../../../vault/index.ts';
import type {
  RestoreDeps,
  RestoreFacts,
  RestoreRequest,
} from '../../backups/restore/restore-request.ts';
import type { ForeignSeals } from '../../backups/snapshots/foreign-seal.ts';
import { restorePermit } from '../../backups/snapshots/restore-permit.ts';
import { archived } from '../../backups/snapshots/snapshot-archive.ts';
import { failureOfFile } from '../../backups/snapshots/snapshot-file.ts';
import { SnapshotKeeper } from '../../backups/snapshots/snapshot-keeper.ts';
import type { Needs } from '../../cluster/needs.ts';
import type { Gate } from '../gate.ts';

export interface SnapshotDeps extends Pick<RestoreDeps, 'seal' | 'replaced' | 'reports'> {
  readonly vault: RunningVault;
  readonly gate: Gate;
  readonly isControlKey: (text: string) => boolean;
  readonly foreignSeals: ForeignSeals;
  readonly prepareFormat: (feature: MarkedFeature, signal: Cancellation) => Promise<void>;
}

type NodeParts = Needs<'space' | 'store' | 'records' | 'participation'>;

/** Implements the API's streams that save and restore a snapshot. */
export function snapshotControls(
  parts: NodeParts,
  deps: SnapshotDeps,
  catchUp: (signal: Cancellation) => Promise<void>,
): SnapshotControls {
  const { participation, log } = parts;
  const { vault, gate } = deps;
  const keeper = openKeeper(parts, deps);
  return {
    async *save(caller, form) {
      // Vault's clients expect the leader's state, from whichever node they ask.
      if (form === 'archive') await catchUp(caller.signal);
      const ended = await vault.authorise('cluster.saveSnapshot', caller);
      const file = keeper.save();
      yield* withEnd(form === 'archive' ? archived(file) : file, ended);
    },
    restore: (caller: StreamCaller, chunks, options) =>
      runTask(async () => {
        if (!participation.isLeader()) {
          throw new StrongroomError(
            'raft.not-leader',
            'Cannot restore a snapshot here: only the leader can, so send the request to it directly',
            { details: { leader: participation.leader() } },
          );
        }
        const { token, signal } = caller;
        let consent: string | undefined;
        const permit = vault.consents.isDualControlOn
          ? (file: RestoreFacts) =>
              restorePermit(
                { records: parts.records, keyring: gate.keyring },
                file,
                async (action) => {
                  const granted = await vault.permitForRestore(caller, action);
                  consent = granted.consent;
                  return granted;
                },
              )
          : undefined;
        const restored = (rights: Pick<RestoreRequest, 'sight' | 'keepableHash'>) =>
          keeper
            .restore(chunks, { ...options, token, signal, permit, ...rights })
            .catch((error: unknown) => {
              throw failureOfFile(error);
            });
        // While half of a state is here, no token can be looked up.
        const isRepeat = keeper.mayContinue(token, options);
        if (isRepeat) {
          log.warn(
            { byControlKey: deps.isControlKey(token ?? '') },
            'Repeating an interrupted restore',
          );
        }
        const { onWarning: _, onReport: _report, ...request } = options;
        const ended = await (isRepeat
          ? vault.auditWithoutCaller('cluster.restoreSnapshot', caller, request)
          : vault.authorise('cluster.restoreSnapshot', caller, request));
        try {
          const { restores } = vault;
          const revision = await restored(
            isRepeat
              ? {}
              : { sight: restores.sightOf(token), keepableHash: restores.keepableHash(token) },
          );
          await ended(undefined, consent);
          return revision;
        } catch (error) {
          await ended(error, consent);
          throw error;
        }
      }),
  };
}

function openKeeper(parts: NodeParts, deps: SnapshotDeps): SnapshotKeeper {
  const { config, identity, store, participation, clock, log } = parts;
  const { vault, gate } = deps;
  return new SnapshotKeeper({
    store,
    admit: () => participation.admitRestore(),
    clusterId: identity.clusterId,
    folder: config.dataDir,
    survival: {
      keyOf: (token, nowMs) => gate.duringRestore(() => vault.survival.keyOf(token, nowMs)),
      survives: (key, type, nowMs) =>
        gate.duringRestore(() => vault.survival.survives(key, type, nowMs)),
      spendable: () => vault.survival.spendable(),
      counters: (view) => gate.duringRestore(() => vault.survival.counters(view)),
      continueCounters: (...input) => vault.survival.continueCounters(...input),
    },
    requireSpace: (snapshotBytes) => parts.space.requireForRestore(snapshotBytes),
    reports: deps.reports,
    foreignSeals: deps.foreignSeals,
    keyring: gate.keyring,
    seal: deps.seal,
    replaced: deps.replaced,
    goingBack: vault.goingBack,
    restores: vault.restores,
    random: parts.random,
    prepareFormat: deps.prepareFormat,
    isControlKey: deps.isControlKey,
    clock,
    log,
  });
}
