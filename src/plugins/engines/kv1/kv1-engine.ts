import {
  anyOrder,
  defineOperation,
  folderSegments,
  lifeTimes,
  type MountRef,
  moreField,
  noteDeletion,
  type Operation,
  type Plugin,
  pageOf,
  pathSegments,
  revision,
  type StorageView,
  scanBelow,
  secretAsBody,
  sensitivePageFields,
} from '../../../vault/index.ts';
import { boundToVersions } from '../kv/guarded/index.ts';
import { typeOption } from '../kv/kv-engine.ts';
import {
  data,
  found as foundField,
  pathRequest as pathFields,
  scanRequest,
  scanResponse,
} from '../kv/messages.ts';
import { namingFolders, reportingFound, type SecretNames } from '../kv/missing-secrets.ts';
import { plainMoveCopyOperations } from '../kv/move-copy/move-copy-operations.ts';
import { valuesIn } from '../kv/recognised-values.ts';
import { fieldsIn } from '../kv/searched-fields.ts';
import { checkData, secretNotFound } from '../kv/secret.ts';
import { writeFirstVersion } from '../kv/write-version.ts';
import { importPlain, origins, plainImporter } from './import-plain.ts';
import { CLOSING, requireOpen, SECRET } from './plain-secret.ts';
import { restoredPlainSecrets } from './restore-plain.ts';

const PATH = '{mount}/{path}';
const engine = 'kv1';
const secretNames: SecretNames = { kind: SECRET, policyPath: (at, name) => `${at.path}/${name}` };

/** The engine for secrets without versions (KV version 1), where a write replaces the previous value. */
export function kv1Engine(): Plugin {
  return {
    kind: 'secrets',
    type: engine,
    about: 'Secrets without versions (KV version 1). `data` is a JSON object in UTF-8.',
    actions: ['put', 'delete', 'move', 'copy', 'import'],
    operations: boundToVersions([
      put(),
      namingFolders(secretNames, get()),
      list(),
      scan(),
      reportingFound(secretNames, remove()),
      ...plainMoveCopyOperations,
      importPlain,
    ]),
    importers: { secret: plainImporter },
    records: {
      secret: {
        number: SECRET,
        inRestore: 'data',
        items: [{ sort: 'secret', label: ['secret', '{name}'] }],
        exportedTo: 'all',
      },
      closing: { number: CLOSING, inRestore: 'data', exportedTo: 'all' },
      origin: { ...origins.record, exportedTo: 'all' },
    },
    restoredSecrets: restoredPlainSecrets,
    successor: {
      type: 'kv',
      option: { name: 'version', value: '2' },
      kind: SECRET,
      closing: CLOSING,
      carry: writeFirstVersion,
    },
    inForce({ storage, mount: at }, name) {
      const found = storage.get(at.area(SECRET), pathSegments(name, 'path'));
      return { current: found === undefined ? [] : [...valuesIn(found)], version: 0, sinceMs: 0 };
    },
    recognised: {
      kind: SECRET,
      valuesOf: valuesIn,
      describe: ({ storage, mount: at }, name) =>
        storage.has(at.area(SECRET), name)
          ? { path: name.join('/'), version: 0, isInUse: true }
          : undefined,
    },
    searching: {
      ...secretNames,
      async fields({ storage, mount: at }, name) {
        if (storage.isDiskSlow) await storage.preload(at.area(SECRET), pathSegments(name, 'path'));
        const found = read(storage, at, name);
        return found && fieldsIn(found);
      },
    },
    mountOptions: { version: { about: 'Engine version', values: ['1'] }, type: typeOption },
    watching: {
      kind: SECRET,
      pathTemplate: PATH,
      policyPath: (at, folder) => `${at.path}/${folder}`,
      events: ({ path: name, value, revision: at }) => [
        {
          kind: value === undefined ? 'purge' : 'put',
          path: name.join('/'),
          version: 0,
          revision: at,
        },
      ],
    },
  };
}

function read(storage: StorageView, at: MountRef, name: string): Uint8Array | undefined {
  return storage.get(at.area(SECRET), pathSegments(name, 'path'));
}

function put(): Operation {
  return defineOperation({
    name: 'kv1.put',
    summary: 'Writes a secret, replacing the previous value',
    pathTemplate: PATH,
    capability: 'create-or-update',
    engine,
    addsData: true,
    exists: (storage, at, request) =>
      storage.has(at.area(SECRET), pathSegments(request.path, 'path')),
    request: { ...pathFields, data: { ...data, ...secretAsBody } },
    response: { revision },
    run: {
      kind: 'write',
      handle({ storage, mount: at }, request) {
        requireOpen(storage, at);
        checkData(request.data);
        storage.put(at.area(SECRET), pathSegments(request.path, 'path'), request.data);
        return {};
      },
    },
  });
}

function get(): Operation {
  return defineOperation({
    name: 'kv1.get',
    summary: 'Reads a secret',
    pathTemplate: PATH,
    local: { by: 'mount' },
    capability: 'read',
    engine,
    request: pathFields,
    response: {
      revision,
      data,
      defaultTtlMs: { type: 'uint64', about: 'Time after which programs should read it again' },
      maxTtlMs: { type: 'uint64', about: 'Maximum for the value in the secret itself' },
    },
    run: {
      kind: 'read',
      handle({ storage, mount: at }, request) {
        const found = read(storage, at, request.path);
        const { defaultMs, maxMs } = lifeTimes(at.tuning ?? {});
        if (found !== undefined) return { data: found, defaultTtlMs: defaultMs, maxTtlMs: maxMs };
        throw secretNotFound();
      },
    },
  });
}

function list(): Operation {
  return defineOperation({
    name: 'kv1.list',
    summary: 'Lists the names in a folder',
    pathTemplate: PATH,
    local: { by: 'mount' },
    capability: 'list',
    filtersNames: true,
    engine,
    request: {
      ...pathFields,
      path: { ...pathFields.path, about: 'Folder: "" or "team/"' },
      ...sensitivePageFields,
      anyOrder,
    },
    response: {
      revision,
      names: {
        type: { list: 'string' },
        sensitive: true,
        about: 'Folders end with "/"; sorted unless `anyOrder` is set',
      },
      more: moreField,
    },
    run: {
      kind: 'read',
      async handle({ storage, mount: at, isShown }, request) {
        const folder = folderSegments(request.path, 'path');
        const page = { ...pageOf(request), isShown };
        const { names, more } = await storage.list(at.area(SECRET), folder, page);
        return { names, more };
      },
    },
  });
}

function scan(): Operation {
  return defineOperation({
    name: 'kv1.scan',
    summary:
      'Lists all secrets below a folder at any depth, without folders that the caller may not scan',
    pathTemplate: PATH,
    local: { by: 'mount' },
    capability: 'scan',
    filtersNames: true,
    engine,
    request: scanRequest,
    response: scanResponse,
    run: {
      kind: 'read',
      async handle(c, request) {
        const at = {
          area: c.mount.area(SECRET),
          folder: folderSegments(request.path, 'path'),
          policyPath: `${c.mount.path}/${request.path}`,
        };
        const { names, more } = await scanBelow(c, at, request);
        return { names, more };
      },
    },
  });
}

function remove(): Operation {
  return defineOperation({
    name: 'kv1.delete',
    summary: 'Deletes a secret permanently',
    pathTemplate: PATH,
    capability: 'delete',
    engine,
    request: pathFields,
    response: { revision, found: foundField },
    // Vault's clients require the status 204.
    http: { responseForm: 'nothing' },
    run: {
      kind: 'write',
      handle(c, request) {
        requireOpen(c.storage, c.mount);
        const segments = pathSegments(request.path, 'path');
        if (c.storage.has(c.mount.area(SECRET), segments)) noteDeletion(c, request.path, 'erased');
        c.storage.delete(c.mount.area(SECRET), segments);
        return {};
      },
    },
  });
}
