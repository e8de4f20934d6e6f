import { invalidRequest } from '../../../lib/index.ts';
import { defineOperation, mountAt, type Operation, revision } from '../../../vault/index.ts';
import { endHold, heldFor, RESTORED_COPY, resumePostponed } from '../../../vault/records/index.ts';
import type { RestoreDeps } from './restore-job.ts';

const RECORDS_AT_ONCE = 500;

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
