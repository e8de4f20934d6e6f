import { StrongroomError } from '../../../../lib/index.ts';
import { defineOperation } from '../../../../vault/index.ts';
import { plainRights } from '../links/permissions.ts';
import { openVersion, Sources } from '../links/sources.ts';
import { requireResolved } from '../links/write-linked.ts';
import * as messages from '../messages.ts';
import { isDeleted, Secret, versionNotFound, versionOf } from '../secret.ts';
import { writeVersion } from '../write-version.ts';

export const rollback = defineOperation({
  name: 'kv.rollback',
  summary: 'Writes the data of an older version as a new version',
  pathTemplate: '{mount}/data/{path}',
  capability: 'update',
  addsData: true,
  engine: 'kv',
  request: messages.rollbackRequest,
  response: messages.putResponse,
  run: {
    kind: 'write',
    handle(context, request) {
      const { storage, mount, nowMs } = context;
      const secret = new Secret(storage, mount, request.path);
      const record = secret.requireRecord();
      // A version with links has several numbers, so the previous one is before its first.
      const previous = (record.versions.at(-1)?.writtenAs ?? record.currentVersion) - 1;
      if (request.version === 0 && previous < 1) {
        throw new StrongroomError(
          'kv.version-not-found',
          'Cannot roll back: the secret has no previous version',
        );
      }
      const version = versionOf(record, request.version || previous);
      if (version === undefined) throw versionNotFound();
      const content = isDeleted(version, nowMs) ? undefined : secret.content(version);
      if (content === undefined) {
        throw new StrongroomError(
          'kv.version-deleted',
          'Cannot roll back: that version is deleted or destroyed; undelete it, or choose another',
        );
      }
      if (content.links.size > 0) {
        // Sizes would reveal the length of a value.
        const isReader = plainRights(context).may(`${mount.path}/data/${request.path}`, 'read');
        const counts = (_: string, kind: string) => isReader || kind !== 'too-large';
        requireResolved(context, new Sources(context), openVersion(request.path, content), counts);
      }
      return writeVersion(context, request.path, () => content, record.currentVersion);
    },
  },
});
