import { defineOperation, folderSegments, pageOf } from '../../../../vault/index.ts';
import * as messages from '../messages.ts';
import { kinds } from '../secret.ts';

export const list = defineOperation({
  name: 'kv.list',
  summary: 'Lists the names in a folder',
  pathTemplate: '{mount}/metadata/{path}',
  local: { by: 'mount' },
  capability: 'list',
  filtersNames: true,
  engine: 'kv',
  request: messages.listRequest,
  response: messages.listResponse,
  run: {
    kind: 'read',
    async handle({ storage, mount, isShown }, request) {
      const folder = folderSegments(request.path, 'path');
      const { names, more } = await storage.list(mount.area(kinds.metadata), folder, {
        ...pageOf(request),
        isShown,
      });
      return { names, more };
    },
  },
});
