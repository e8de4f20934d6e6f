import { defineOperation } from '../../../../vault/index.ts';
import { changeVersions, isNamed } from '../change-versions.ts';
import * as messages from '../messages.ts';
import { endOfVersion, readConfig, settingsInForce } from '../secret.ts';

export const undelete = defineOperation({
  name: 'kv.undelete',
  summary: 'Restores deleted versions',
  pathTemplate: '{mount}/undelete/{path}',
  capability: 'update',
  engine: 'kv',
  request: messages.versionsRequest,
  response: messages.changeResponse,
  run: {
    kind: 'write',
    handle: (context, { path, versions }) =>
      changeVersions(context, path, versions, 'undelete', (record) => {
        // A restored version gets the same lifetime as a new one.
        const settings = settingsInForce(record, readConfig(context.storage, context.mount));
        const deletedAtMs = endOfVersion(settings, context.nowMs);
        return record.versions.map((version) =>
          isNamed(record, version, versions) &&
          !version.destroyed &&
          version.deletedAtMs !== deletedAtMs
            ? { ...version, deletedAtMs }
            : version,
        );
      }),
  },
});
