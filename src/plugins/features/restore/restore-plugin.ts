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
import { id, progress, type Selection, selection, storedSource } from './messages.ts';
import { holdGauge, release, releaseCluster } from './release.ts';
import { type RestoreDeps, RestoreJob, type Steps } from './restore-job.ts';
import { restoreKey } from './restore-keys.ts';
import { restoreNamedMount } from './restore-mount.ts';
import { restoreNamespace } from './restore-namespace.ts';
import { restorePolicy } from './restore-policy.ts';
import { restoreNamedSecrets } from './restore-secrets.ts';
import { restoreSetting } from './restore-setting.ts';
import { requireStoredSources } from './rights.ts';
import { Sessions } from './sessions.ts';
import { eraseAbandoned, useConsent } from './staging.ts';

const KINDS = new Map<string, (job: RestoreJob) => Steps>([
  ['mount', restoreNamedMount],
  ['auth', restoreNamedMount],
  ['namespace', restoreNamespace],
  ['key', restoreKey],
  ['secret', restoreNamedSecrets],
  ['policy', restorePolicy],
  ['setting', restoreSetting],
]);

/** Shorter than a client's attempt, so that a silent store does not hide the replaced states. */
const LIST_MS = 4_000;
const face = { capability: 'update', rootNamespaceOnly: true, repeat: 'always' } as const;

/** `forget` ends all sessions. Call it when the node is sealed or stops. */
export function restorePlugin(deps: RestoreDeps): Plugin & { forget(): void } {
  const sessions = new Sessions(deps);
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
      release(deps),
      releaseCluster(deps),
    ],
    records: { staged: { number: systemKind.stagedRestore, inRestore: 'data' } },
    duties: [
      { name: 'partial-restores', run: () => eraseAbandoned(deps.core, sessions) },
      holdGauge(deps),
    ],
    forget: () => sessions.forget(),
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
        foreign: {
          type: 'bool',
          about: 'Accept a snapshot of a cluster that the leader can unseal',
        },
        shares: { type: { list: 'string' }, sensitive: true, about: 'Key shares of its time' },
        source: {
          type: 'string',
          max: 256,
          about: 'A name from `restore.listSources`; then upload only the empty chunk',
        },
      },
      response: { revision, session: { ...id, about: 'The id of the session' } },
      run: {
        kind: 'procedure',
        handle(c, opening) {
          if (opening.source !== '') requireStoredSources(c);
          return { session: sessions.open(c, opening) };
        },
      },
    }),
    defineOperation({
      ...face,
      name: 'restore.upload',
      summary: 'Adds a chunk to the backup; an empty one ends the file, which is then checked',
      pathTemplate: 'sys/restore/upload',
      request: {
        session: id,
        offset: { type: 'uint64', about: 'The number of bytes before this chunk' },
        chunk: { type: 'bytes', max: 1 << 20, sensitive: true, about: 'A part of the snapshot' },
      },
      response: {
        revision,
        sha256: { type: 'string', about: 'After the last chunk: the digest of the file' },
        takenAtMs: { type: 'uint64', about: 'After the last chunk: when it was taken' },
        warnings: { type: { list: 'string' }, sensitive: true, about: 'Warnings about its origin' },
        isReading: { type: 'bool', about: 'Send the empty chunk again' },
      },
      run: {
        kind: 'procedure',
        async handle(c, request) {
          const session = sessions.get(c, request.session);
          await session.upload(request.offset, request.chunk);
          if (!session.isComplete) return {};
          if (await session.isReading()) return { isReading: true };
          const { identity, takenAtMs, warnings } = await session.backup();
          return { sha256: identity.sha256 ?? '', takenAtMs, warnings };
        },
      },
    }),
    defineOperation({
      ...face,
      name: 'restore.close',
      summary: 'Ends a session, and deletes its backup from the leader',
      pathTemplate: 'sys/restore/close',
      request: { session: id },
      response: { revision },
      run: {
        kind: 'procedure',
        async handle(c, { session }) {
          if (sessions.has(session) && sessions.get(c, session)) await sessions.close(session);
          return {};
        },
      },
    }),
  ];
}

function begin(deps: RestoreDeps, sessions: Sessions): Operation {
  const uploaded = (c: Parameters<Sessions['get']>[0], request: Selection) => {
    const restore = KINDS.get(request.kind);
    if (restore === undefined)
      throw invalidRequest(
        `Invalid request: "kind" must be one of ${[...KINDS.keys()].join(', ')}`,
      );
    const session = sessions.get(c, request.session);
    if (!session.isComplete) throw invalidRequest('Cannot begin: the upload has not ended');
    return { session, restore };
  };
  return defineOperation({
    ...face,
    name: 'restore.begin',
    summary: 'Selects the item that the session restores, or previews',
    pathTemplate: 'sys/restore/begin',
    needsSudo: ({ reviveRevoked }) => reviveRevoked,
    request: selection,
    response: { revision },
    async consent(c, request) {
      const { session } = uploaded(c, request);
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
      async handle(c, request) {
        const { session, restore } = uploaded(c, request);
        if (session.job !== undefined) {
          if (JSON.stringify(session.job.selection) === JSON.stringify(request)) return {};
          throw invalidRequest('Cannot begin: a session restores only one item');
        }
        const backup = await session.backup();
        const job = new RestoreJob(deps, c, { id: request.session, backup, selection: request });
        if (isGuarded(request)) await useConsent(job);
        session.begin(job, restore(job));
        return {};
      },
    },
  });
}

/** Secrets and settings need no consent here, because they are written as plain requests would write them. */
function isGuarded({ kind, write }: Selection): boolean {
  return write && !['secret', 'policy', 'setting'].includes(kind);
}

function step(deps: RestoreDeps, sessions: Sessions): Operation {
  return defineOperation({
    ...face,
    name: 'restore.step',
    summary: 'Restores or previews the next part of the item, and returns the results',
    pathTemplate: 'sys/restore/step',
    request: { session: id, number: { type: 'uint32', about: 'Counts the steps, from 1' } },
    response: progress,
    run: {
      kind: 'procedure',
      handle(c, request) {
        const session = sessions.get(c, request.session);
        const { job } = session;
        job?.backup.requireKept?.();
        if (job?.selection.write === true) deps.core.backend.requireDiskSpace?.();
        if (job !== undefined && isGuarded(job.selection)) job.requireSameCustody();
        return session.step(c, request.number);
      },
    },
  });
}
