/**
 * `kv restore`: the restore of secrets for somebody with `update` on `sys/storage/raft/snapshot`.
 *
 * That right must open nothing else, and needs no `sudo` for another cluster's file. So these operations have sessions
 * of their own, which `restore.begin` cannot find.
 */
import { equalBytes, fromHex, StrongroomError } from '../../../lib/index.ts';
import {
  defineOperation,
  folderSegments,
  type MessageOf,
  mountAt,
  type NamespaceRef,
  type Operation,
  pathSegments,
  ROOT_NAMESPACE,
  revision,
  type StorageView,
  systemKind,
} from '../../../vault/index.ts';
import { readNamespace } from '../../../vault/namespaces/index.ts';
import { systemArea } from '../../../vault/records/index.ts';
import { id, opening, progress, restoredSecret, selection, stepNumber } from './messages.ts';
import type { MountIn, Outcome, RestoreDeps, RestoreJob, Steps } from './restore-job.ts';
import { isFolder, type Route, restoreFolder, restoreOne } from './restore-secrets.ts';
import { beginOnce, closeOperation, face, runStep, uploadOperation } from './session-operations.ts';
import type { Sessions } from './sessions.ts';

const RECREATED = 'its namespace or mount was destroyed since; add --revive-destroyed';

const pathTemplate = 'sys/storage/raft/snapshot';
const session = {
  ...id,
  since: '0.5.0',
  about: 'The id that `restore.kvOpen` has returned',
} as const;
const wantedSecrets = {
  session,
  namespace: selection.namespace,
  mount: { type: 'string', about: 'The mount, in the backup and now' },
  path: { type: 'string', sensitive: true, about: 'A secret, or a folder with a final "/"' },
  version: { type: 'uint32', about: 'The version; 0: the one that was current' },
  write: selection.write,
  show: { type: 'bool', about: 'Return the data of the secrets' },
  reviveDestroyed: selection.reviveDestroyed,
} as const;

type Wanted = MessageOf<typeof wantedSecrets>;

export function kvRestoreOperations(deps: RestoreDeps, sessions: Sessions): readonly Operation[] {
  return [
    defineOperation({
      ...face,
      name: 'restore.kvOpen',
      summary: 'Opens a session that can only restore KV 2 secrets from an uploaded backup',
      pathTemplate,
      request: { ...opening, foreign: { ...opening.foreign, since: '0.5.0' } },
      response: { revision, session: { ...id, about: 'The id of the session' } },
      run: {
        kind: 'procedure',
        handle: (c, request) => ({ session: sessions.open(c, { ...request, source: '' }) }),
      },
    }),
    uploadOperation(
      {
        name: 'restore.kvUpload',
        pathTemplate,
        summary: 'Adds a chunk to the backup of "kv restore"; an empty one ends the file',
      },
      session,
      sessions,
    ),
    closeOperation(
      {
        name: 'restore.kvClose',
        pathTemplate,
        summary: 'Ends a session of "kv restore", and deletes its backup',
      },
      session,
      sessions,
    ),
    defineOperation({
      ...face,
      name: 'restore.kvBegin',
      summary: 'Selects the secrets that the session restores as `kv.put` would, or previews',
      pathTemplate,
      request: wantedSecrets,
      response: { revision },
      run: {
        kind: 'procedure',
        handle(c, wanted) {
          const place = { kind: 'secret', from: `${wanted.mount}/${wanted.path}`, to: '' };
          const selected = { ...wanted, ...place, reviveRevoked: false, sameServer: false };
          return beginOnce(deps, sessions, c, selected, (job) => restoreWanted(job, wanted));
        },
      },
    }),
    defineOperation({
      ...face,
      name: 'restore.kvStep',
      summary: 'Restores or previews the next secrets, and returns the results',
      pathTemplate,
      request: { session, number: stepNumber },
      response: {
        revision,
        secrets: { type: { list: { message: restoredSecret } }, about: 'The results of this step' },
        isDone: progress.isDone,
      },
      run: {
        kind: 'procedure',
        async handle(c, request) {
          const { outcomes, isDone } = await runStep(
            deps,
            sessions.get(c, request.session),
            c,
            request.number,
          );
          return { secrets: outcomes.flatMap(({ secret }) => secret ?? []), isDone };
        },
      },
    }),
  ];
}

async function* restoreWanted(job: RestoreJob, wanted: Wanted): Steps {
  const route = routeOf(job, wanted);
  const { engine, source, target, name } = route;
  if (isFolder(name)) {
    for await (const outcomes of restoreFolder(job, route))
      yield outcomes.map((outcome) => asShown(job, target, name, outcome));
  } else if (job.source.has(source.mount.area(engine.kind), pathSegments(name, 'path'))) {
    yield [await restoreOne(job, route, name)];
  }
}

/** Hides the name of a secret that the caller may not list, unless it was written. */
function asShown(job: RestoreJob, target: MountIn, folder: string, outcome: Outcome): Outcome {
  const unlisted = `${folder}*`;
  const { secret = { path: unlisted, state: 'gone', reason: outcome.detail } } = outcome;
  const isKnown =
    outcome.result === 'restored' ||
    job.guardIn(target.namespace).isListed({ mount: target.mount, path: secret.path }, folder);
  return { ...outcome, secret: isKnown ? secret : { ...secret, path: unlisted } };
}

/** The mount is found by its path in both states, and the present one takes the place of the original. */
function routeOf(job: RestoreJob, wanted: Wanted): Route {
  const segments = folderSegments(wanted.namespace, 'namespace');
  const stored = segments.length === 0 ? undefined : readNamespace(job.source, segments);
  if (segments.length > 0 && (stored === undefined || stored.deleting))
    throw notInSnapshot('the namespace');
  const home = { uuid: stored ? fromHex(stored.uuid) : ROOT_NAMESPACE, path: segments.join('/') };
  const source = kvMountAt(job.source, home, wanted.mount);
  if (source === undefined)
    throw notInSnapshot(`the mount "${wanted.mount}"; name it with --mount`);
  const { namespace } = job.context.inNamespace(wanted.namespace);
  using present = job.deps.core.storage.view();
  const target = namespace.isAbsent ? undefined : kvMountAt(present, namespace, wanted.mount);
  const engine = target && job.pluginOf(target.mount).restoredSecrets;
  if (target === undefined || engine === undefined)
    throw new StrongroomError(
      'mount.not-found',
      'Cannot restore these secrets: their namespace or mount no longer exists; create it first',
    );
  const isRecreated = hasSameKeys(job) && !equalBytes(source.mount.uuid, target.mount.uuid);
  return {
    engine,
    source: { ...source, original: { ...target, isWaiting: false } },
    target,
    name: wanted.path,
    newName: wanted.path,
    asPut: {
      show: wanted.show,
      obstacle: isRecreated && !wanted.reviveDestroyed ? RECREATED : undefined,
    },
  };
}

function kvMountAt(view: StorageView, namespace: NamespaceRef, path: string): MountIn | undefined {
  const found = mountAt(view, namespace.uuid, path);
  return found?.path === '' && found.mount.type === 'kv'
    ? { namespace, mount: found.mount }
    : undefined;
}

/** A cluster with other keys never had the secrets of the backup, so none of them was destroyed there. */
function hasSameKeys({ deps, backup }: RestoreJob): boolean {
  const probe = { ...systemArea(ROOT_NAMESPACE, systemKind.mount), path: ['probe'] };
  return equalBytes(
    deps.core.records.barrier().sealLocationOnce(probe),
    backup.barrier.sealLocationOnce(probe),
  );
}

function notInSnapshot(what: string): StrongroomError {
  return new StrongroomError('kv.not-found', `Cannot find in the snapshot: ${what}`);
}
