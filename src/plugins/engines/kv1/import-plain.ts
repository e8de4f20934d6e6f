import { createHash } from 'node:crypto';
import { utf8Bytes } from '../../../lib/index.ts';
import {
  defineOperation,
  type Importer,
  pathSegments,
  revision,
  secretAsBody,
  type WriteContext,
} from '../../../vault/index.ts';
import { Origins } from '../kv/import/origins.ts';
import { pathRequest, putRequest } from '../kv/messages.ts';
import { checkData } from '../kv/secret.ts';
import { ORIGIN, requireOpen, SECRET } from './plain-secret.ts';

export const origins = new Origins(ORIGIN);

/** Imports a secret without versions. It needs no `sudo`, because there is no history to forge. */
export const importPlain = defineOperation({
  name: 'kv1.import',
  summary: 'Imports a secret from another vault, or removes an imported one',
  pathTemplate: '{mount}/{path}',
  capability: 'update',
  engine: 'kv1',
  addsData: true,
  request: {
    ...pathRequest,
    data: {
      ...putRequest.data,
      ...secretAsBody,
      optional: true,
      about: 'Absent: it was deleted in the source, so delete it here',
    },
    overwrite: { type: 'bool', about: 'Import it even if it was changed or deleted here' },
  },
  response: { revision },
  run: {
    kind: 'write',
    handle(context, { path, data, overwrite }) {
      const { storage, mount, secrets } = context;
      const creates = !storage.has(mount.area(SECRET), pathSegments(path, 'path'));
      if (data !== undefined)
        secrets.write({ mount, path }, { as: 'put', creates, fields: { data } });
      else if (!creates) secrets.write({ mount, path }, { as: 'deleteMetadata' });
      store(context, path, data, overwrite);
      return {};
    },
  },
});

/** A secret from another vault's snapshot, as JSON text. */
export const plainImporter: Importer<{ readonly data: string }> = {
  exists: (c, path) =>
    c.storage.has(c.mount.area(SECRET), pathSegments(path, 'path')) && !origins.isImported(c, path),
  put: (c, path, { data }, overwrite) => store(c, path, utf8Bytes(data), overwrite),
  remove: (c, path) => store(c, path, undefined, false),
};

function store(
  context: WriteContext,
  path: string,
  value: Uint8Array | undefined,
  overwrite: boolean,
): void {
  const { storage, mount } = context;
  requireOpen(storage, mount);
  if (value !== undefined) checkData(value);
  const segments = pathSegments(path, 'path');
  const here = storage.get(mount.area(SECRET), segments);
  if (!overwrite) origins.requireSame(context, path, here && digestOf(here));
  here?.fill(0);
  if (value === undefined) {
    storage.delete(mount.area(SECRET), segments);
    origins.forget(context, path);
  } else {
    storage.put(mount.area(SECRET), segments, value);
    origins.note(context, path, digestOf(value));
  }
}

/** Hashes an imported value, to detect later changes. The hash is stored with the secret, and never returned. */
function digestOf(value: Uint8Array): string {
  return createHash('sha256').update(value).digest('hex');
}
