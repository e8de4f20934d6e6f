import { invalidRequest, StrongroomError, utf8Bytes } from '../../../lib/index.ts';
import { CUBBYHOLE } from '../../leases/lease-store.ts';
import type { ImportContext, Importer } from '../../plugin/hooks/importer.ts';
import {
  anyOrder,
  moreField,
  pageOf,
  revision,
  secretAsBody,
  sensitivePageFields,
} from '../../plugin/messages/common-fields.ts';
import { message } from '../../plugin/messages/message.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { Plugin } from '../../plugin/plugin.ts';
import { renewDefaultPolicies } from '../../policy-store/default-policy.ts';
import type { Caller } from '../../records/caller.ts';
import { systemArea, systemKind } from '../../records/record-areas.ts';
import { folderSegments, pathSegments } from '../../storage/paths.ts';
import type { StorageAccess } from '../../storage/storage-access.ts';
import type { TransactionRunner } from '../../storage/transaction-runner.ts';
import { importedToken, isRevokedHere } from '../../tokens/token-importer.ts';

const DATA_BYTES_MAX = 512 * 1024;
const PATH = 'cubbyhole/{path}';

const path = {
  type: 'string',
  sensitive: true,
  approversRead: true,
  max: 4096,
  about: 'Such as "app/key"',
} as const;
const data = {
  type: 'bytes',
  hasValues: true,
  sensitive: true,
  max: DATA_BYTES_MAX,
  about: 'A JSON object: the secret itself',
} as const;
const at = message('CubbyholeRequest', { path });
const changed = message('CubbyholeChangeResponse', { revision });

export interface CubbyholeDeps {
  readonly storage: StorageAccess;
  readonly runner: Pick<TransactionRunner, 'run'>;
}

/** The plug-in `cubbyhole.*`: private storage for each token. Not even a root token can read another's. */
export function cubbyholePlugin(deps: CubbyholeDeps): Plugin {
  return {
    kind: 'system',
    type: 'cubbyhole',
    about: 'Private storage of a token, which is deleted with it.',
    actions: ['put', 'delete'],
    operations: [put(), get(), list(), remove()],
    importers: { secret: importer },
    duties: [
      { name: 'default-policies', run: () => renewDefaultPolicies(deps.storage, deps.runner) },
    ],
  };
}

/** Returns where a token's private data is stored. @throws StrongroomError `request.invalid` for a batch token */
function ownLocation({ record, hash, namespace }: Caller, segments: readonly string[]) {
  if (record.type === 'batch') {
    throw invalidRequest('cubbyhole operations are only supported by "service" type tokens');
  }
  return {
    area: systemArea(namespace.uuid, systemKind.ofToken),
    path: [hash, CUBBYHOLE, ...segments],
  };
}

/** Private data of an imported token. Its name is the token's accessor, "/" and the path. */
const importer: Importer<{ readonly data: string }> = {
  // The data is deleted when its token expires here, which the old vault may have renewed.
  isAlwaysStored: true,
  put(c, name, value) {
    const [accessor = ''] = name.split('/');
    if (isRevokedHere(c.storage, { namespace: c.namespace.path, accessor })) return;
    const location = importedLocation(c, name);
    if (location === undefined) throw invalidRequest('its token is not here');
    c.storage.put(location.area, location.path, utf8Bytes(value.data));
  },
  remove(c, name) {
    const location = importedLocation(c, name);
    if (location !== undefined) c.storage.delete(location.area, location.path);
  },
};

function importedLocation({ storage, namespace }: ImportContext, name: string) {
  const [accessor = '', ...segments] = pathSegments(name, 'path');
  const token = importedToken(storage, { namespace: namespace.path, accessor });
  const area = systemArea(namespace.uuid, systemKind.ofToken);
  return token && { area, path: [token.hash, CUBBYHOLE, ...segments] };
}

function put(): Operation {
  return defineOperation({
    name: 'cubbyhole.put',
    summary: 'Writes to the private storage of the calling token',
    pathTemplate: PATH,
    capability: 'update',
    addsData: true,
    request: { path, data: { ...data, ...secretAsBody } },
    response: changed,
    run: {
      kind: 'write',
      handle({ storage, caller }, request) {
        const location = ownLocation(caller, pathSegments(request.path, 'path'));
        storage.put(location.area, location.path, request.data);
        return {};
      },
    },
  });
}

function get(): Operation {
  return defineOperation({
    name: 'cubbyhole.get',
    summary: 'Reads from the private storage of the calling token',
    pathTemplate: PATH,
    capability: 'read',
    request: at,
    response: { revision, data },
    run: {
      kind: 'read',
      handle({ storage, caller }, request) {
        const location = ownLocation(caller, pathSegments(request.path, 'path'));
        const found = storage.get(location.area, location.path);
        if (found !== undefined) return { data: found };
        throw new StrongroomError('kv.not-found', 'The cubbyhole has nothing at this path');
      },
    },
  });
}

function list(): Operation {
  return defineOperation({
    name: 'cubbyhole.list',
    summary: 'Lists a folder in the private storage of the calling token',
    pathTemplate: PATH,
    capability: 'list',
    request: {
      path: { ...path, about: 'A folder: "" or "app/"' },
      ...sensitivePageFields,
      anyOrder,
    },
    response: {
      revision,
      names: { type: { list: 'string' }, sensitive: true, about: 'Sorted; folders end with "/"' },
      more: moreField,
    },
    run: {
      kind: 'read',
      async handle({ storage, caller }, request) {
        const location = ownLocation(caller, folderSegments(request.path, 'path'));
        const { names, more } = await storage.list(location.area, location.path, pageOf(request));
        return { names, more };
      },
    },
  });
}

function remove(): Operation {
  return defineOperation({
    name: 'cubbyhole.delete',
    summary: 'Deletes from the private storage of the calling token',
    pathTemplate: PATH,
    capability: 'delete',
    request: at,
    response: changed,
    run: {
      kind: 'write',
      handle({ storage, caller }, request) {
        const location = ownLocation(caller, pathSegments(request.path, 'path'));
        storage.delete(location.area, location.path);
        return {};
      },
    },
  });
}
