import { defineOperation } from '../../../../vault/index.ts';
import * as messages from '../messages.ts';
import { refuseErasingHidden } from '../readable-fields.ts';
import { checkData, Secret } from '../secret.ts';
import { writeVersion } from '../write-version.ts';

export const put = defineOperation({
  name: 'kv.put',
  summary: 'Writes a new version of a secret',
  pathTemplate: '{mount}/data/{path}',
  capability: 'create-or-update',
  engine: 'kv',
  exists: (storage, mount, { path }) => new Secret(storage, mount, path).isThere(),
  request: messages.putRequest,
  response: messages.putResponse,
  run: {
    kind: 'write',
    handle(context, { path, data, cas }) {
      refuseErasingHidden(context, path);
      checkData(data);
      const { storage, mount } = context;
      if (!storage.isDiskSlow) return writeVersion(context, path, data, cas);
      const loaded = new Secret(storage, mount, path).preloadRecord();
      return loaded.then(() => writeVersion(context, path, data, cas));
    },
  },
});
