import { StrongroomError, utf8Bytes, utf8Text } from '../../../../lib/index.ts';
import { defineOperation, type Operation } from '../../../../vault/index.ts';
import { contentToWrite, hasLinks } from '../links/write-linked.ts';
import { mergePatch } from '../merge-patch.ts';
import * as messages from '../messages.ts';
import { checkAndSet, checkData, readConfig, Secret, secretNotFound } from '../secret.ts';
import { NO_LINKS } from '../version-content.ts';
import { writeVersion } from '../write-version.ts';

export const patch: Operation = defineOperation({
  name: 'kv.patch',
  summary: 'Changes some fields of a secret (JSON merge patch), as a new version',
  pathTemplate: '{mount}/data/{path}',
  capability: 'patch',
  engine: 'kv',
  request: messages.patchRequest,
  response: messages.putResponse,
  run: {
    kind: 'write',
    handle(context, request) {
      const { path, data, cas } = request;
      const { storage, mount, nowMs } = context;
      checkData(data);
      const secret = new Secret(storage, mount, path);
      const record = secret.requireRecord();
      if (request.casInferred) checkAndSet(record, readConfig(storage, mount), undefined);
      checkAndSet(record, readConfig(storage, mount), cas);
      const present = secret.readable(record, nowMs);
      if (present === undefined) throw secretNotFound();
      const merged =
        present.links.size === 0 && !hasLinks(request)
          ? {
              data: utf8Bytes(mergePatch(utf8Text(present.data), utf8Text(data))),
              links: NO_LINKS,
            }
          : contentToWrite(context, 'patch', request, present);
      if (merged.data.length > messages.DATA_BYTES_MAX) {
        throw new StrongroomError(
          'request.too-large',
          `Cannot patch the secret: it would exceed ${messages.DATA_BYTES_MAX} bytes`,
        );
      }
      return writeVersion(context, path, () => merged, record.currentVersion);
    },
  },
});
