/** A managed key stays in its HSM, but only these records say where it is and who may use it. */
import {
  type KeyByIdRecord,
  type ManagedKeyRecord,
  readKeyById,
  writeKeyById,
} from '../managed-keys/key-record.ts';
import type { CarryContext, InRestore, RecordPair } from '../plugin/records/in-restore.ts';
import {
  decodePair,
  describeChange,
  type Label,
  namedKeyRule,
  namespaceOf,
} from '../plugin/records/restore-rules.ts';
import { systemKind } from '../records/record-areas.ts';
import { DAMAGED, unlessDamaged } from '../storage/damaged.ts';

const KEYS_MAX = 10_000;

const label: Label = ['managed key', 'sys/managed-keys/pkcs11/{name}'];

const byName = namedKeyRule<ManagedKeyRecord>(
  label,
  ({ id }) => id,
  (c, name, record) => writeKeyById(c.storage, namespaceOf(c), name, record),
);

/** Engines may still use the keys that had the name before. @param name the name in the target. */
async function carryEarlierKeys(
  c: CarryContext,
  { source, path: [oldName = ''] }: RecordPair,
  name: string,
): Promise<void> {
  const area = source.mount.area(systemKind.managedKeyId);
  for (const id of (await source.storage.list(area, [], { limit: KEYS_MAX })).names) {
    const key = unlessDamaged(() => readKeyById(source.storage, area.namespace, id));
    if (key !== DAMAGED && key?.names.includes(oldName))
      writeKeyById(c.storage, namespaceOf(c), name, { ...key, id });
  }
}

export const managedKeyByName: InRestore = {
  key: {
    ...byName,
    async compare(pair) {
      const change = await byName.compare(pair);
      if (change === undefined) return undefined;
      return {
        ...change,
        async carry(c) {
          await carryEarlierKeys(c, pair, change.renamedTo ?? pair.newName ?? pair.path.join('/'));
          await change.carry?.(c);
        },
      };
    },
  },
  revocation: {
    compare(pair) {
      const { source, target } = decodePair<ManagedKeyRecord>(pair);
      if (!target?.isForAnyMount || source?.id !== target.id || source.isForAnyMount)
        return undefined;
      return {
        ...describeChange(label, pair.path, 'limited to some mounts'),
        carry: (c) => c.write(pair.kind, pair.path, { ...target, isForAnyMount: false }),
      };
    },
  },
};

/** Engines still use a key by its id after its name has passed to another key. */
export const managedKeyById: InRestore = {
  mirror: {
    compare(pair) {
      const { source, target } = decodePair<KeyByIdRecord>(pair);
      if (source === undefined || target !== undefined) return undefined;
      return {
        ...describeChange(label, source.names.slice(-1), 'located in its HSM'),
        carry: (c) => c.copy(pair.kind, pair.path),
      };
    },
  },
};
