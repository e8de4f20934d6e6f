import type { Location } from '../../barrier/index.ts';
import { caKey, nextCaKey } from '../cluster/records/ca-key.ts';

/** The list of the states that restores have replaced, with their keys. */
export const replacedList = {
  name: 'replaced-states',
  place: { ...caKey.place, path: ['replaced-states'] },
};

/**
 * The cluster's own records that are sealed under the keyring. Add each new one here, because a rotation drops the keys
 * of all records that the sweeper does not know.
 */
export const sealedRecords: readonly { readonly name: string; readonly place: Location }[] = [
  caKey,
  nextCaKey,
  replacedList,
];
