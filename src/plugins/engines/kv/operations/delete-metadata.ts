import {
  defineOperation,
  noteDeletion,
  type Operation,
  type StorageTransaction,
} from '../../../../vault/index.ts';
import {
  followerWarnings,
  type RotationOrder,
  requesterIn,
} from '../../../account-rotation/index.ts';
import { mayPurgeDamaged, PURGED, purgeSecret } from '../damaged-secret.ts';
import { deleteRecord } from '../links/refresh.ts';
import * as messages from '../messages.ts';
import { foundAt, secretNames } from '../missing-secrets.ts';
import { forgetRotation } from '../rotation/move-rotation.ts';
import { kinds, Secret, writeRecord } from '../secret.ts';
import { DROPS_MAX, dropData } from '../write-version.ts';

export const deleteMetadata = (order: RotationOrder): Operation =>
  defineOperation({
    name: 'kv.deleteMetadata',
    summary: 'Deletes a secret with all versions and its history',
    pathTemplate: '{mount}/metadata/{path}',
    capability: 'delete',
    engine: 'kv',
    http: { responseForm: 'nothing' },
    request: messages.deleteRequest,
    response: messages.changeResponse,
    run: {
      kind: 'procedure',
      async handle(context, { path }) {
        const { mount, nowMs, caller, namespace, wrapMs } = context;
        const isDamaged = (storage: StorageTransaction) =>
          mayPurgeDamaged({ storage, mount, nowMs, caller, namespace, wrapMs }, path);
        // The newest versions are deleted last, together with the secret, so that a retry can complete an interrupted
        // request.
        const dropOldest = (storage: StorageTransaction) => {
          if (isDamaged(storage)) return false;
          const secret = new Secret(storage, mount, path);
          const record = secret.record();
          if (record === undefined || record.versions.length <= DROPS_MAX) return false;
          const dropped = record.versions.slice(0, DROPS_MAX);
          for (const version of dropped) dropData(storage, mount, secret, version);
          writeRecord(storage, mount, secret, {
            ...record,
            versions: record.versions.slice(DROPS_MAX),
            change: 'destroy',
            changedVersions: dropped.map(({ version }) => version),
          });
          return true;
        };
        const removeAll = async (storage: StorageTransaction) => {
          if (isDamaged(storage)) {
            await purgeSecret(order, { storage, mount, nowMs }, path);
            return { warnings: [PURGED] };
          }
          const secret = new Secret(storage, mount, path);
          const record = secret.record();
          if (record === undefined) return {};
          for (const version of record.versions) dropData(storage, mount, secret, version);
          noteDeletion({ storage, mount, nowMs, caller }, path, 'erased');
          const ofLinks = deleteRecord({ storage, mount, nowMs }, path);
          if (!storage.has(mount.area(kinds.rotation), secret.metadataPath))
            return ofLinks.length === 0 ? {} : { warnings: ofLinks };
          const requester = requesterIn(context, storage);
          const warnings = await followerWarnings(order, requester, { mount, name: path });
          forgetRotation(order, storage, { mount, path });
          return { warnings: [...ofLinks, ...warnings] };
        };
        while ((await context.transact(dropOldest)).result);
        const remove = async (storage: StorageTransaction) => ({
          found: await foundAt(secretNames, context, storage, path),
          ...(await removeAll(storage)),
        });
        const { result } = await context.transact(remove, { answer: (response) => response });
        if ('warnings' in result && result.warnings?.includes(PURGED) === true)
          context.log.warn({ operation: 'kv.deleteMetadata' }, PURGED);
        return result;
      },
    },
  });
