import { defineOperation, type StorageTransaction } from '../../../../vault/index.ts';
import { changeVersions, isNamed } from '../change-versions.ts';
import * as messages from '../messages.ts';
import { foundAt, secretNames } from '../missing-secrets.ts';
import { DROPS_MAX, dropData } from '../write-version.ts';

export const destroy = defineOperation({
  name: 'kv.destroy',
  summary: 'Erases the data of versions permanently',
  pathTemplate: '{mount}/destroy/{path}',
  capability: 'update',
  onlyRemoves: true,
  engine: 'kv',
  request: messages.versionsRequest,
  response: messages.changeResponse,
  run: {
    kind: 'procedure',
    async handle(context, { path, versions }) {
      const { mount, nowMs, caller } = context;
      const c = { mount, nowMs, caller };
      const destroy = (some: readonly number[]) => (storage: StorageTransaction) =>
        changeVersions({ ...c, storage }, path, versions, 'destroy', (record, secret) =>
          record.versions.map((version) => {
            if (!isNamed(record, version, some) || version.destroyed) return version;
            dropData(storage, c.mount, secret, version);
            return { ...version, destroyed: true };
          }),
        );
      let at = 0;
      for (; versions.length - at > DROPS_MAX; at += DROPS_MAX)
        await context.transact(destroy(versions.slice(at, at + DROPS_MAX)));
      const destroyRest = async (storage: StorageTransaction) => ({
        found: await foundAt(secretNames, context, storage, path),
        ...destroy(versions.slice(at))(storage),
      });
      const { result } = await context.transact(destroyRest, {
        answer: (response) => response,
      });
      return result;
    },
  },
});
