import { StrongroomError } from '../../../../lib/index.ts';
import { defineOperation } from '../../../../vault/index.ts';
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
      if (request.version === 0 && record.currentVersion < 2) {
        throw new StrongroomError(
          'kv.version-not-found',
          'Cannot roll back: the secret has no previous version',
        );
      }
      const version = versionOf(record, request.version || record.currentVersion - 1);
      if (version === undefined) throw versionNotFound();
      const data = isDeleted(version, nowMs) ? undefined : secret.data(version);
      if (data === undefined) {
        throw new StrongroomError(
          'kv.version-deleted',
          'Cannot roll back: that version is deleted or destroyed; undelete it, or choose another',
        );
      }
      return writeVersion(context, request.path, data, record.currentVersion);
    },
  },
});
