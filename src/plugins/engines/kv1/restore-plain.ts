import { equalBytes } from '../../../lib/index.ts';
import {
  DAMAGED,
  pathSegments,
  type RestoredSecrets,
  type SecretPlan,
  unlessDamaged,
} from '../../../vault/index.ts';
import { DAMAGED_IN_SNAPSHOT, WOULD_REVEAL, writeRefusal } from '../kv/guarded/restore-rights.ts';
import { CLOSING, requireOpen, SECRET } from './plain-secret.ts';

/** Restores secrets without versions. The value of the backup replaces the present one. */
export const restoredPlainSecrets: RestoredSecrets = {
  kind: SECRET,
  plan({ storage, mount, secrets }, source, path) {
    const data = unlessDamaged(() => source.read(SECRET, pathSegments(source.path, 'path')));
    if (!(data instanceof Uint8Array) && !secrets.may(source))
      return { state: 'hidden', refusal: source.isBeside ? WOULD_REVEAL : 'permission denied' };
    if (data === DAMAGED) return { state: 'gone', obstacle: DAMAGED_IN_SNAPSHOT };
    if (data === undefined) return { state: 'gone' };
    const target = { mount, path };
    const segments = pathSegments(path, 'path');
    const present = unlessDamaged(() => storage.get(mount.area(SECRET), segments));
    const isReader = secrets.may(source) && secrets.may(target);
    for (const one of isReader ? [source, target] : []) secrets.read(one, 'inspect');
    const creates = present === undefined;
    const reveal = () => {
      secrets.read(source, 'read');
      return data;
    };
    return {
      state: isReader ? stateOf(present, data) : 'hidden',
      refusal:
        source.isBeside && !secrets.may(source)
          ? WOULD_REVEAL
          : writeRefusal(secrets, target, creates, [{ data }]),
      value: {
        reveal,
        write() {
          requireOpen(storage, mount);
          secrets.write(target, { as: 'put', creates, fields: { data } });
          storage.put(mount.area(SECRET), segments, source.isBeside ? reveal() : data);
          return Promise.resolve({ version: 0, warnings: [] });
        },
      },
    };
  },
  copy({ mount, secrets }, source, { kind, value, isPreview }) {
    if (kind !== SECRET) return kind === CLOSING ? undefined : value;
    if (source.isBeside) secrets.read(source, isPreview ? 'inspect' : 'read');
    const put = { as: 'put', creates: true, fields: { data: value } } as const;
    secrets[isPreview ? 'require' : 'write']({ mount, path: source.path }, put);
    return value;
  },
};

function stateOf(
  present: Uint8Array | typeof DAMAGED | undefined,
  data: Uint8Array,
): SecretPlan['state'] {
  if (present === undefined) return 'missing';
  if (present === DAMAGED) return DAMAGED;
  return equalBytes(present, data) ? 'same' : 'changed';
}
