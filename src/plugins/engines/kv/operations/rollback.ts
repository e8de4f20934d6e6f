import { defineOperation } from '../../../../vault/index.ts';
import { versionToRestore, withPresentLinks, writeSecret } from '../guarded/index.ts';
import * as messages from '../messages.ts';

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
    handle(c, { path, version, cas, replaceLinks }) {
      const old = versionToRestore(c, { mount: c.mount, path }, version);
      const linked = replaceLinks ? undefined : withPresentLinks(c, path, old);
      if (linked?.refusal) throw linked.refusal;
      // This satisfies `cas_required` as `vault kv rollback` does, which also reads the current version itself.
      return writeSecret(c, path, { content: linked ?? old, cas, suppliesCas: true });
    },
  },
});
