import { type Random, SystemRandom } from '../../../lib/index.ts';
import type { Plugin } from '../../../vault/index.ts';
import { grantRule } from '../../../vault/index.ts';
import { PasswordRotator, RotationOrder, whyUnchanged } from '../../account-rotation/index.ts';
import { purgeSecret, replacingDamaged } from './damaged-secret.ts';
import { diff } from './environments/diff.ts';
import { previewPromotion } from './environments/preview-promotion.ts';
import { promote } from './environments/promote.ts';
import { undoPromotion } from './environments/undo-promotion.ts';
import { boundToVersions } from './guarded/index.ts';
import { restoredSecrets } from './guarded/restore-secret.ts';
import { importOperation } from './import/import-operation.ts';
import { origins } from './import/import-secret.ts';
import { kvImporters } from './import/snapshot-importers.ts';
import { configItem } from './in-restore.ts';
import { inventoriedSecrets, secretFacts } from './inventoried-secrets.ts';
import { linkOperations } from './links/link-operations.ts';
import { linkingPaths } from './links/permissions.ts';
import { refreshKind } from './links/refresh.ts';
import { secretNames as names, namingFolders, reportingFound } from './missing-secrets.ts';
import { moveCopyOperations } from './move-copy/move-copy-operations.ts';
import { looseKind } from './move-copy/staging.ts';
import { deleteCurrent } from './operations/delete.ts';
import { deleteMetadata } from './operations/delete-metadata.ts';
import { deleteVersions } from './operations/delete-versions.ts';
import { destroy } from './operations/destroy.ts';
import { getSecret } from './operations/get.ts';
import { getConfig } from './operations/get-config.ts';
import { getMetadata } from './operations/get-metadata.ts';
import { getSubkeys } from './operations/get-subkeys.ts';
import { list } from './operations/list.ts';
import { patch } from './operations/patch.ts';
import { patchMetadata } from './operations/patch-metadata.ts';
import { put } from './operations/put.ts';
import { putConfig } from './operations/put-config.ts';
import { putMetadata } from './operations/put-metadata.ts';
import { rollback } from './operations/rollback.ts';
import { scan } from './operations/scan.ts';
import { undelete } from './operations/undelete.ts';
import { pendingChanges } from './pending-changes.ts';
import { recognisedVersions, secretsInForce } from './recognised-values.ts';
import { hookOutlets } from './rotation/hook-outlets.ts';
import { Hooks, noHooks } from './rotation/hooks.ts';
import { orderedSecrets } from './rotation/ordered-secrets.ts';
import { rotationStateRecords } from './rotation/rotate-secret.ts';
import type { RotationDeps } from './rotation/rotation-context.ts';
import { rotationOperations } from './rotation/rotation-operations.ts';
import { searchedFields } from './searched-fields.ts';
import { firstConfig, kinds, MAX_VERSIONS } from './secret.ts';
import { decodeSecret } from './secret-record.ts';
import { syncedSecrets } from './synced-secrets.ts';

/** The mount option for the KV version. Both KV engines have it, because a mount can change between them. */
export const typeOption = {
  about: 'Accepted because Terraform configurations often repeat the type',
  values: ['kv', 'kv-v1', 'kv-v2'],
} as const;

/** The dependencies that the node provides to the KV engine. */
export interface KvOptions {
  readonly random?: Random;
  /** Hooks that may change a secret in the systems that use it. */
  readonly hooks?: RotationDeps['hooks'];
  /** Called after each attempt to rotate a secret. */
  readonly countRotation?: RotationDeps['count'];
  /** The order of rotations, which may include other engines; default: only secrets. */
  readonly order?: RotationOrder;
}

/** The engine for versioned secrets, which Vault calls KV version 2. */
export function kvEngine(options: KvOptions = {}): Plugin {
  const {
    random = new SystemRandom(),
    hooks = new Hooks(noHooks),
    countRotation = () => {},
    order = new RotationOrder([orderedSecrets]),
  } = options;
  const rotating: RotationDeps = {
    rotator: new PasswordRotator(),
    order,
    hooks,
    random,
    count: countRotation,
  };
  return {
    kind: 'secrets',
    type: 'kv',
    about: 'Versioned secrets (KV version 2). `data` is a JSON object in UTF-8.',
    forms: {
      putConfig: { title: 'Versions and retention' },
      putLinkPermissions: { title: 'Link permission' },
      putRotation: {
        title: 'Rotation',
        proposed: { fields: ['password'] },
        common: ['fields', 'rotationPeriodMs', 'passwordPolicy', 'hookUrl'],
      },
    },
    actions: [
      'put',
      'patch',
      'rollback',
      'delete',
      'deleteVersions',
      'undelete',
      'destroy',
      'putMetadata',
      'patchMetadata',
      'deleteMetadata',
      'move',
      'copy',
      'promote',
      'undoPromotion',
      'import',
      'runRotation',
      'takeBackRotation',
    ],
    importers: kvImporters,
    changesOf: pendingChanges,
    operations: boundToVersions([
      replacingDamaged(order, put),
      namingFolders(names, patch),
      namingFolders(names, getSecret(rotating.rotator)),
      list,
      scan,
      namingFolders(names, rollback),
      ...[replacingDamaged(order, deleteCurrent), deleteVersions, undelete].map((one) =>
        reportingFound(names, one),
      ),
      destroy,
      namingFolders(names, getSubkeys),
      namingFolders(names, getMetadata),
      putMetadata,
      namingFolders(names, patchMetadata),
      deleteMetadata(order),
      getConfig,
      putConfig,
      ...moveCopyOperations(order),
      diff,
      previewPromotion,
      promote,
      undoPromotion,
      importOperation,
      ...linkOperations(),
      ...rotationOperations(rotating),
    ]),
    inForce: secretsInForce,
    recognised: recognisedVersions,
    restoredSecrets: restoredSecrets(order),
    copied: syncedSecrets,
    alsoReadAt: linkingPaths,
    searching: {
      ...names,
      valuePath: (mount, path) => `${mount.path}/data/${path}`,
      tags: (value) => decodeSecret(value).customMetadata,
      facts: secretFacts,
      fields: searchedFields,
    },
    outlets: hookOutlets,
    inventory: { ...inventoriedSecrets, whyUnchanged: whyUnchanged(order, (path) => path) },
    records: {
      config: {
        number: kinds.config,
        inRestore: 'data',
        items: [configItem(firstConfig)],
        comesWithMount: true,
        exportedTo: 'all',
      },
      metadata: {
        number: kinds.metadata,
        inRestore: 'data',
        items: [{ sort: 'secret', label: ['secret', 'metadata/{name}'] }],
        exportedTo: 'all',
        droppedDamaged: (c, path) => purgeSecret(order, c, path),
      },
      data: { number: kinds.data, inRestore: 'data', exportedTo: 'all' },
      loose: { ...looseKind, exportedTo: 'all' },
      rotation: {
        number: kinds.rotation,
        inRestore: { partOf: kinds.rotationState },
        items: [{ label: ['rotation of', 'rotation/{name}'] }],
      },
      rotationFollowers: {
        number: kinds.rotationFollowers,
        inRestore: { partOf: kinds.rotationState },
        exportedTo: 'all',
      },
      rotationState: { ...rotationStateRecords(rotating), exportedTo: 'all' },
      origin: { ...origins.record, exportedTo: 'all' },
      linkPermissions: {
        number: kinds.linkPermissions,
        items: [{ label: ['permission to link to', 'metadata/{name}'] }],
        inRestore: { revocation: grantRule(['permission to link to', 'metadata/{name}']) },
      },
      linkRefresh: { ...refreshKind, exportedTo: 'all' },
    },
    mountOptions: {
      version: { about: "The version of the engine, as Vault's clients set it", values: ['2'] },
      type: typeOption,
      [MAX_VERSIONS]: {
        about: 'Number of versions to keep, unless `{mount}/config` sets another',
        form: /^[1-9]\d{0,2}$/,
      },
    },
    watching: {
      kind: kinds.metadata,
      pathTemplate: '{mount}/metadata/{path}',
      policyPath: (mount, folder) => `${mount.path}/metadata/${folder}`,
      valuePath: (mount, path) => `${mount.path}/data/${path}`,
      events({ path, value, revision }) {
        const event = { path: path.join('/'), revision };
        if (value === undefined) return [{ ...event, kind: 'purge', version: 0 }];
        const { change, changedVersions } = decodeSecret(value);
        return changedVersions.map((version) => ({ ...event, kind: change, version }));
      },
    },
  };
}
