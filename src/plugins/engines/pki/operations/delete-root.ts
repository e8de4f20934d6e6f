import { defineOperation, type Operation, revision } from '../../../../vault/index.ts';
import {} from '../issuers.ts';
import { mount, warnings } from '../messages.ts';
import { issuersConfig, keysConfig } from '../pki-setting.ts';
import { kinds } from '../records.ts';

export const deleteRoot: Operation = defineOperation({
  name: 'pki.deleteRoot',
  summary: 'Deletes all issuers and all keys of the mount',
  pathTemplate: '{mount}/root',
  capability: 'delete',
  needsSudo: () => true,
  engine: 'pki',
  request: { mount },
  response: { revision, warnings },
  run: {
    kind: 'write',
    handle(c) {
      for (const kind of [kinds.issuer, kinds.key, kinds.name])
        c.storage.deleteBelow(c.mount.area(kind), []);
      issuersConfig.save(c, { ...issuersConfig.current(c), defaultId: '' });
      keysConfig.save(c, { defaultId: '' });
      return {};
    },
  },
});
