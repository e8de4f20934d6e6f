import type { FieldSpec } from '../../../vault/index.ts';
import { refused } from './errors.ts';
import {
  deleteRecord,
  type ReadIn,
  readRecord,
  type WriteIn,
  writeRecord,
} from './mount-records.ts';
import { issuersConfig, keysConfig } from './pki-setting.ts';

type Named = 'issuer' | 'key';

const ID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;
const NAME = /^\w(?:[\w.-]{0,126}\w)?$/;

const defaultOf = (at: ReadIn, kind: Named): string | undefined =>
  (kind === 'issuer' ? issuersConfig : keysConfig).read(at)?.defaultId || undefined;

/**
 * The other names of an issuer or key, so that a policy for one of its names applies to all of them. An empty reference
 * leaves the choice to the role or the mount, so it has none.
 */
export const otherNamesOf =
  (kind: Named): NonNullable<FieldSpec['otherNames']> =>
  (storage, mount, ref) => {
    const at = { storage, mount };
    const id = ref === '' ? undefined : refIn(at, kind, ref);
    if (id === undefined) return [];
    const name = readRecord(at, kind, [id])?.name ?? '';
    const names = [id, name, defaultOf(at, kind) === id ? 'default' : ''];
    return names.filter((candidate) => candidate !== '' && candidate !== ref);
  };

/** Resolves a reference to an issuer or key: its id, its name or "default". */
export function refIn(at: ReadIn, kind: Named, ref: string): string | undefined {
  if (ref === '' || ref === 'default') return defaultOf(at, kind);
  if (ID.test(ref)) return ref;
  return NAME.test(ref) ? readRecord(at, 'name', [kind, ref])?.id : undefined;
}

/** Reserves a unique name for an issuer or key. @throws StrongroomError `request.invalid` */
export function requireFreeName(at: WriteIn, kind: Named, name: string, id: string): void {
  if (name === '') return;
  if (name === 'default') throw refused(`The ${kind} name "default" is reserved`);
  if (!NAME.test(name) || ID.test(name))
    throw refused('A name may contain only letters, digits, "_", "." and "-"');
  const owner = readRecord(at, 'name', [kind, name])?.id;
  if (owner !== undefined && owner !== id) throw refused(`${kind} name already in use`);
  writeRecord(at, 'name', [kind, name], { id });
}

export function freeName(at: WriteIn, kind: Named, name: string): void {
  if (name !== '') deleteRecord(at, 'name', [kind, name]);
}

/** Deletes an issuer or key with its name. @returns whether it was the default. */
export function deleteNamed(at: WriteIn, kind: Named, id: string): boolean {
  freeName(at, kind, readRecord(at, kind, [id])?.name ?? '');
  deleteRecord(at, kind, [id]);
  if (defaultOf(at, kind) !== id) return false;
  if (kind === 'key') keysConfig.save(at, { defaultId: '' });
  else issuersConfig.save(at, { ...issuersConfig.current(at), defaultId: '' });
  return true;
}
