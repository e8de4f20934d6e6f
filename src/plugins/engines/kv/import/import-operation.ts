import { defineOperation, message } from '../../../../vault/index.ts';
import { metadataResponse, pathRequest, putRequest, version } from '../messages.ts';
import { MAX_VERSIONS_MAX } from '../secret.ts';
import { importSecret, removeImported } from './import-secret.ts';

const { writtenBy: _, ...versionFields } = version;
const importedVersion = message('KvImportedVersion', {
  ...versionFields,
  data: {
    ...putRequest.data,
    optional: true,
    about:
      'A JSON object. Not needed for versions that are already here, or were deleted in the source',
  },
});

const { createdAtMs, updatedAtMs, maxVersions, casRequired, deleteVersionAfterMs, customMetadata } =
  metadataResponse;

/** The request that imports a secret as it is in the other vault, with its original version numbers and times. */
const request = message('KvImportRequest', {
  ...pathRequest,
  createdAtMs,
  updatedAtMs,
  maxVersions,
  casRequired,
  deleteVersionAfterMs,
  customMetadata,
  versions: {
    type: { list: { message: importedVersion } },
    max: MAX_VERSIONS_MAX,
    about: 'All versions that the secret will have, oldest first',
  },
  overwrite: { type: 'bool', about: 'Import it even if it was changed or deleted here' },
  isGone: { type: 'bool', about: 'It was deleted in the source, so delete it here too' },
});

/**
 * Imports a secret from another vault. This needs `sudo` on a path of its own, because the caller can set the times of
 * past changes, which nobody else can.
 */
export const importOperation = defineOperation({
  name: 'kv.import',
  summary: 'Imports a secret with its history from another vault, or removes an imported one',
  pathTemplate: '{mount}/import/{path}',
  capability: 'update',
  needsSudo: () => true,
  engine: 'kv',
  addsData: true,
  http: { responseForm: 'nothing' },
  request,
  response: message('KvImportResponse', { revision: metadataResponse.revision }),
  run: {
    kind: 'write',
    handle(context, request) {
      if (request.isGone) removeImported(context, request);
      else importSecret(context, request);
      return {};
    },
  },
});
