/** A managed key stays in its HSM, but only these records say where it is and who may use it. */
import {
  type KeyByIdRecord,
  type ManagedKeyRecord,
  writeKeyById,
} from '../managed-keys/key-record.ts';
import type { InRestore } from '../plugin/in-restore.ts';
import {
  decodePair,
  describeChange,
  type Label,
  namedKeyRule,
  namespaceOf,
} from '../plugin/restore-rules.ts';

const label: Label = ['managed key', 'sys/managed-keys/pkcs11/{name}'];

export const managedKeyByName: InRestore = {
  key: namedKeyRule<ManagedKeyRecord>(
    label,
    ({ id }) => id,
    (c, name, record) => writeKeyById(c.storage, namespaceOf(c), name, record),
  ),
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
