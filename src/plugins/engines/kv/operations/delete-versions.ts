import { defineOperation } from '../../../../vault/index.ts';
import { changeVersions, softDelete } from '../change-versions.ts';
import * as messages from '../messages.ts';

export const deleteVersions = defineOperation({
  name: 'kv.deleteVersions',
  summary: 'Soft-deletes versions; they can be undeleted',
  pathTemplate: '{mount}/delete/{path}',
  capability: 'update',
  onlyRemoves: true,
  limitsGrowth: false,
  engine: 'kv',
  request: messages.versionsRequest,
  response: messages.changeResponse,
  run: {
    kind: 'write',
    handle: (context, { path, versions }) =>
      changeVersions(context, path, versions, 'delete', (record) =>
        softDelete(record, versions, context.nowMs),
      ),
  },
});
