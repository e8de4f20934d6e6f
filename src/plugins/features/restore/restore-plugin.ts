/**
 * `restore.*`: brings one item back from a backup while the cluster serves. See docs/design/going-back.md.
 *
 * The client uploads a file or names a stored source, and then asks for one step after the other. Each is an ordinary
 * request, so any node forwards it, and it is authorised, limited and audited by itself.
 *
 * Only the leader's memory knows a job. Every write is a transaction that decides again from the present state, so after
 * a replaced leader or a lost disk the client simply starts again. A whole restore refuses the steps at its fence, and
 * ends all sessions. No decision depends on the wall clock, except whether a version has expired.
 */
import { invalidRequest, withTimeout } from '../../../lib/index.ts';
import {
  defineOperation,
  type Operation,
  type Plugin,
  quotedNames,
  revision,
  systemKind,
} from '../../../vault/index.ts';
import { kvRestoreOperations } from './kv-restore.ts';
import {
  id,
  opening,
  progress,
  type Selection,
  selection,
  stepNumber,
  storedSource,
} from './messages.ts';
import { holdGauge, release, releaseCluster } from './release.ts';
import { type RestoreDeps, type RestoreJob, type Steps } from './restore-job.ts';
import { restoreKey } from './restore-keys.ts';
import { restoreNamedMount } from './restore-mount.ts';
import { restoreNamespace } from './restore-namespace.ts';
import { restorePolicy } from './restore-policy.ts';
import { restoreNamedSecrets } from './restore-secrets.ts';
import { restoreSetting } from './restore-setting.ts';
import { requireStoredSources } from './rights.ts';
import {
  beginOnce,
  closeOperation,
  face,
  isGuarded,
  runStep,
  uploadedSession,
  uploadOperation,
} from './session-operations.ts';
import { Sessions } from './sessions.ts';
import { eraseAbandoned } from './staging.ts';

const KINDS = new Map<string, (job: RestoreJob) => Steps>([
  ['mount', restoreNamedMount],
  ['auth', restoreNamedMount],
  ['namespace', restoreNamespace],
  ['key', restoreKey],
  ['secret', restoreNamedSecrets],
  // A kind of its own, because a leader that doesn't know the field `version` would drop it, and restore another value.
  ['version', restoreNamedSecrets],
  ['policy', restorePolicy],
  ['setting', restoreSetting],
]);

/** Shorter than a client's attempt, so that a silent store does not hide the replaced states. */
const LIST_MS = 4_000;

/** `forget` ends all sessions. Call it when the node is sealed or stops. */
export function restorePlugin(deps: RestoreDeps): Plugin & { forget(): void } {
  const sessions = new Sessions(deps);
  const kvSessions = new Sessions(deps);
  return {
    kind: 'system',
    type: 'restore',
    about: 'Restores one mount, namespace, key, secret or setting from a backup.',
    actions: [
      'listSources',
      'open',
      'upload',
      'close',
      'begin',
      'step',
      'kvOpen',
      'kvUpload',
      'kvClose',
      'kvBegin',
      'kvStep',
      'release',
      'releaseCluster',
    ],
    errors: {
      'restore.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
      'restore.refused': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
      'restore.interrupted': { grpc: 'ABORTED', http: 409, retry: 'never' },
    },
    operations: [
      listSources(deps),
      ...fileOperations(sessions),
      begin(deps, sessions),
      step(deps, sessions),
      ...kvRestoreOperations(deps, kvSessions),
      release(deps),
      releaseCluster(deps),
    ],
    records: { staged: { number: systemKind.stagedRestore, inRestore: 'data' } },
    duties: [
      { name: 'partial-restores', run: () => eraseAbandoned(deps.core, sessions) },
      holdGauge(deps),
    ],
    forget() {
      sessions.forget();
      kvSessions.forget();
    },
  };
}

function listSources({ sources }: RestoreDeps): Operation {
  return defineOperation({
    ...face,
    name: 'restore.listSources',
    summary: 'Lists the replaced states and the backups that the leader can read itself',
    pathTemplate: 'sys/restore/sources',
    request: {},
    response: {
      revision,
      sources: { type: { list: { message: storedSource } }, about: 'The newest first' },
      warnings: { type: { list: 'string' }, about: 'Why backups are missing from the list' },
    },
    run: {
      kind: 'procedure',
      async handle(c) {
        requireStoredSources(c);
        using signal = withTimeout(c.signal, LIST_MS);
        return (await sources?.list(signal)) ?? {};
      },
    },
  });
}

function fileOperations(sessions: Sessions): readonly Operation[] {
  return [
    defineOperation({
      ...face,
      name: 'restore.open',
      summary: 'Opens a session, to which a backup is then uploaded',
      pathTemplate: 'sys/restore/open',
      needsSudo: ({ foreign, shares }) => foreign || shares.length > 0,
      request: {
        ...opening,
        source: {
          type: 'string',
          max: 256,
          about: 'A name from `restore.listSources`; then upload only the empty chunk',
        },
      },
      response: { revision, session: { ...id, about: 'The id of the session' } },
      run: {
        kind: 'procedure',
        handle(c, request) {
          if (request.source !== '') requireStoredSources(c);
          return { session: sessions.open(c, request) };
        },
      },
    }),
    uploadOperation({ name: 'restore.upload', pathTemplate: 'sys/restore/upload' }, id, sessions),
    closeOperation({ name: 'restore.close', pathTemplate: 'sys/restore/close' }, id, sessions),
  ];
}

function begin(deps: RestoreDeps, sessions: Sessions): Operation {
  return defineOperation({
    ...face,
    name: 'restore.begin',
    summary: 'Selects the item that the session restores, or previews',
    pathTemplate: 'sys/restore/begin',
    needsSudo: ({ reviveRevoked }) => reviveRevoked,
    request: selection,
    response: { revision },
    async consent(c, request) {
      restoreOf(request);
      const session = uploadedSession(sessions, c, request.session);
      if (!isGuarded(request) || session.job !== undefined) return undefined;
      const { identity, clusterId, takenAtMs } = await session.backup();
      const file = {
        ...identity,
        ofCluster: clusterId,
        takenAt: new Date(takenAtMs).toUTCString(),
      };
      return {
        effects: ['restore'],
        terms: {
          grant: `${quotedNames(request.from)} comes back from the snapshot of ${file.takenAt}, as ${quotedNames(request.to || request.from)}.`,
          lifetime: 'It stays until somebody deletes it.',
        },
        consequence: `This item comes back from a snapshot, with its keys and settings. ${identity.sha256 ? 'Compare the SHA-256 with that of a backup that you trust.' : 'The cluster took it before a restore.'}`,
        // The consent is for the file, because the command uploads it again in another session.
        facts: { ...file, session: undefined, from: request.from, to: request.to || undefined },
        secretFacts: { from: undefined, to: undefined },
      };
    },
    run: {
      kind: 'procedure',
      handle: (c, request) => beginOnce(deps, sessions, c, request, restoreOf(request)),
    },
  });
}

/** @throws StrongroomError `request.invalid` */
function restoreOf({ kind, version }: Selection): (job: RestoreJob) => Steps {
  const restore = KINDS.get(kind);
  if (restore === undefined)
    throw invalidRequest(`Invalid request: "kind" must be one of ${[...KINDS.keys()].join(', ')}`);
  if ((version !== 0) !== (kind === 'version'))
    throw invalidRequest(
      'Invalid request: the field "version" and the kind "version" need each other',
    );
  return restore;
}

function step(deps: RestoreDeps, sessions: Sessions): Operation {
  return defineOperation({
    ...face,
    name: 'restore.step',
    summary: 'Restores or previews the next part of the item, and returns the results',
    pathTemplate: 'sys/restore/step',
    request: { session: id, number: stepNumber },
    response: progress,
    run: {
      kind: 'procedure',
      async handle(c, { session, number }) {
        const { outcomes, isDone } = await runStep(deps, sessions.get(c, session), c, number);
        const items = outcomes
          .filter(({ result }) => result !== 'same' && result !== 'absent')
          .map(({ result, path, detail }) => ({ result, path, detail }));
        const unchanged = outcomes.filter(({ result }) => result === 'same').length;
        return { items, unchanged, isDone };
      },
    },
  });
}
