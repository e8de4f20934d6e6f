import { invalidRequest, StrongroomError } from '../../lib/index.ts';
import { defineOperation, type Operation } from '../plugin/operations/define-operation.ts';
import { storedMounts } from '../records/mount-record.ts';
import { encodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import { pathSegments } from '../storage/paths.ts';
import { requireFreePath } from './add-mount.ts';
import * as messages from './mount-messages.ts';
import { kindOfPath, mountPath, readMount } from './mount-path.ts';
import { moveQuotas } from './moved-quotas.ts';
import { beginsWithNamespace, refuseNameOfNamespace } from './name-of-namespace.ts';
import { leaveTokens } from './unmount.ts';

/**
 * Moves a mount. Its data is stored under its id, which stays the same, so only one small record changes. Tokens that
 * an auth method issued end with its old path, as in Vault.
 */
export function remountOperations(): readonly Operation[] {
  return [
    defineOperation({
      name: 'namespace.remount',
      summary: 'Moves an engine or auth method with its data to another path',
      pathTemplate: 'sys/remount',
      capability: 'update',
      queue: 'mounts',
      needsSudo: () => true,
      request: messages.remountRequest,
      response: messages.remountResponse,
      run: {
        kind: 'write',
        async handle({ storage, namespace }, request) {
          const [from, to] = [bare(request.from), bare(request.to)];
          if (
            [from, to].some(
              (path) => path.includes('/') && beginsWithNamespace(storage, namespace, path),
            )
          )
            throw refused(
              'a mount stays in its namespace, whose key encrypts its data. To move it within a namespace, send the request to that namespace; otherwise create a new mount and copy the data',
            );
          const kind = kindOfPath(from);
          if (kindOfPath(to) !== kind)
            throw refused('an engine cannot be moved into "auth/", nor an auth method out of it');
          const named = (path: string) => (kind === 'auth' ? path.slice('auth/'.length) : path);
          const record = readMount(storage, namespace.uuid, kind, named(from));
          const area = systemArea(namespace.uuid, systemKind.mount);
          // The old path must be free first, because the new one may be below or above it.
          storage.delete(area, pathSegments(from, 'from'));
          if (kind === 'secrets') refuseNameOfNamespace(storage, namespace, to);
          const segments = await requireFreePath(storage, namespace.uuid, kind, named(to));
          storage.put(
            area,
            pathSegments(segments, 'to'),
            encodeRecord({ ...record, movedFrom: mountPath(kind, named(from)) }),
          );
          moveQuotas(storage, namespace, from, segments);
          if (kind === 'auth') leaveTokens(storage, namespace.uuid, from, record);
          return { id: record.uuid, from, to };
        },
      },
    }),
    defineOperation({
      name: 'namespace.remounted',
      summary: "Shows the state of a mount's move",
      pathTemplate: 'sys/remount/status/{id}',
      capability: 'read',
      request: messages.movedRequest,
      response: messages.remountResponse,
      run: {
        kind: 'read',
        async handle({ storage, namespace }, { id }) {
          for await (const [{ uuid, movedFrom }, path] of storedMounts.walk(
            storage,
            namespace.uuid,
          )) {
            if (uuid === id && movedFrom !== undefined)
              return { id, from: movedFrom, to: path.join('/') };
          }
          throw refused('no move with this id was found');
        },
      },
    }),
  ];
}

/** Strips the slashes around a mount's path, because clients write it with a final "/". */
function bare(path: string): string {
  return path.replace(/^\//, '').replace(/\/$/, '');
}

function refused(why: string): StrongroomError {
  return invalidRequest(`Cannot move the mount: ${why}`);
}
