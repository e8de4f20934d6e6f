import { Fields } from './fields.ts';
import { type Item, item, structure } from './ttlv.ts';

/** The minor versions of KMIP 1, the preferred one first. */
export const MINOR_VERSIONS: readonly number[] = [4, 3, 2, 1, 0];

/** The minor number of a Protocol Version; undefined if it isn't served. */
export function readVersion(version: readonly Item[]): number | undefined {
  const fields = new Fields(version, ['ProtocolVersionMajor', 'ProtocolVersionMinor']);
  const major = fields.required('ProtocolVersionMajor', 'integer');
  const minor = fields.required('ProtocolVersionMinor', 'integer');
  return major === 1 && MINOR_VERSIONS.includes(minor) ? minor : undefined;
}

export function versionItem(minor: number): Item {
  return structure('ProtocolVersion', [
    item('ProtocolVersionMajor', 'integer', 1),
    item('ProtocolVersionMinor', 'integer', minor),
  ]);
}
