import { defineOperation, isProtected } from '../../../../vault/index.ts';
import { versionToRestore, writeSecret } from '../guarded/index.ts';
import * as messages from '../messages.ts';

/** It doesn't depend on the values, because the caller may not be allowed to compare them. */
const ROTATED =
  'The secret has a rotation, and the rollback may have restored a value that was rotated out. That value may no longer work, and its earlier readers know it, so rotate the secret now';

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
    handle(c, { path, version, cas }) {
      const { content, rotated } = versionToRestore(c, { mount: c.mount, path }, version);
      // This satisfies `cas_required` as `vault kv rollback` does, which also reads the current version itself.
      const written = writeSecret(c, path, { content, cas, suppliesCas: true });
      const isReported = written.warnings !== undefined && isProtected(c.storage);
      return rotated.length === 0 || isReported
        ? written
        : { ...written, warnings: [...(written.warnings ?? []), ROTATED] };
    },
  },
});
