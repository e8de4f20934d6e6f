// What the sessions of `restore` and of `kv restore` have in common.
import { invalidRequest } from '../../../lib/index.ts';
import {
  defineOperation,
  type Operation,
  type ProcedureContext,
  revision,
} from '../../../vault/index.ts';
import type { Selection } from './messages.ts';
import { type RestoreDeps, RestoreJob, type Steps } from './restore-job.ts';
import type { Session } from './session.ts';
import type { Sessions } from './sessions.ts';
import { useConsent } from './staging.ts';

export const face = { capability: 'update', rootNamespaceOnly: true, repeat: 'always' } as const;

type Address = { readonly name: string; readonly pathTemplate: string; readonly summary?: string };
type IdField = { readonly type: 'string'; readonly max: number; readonly about: string };

export function uploadOperation(address: Address, id: IdField, sessions: Sessions): Operation {
  return defineOperation({
    ...face,
    summary: 'Adds a chunk to the backup; an empty one ends the file, which is then checked',
    ...address,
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
  });
}

export function closeOperation(address: Address, id: IdField, sessions: Sessions): Operation {
  return defineOperation({
    ...face,
    summary: 'Ends a session, and deletes its backup from the leader',
    ...address,
    request: { session: id },
    response: { revision },
    run: {
      kind: 'procedure',
      async handle(c, { session }) {
        if (sessions.has(session) && sessions.get(c, session)) await sessions.close(session);
        return {};
      },
    },
  });
}

/** @throws StrongroomError `request.invalid`, `restore.interrupted` */
export function uploadedSession(
  sessions: Sessions,
  c: Parameters<Sessions['get']>[0],
  id: string,
): Session {
  const session = sessions.get(c, id);
  if (!session.isComplete) throw invalidRequest('Cannot begin: the upload has not ended');
  return session;
}

/** Gives a session its job. A repeated request changes nothing. */
export async function beginOnce(
  deps: RestoreDeps,
  sessions: Sessions,
  c: ProcedureContext,
  selection: Selection,
  restore: (job: RestoreJob) => Steps,
) {
  const session = uploadedSession(sessions, c, selection.session);
  if (session.job !== undefined) {
    if (JSON.stringify(session.job.selection) === JSON.stringify(selection)) return {};
    throw invalidRequest('Cannot begin: a session restores only one item');
  }
  const backup = await session.backup();
  const job = new RestoreJob(deps, c, { id: selection.session, backup, selection });
  if (isGuarded(selection)) await useConsent(job);
  session.begin(job, restore(job));
  return {};
}

export function runStep(deps: RestoreDeps, session: Session, c: ProcedureContext, number: number) {
  const { job } = session;
  job?.backup.requireKept?.();
  if (job?.selection.write === true) deps.core.backend.requireDiskSpace?.();
  if (job !== undefined && isGuarded(job.selection)) job.requireSameCustody();
  return session.step(c, number);
}

/** Secrets and settings need no consent here, because they are written as plain requests would write them. */
export function isGuarded({ kind, write }: Selection): boolean {
  return write && !['secret', 'version', 'policy', 'setting'].includes(kind);
}
