/** A managed key stays in its HSM, but only these records say where it is and who may use it. */
import {
  forgetName,
  type KeyByIdRecord,
  type ManagedKeyRecord,
  readKeyById,
  writeKeyById,
} from '../managed-keys/key-record.ts';
import type { InRestore, MountState } from '../plugin/records/in-restore.ts';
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

/** The keys that have had a name. Engines may still use them. */
async function keysNamed({ storage, mount }: MountState, [name = '']: readonly string[]) {
  const area = mount.area(systemKind.managedKeyId);
  return (await storage.list(area, [], { limit: KEYS_MAX })).names.flatMap((id) => {
    const key = unlessDamaged(() => readKeyById(storage, area.namespace, id));
    return key !== DAMAGED && key?.names.includes(name) ? [{ ...key, id }] : [];
  });
}

export const managedKeyByName: InRestore = {
  key: {
    ...byName,
    needs: async (c, path) =>
      (await keysNamed(c, path)).map(({ id }) => ({ kind: systemKind.managedKeyId, path: [id] })),
    async remove(c, [name = '']) {
      c.storage.delete(c.mount.area(systemKind.managedKey), [name]);
      await forgetName(c.storage, namespaceOf(c), name);
      for (const key of await keysNamed(c.source, [name]))
        writeKeyById(c.storage, namespaceOf(c), name, key);
    },
    async compare(pair) {
      const change = await byName.compare(pair);
      if (change === undefined) return undefined;
      return {
        ...change,
        async carry(c) {
          const name = change.renamedTo ?? pair.newName ?? pair.path.join('/');
          for (const key of await keysNamed(pair.source, pair.path))
            writeKeyById(c.storage, namespaceOf(c), name, key);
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
