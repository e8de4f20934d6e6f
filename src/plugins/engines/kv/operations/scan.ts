import { defineOperation, folderSegments, scanBelow } from '../../../../vault/index.ts';
import * as messages from '../messages.ts';
import { kinds } from '../secret.ts';

export const scan = defineOperation({
  name: 'kv.scan',
  summary:
    'Lists all secrets below a folder at any depth, without folders that the caller may not scan',
  pathTemplate: '{mount}/metadata/{path}',
  local: { by: 'mount' },
  capability: 'scan',
  filtersNames: true,
  engine: 'kv',
  request: messages.scanRequest,
  response: messages.scanResponse,
  run: {
    kind: 'read',
    async handle(c, request) {
      const at = {
        area: c.mount.area(kinds.metadata),
        folder: folderSegments(request.path, 'path'),
        policyPath: `${c.mount.path}/metadata/${request.path}`,
      };
      const { names, more } = await scanBelow(c, at, request);
      return { names, more };
    },
  },
});
