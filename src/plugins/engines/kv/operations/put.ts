import { defineOperation, type Operation } from '../../../../vault/index.ts';
import { refuseErasingHidden } from '../guarded/index.ts';
import { contentToWrite, hasLinks } from '../links/write-linked.ts';
import * as messages from '../messages.ts';
import { checkAndSet, checkData, readConfig, Secret } from '../secret.ts';
import { NO_LINKS, type VersionContent } from '../version-content.ts';
import { writeVersion } from '../write-version.ts';

export const put: Operation = defineOperation({
  name: 'kv.put',
  summary: 'Writes a new version of a secret',
  pathTemplate: '{mount}/data/{path}',
  capability: 'create-or-update',
  engine: 'kv',
  exists: (storage, mount, { path }) => new Secret(storage, mount, path).isThere(),
  request: messages.linkedPutRequest,
  response: messages.putResponse,
  run: {
    kind: 'write',
    handle(context, request) {
      const { path, data, cas } = request;
      refuseErasingHidden(context, path);
      checkData(data);
      const { storage, mount } = context;
      if (request.casInferred)
        checkAndSet(
          new Secret(storage, mount, path).record(),
          readConfig(storage, mount),
          undefined,
        );
      const content = (linked: VersionContent | undefined) =>
        linked === undefined && !hasLinks(request)
          ? { data, links: NO_LINKS }
          : contentToWrite(context, 'put', request, linked);
      const write = () => writeVersion(context, path, content, cas);
      if (!storage.isDiskSlow) return write();
      return new Secret(storage, mount, path).preloadRecord().then(write);
    },
  },
});
