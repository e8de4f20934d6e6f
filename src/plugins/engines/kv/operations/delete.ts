import { defineOperation } from '../../../../vault/index.ts';
import { changeSecret, softDelete } from '../change-versions.ts';
import * as messages from '../messages.ts';

export const deleteCurrent = defineOperation({
  name: 'kv.delete',
  summary: 'Soft-deletes the current version; it can be undeleted',
  pathTemplate: '{mount}/data/{path}',
  capability: 'delete',
  engine: 'kv',
  http: { responseForm: 'nothing' },
  request: messages.deleteRequest,
  response: messages.changeResponse,
  run: {
    kind: 'write',
    handle(context, { path }) {
      const { warnings } = changeSecret(context, path, 'delete', (record) =>
        softDelete(record, [record.currentVersion], context.nowMs),
      );
      return warnings === undefined ? {} : { warnings };
    },
  },
});
