import { hasAuthenticationKey } from '../../barrier/index.ts';
import type { Seal } from '../../seal/index.ts';
import { allows, KEYRING_RECORD } from '../../vault/index.ts';
import type { Needs } from '../cluster/needs.ts';
import { RESTORING_RECORD } from '../cluster/records/system-records.ts';
import { allowedFormat } from '../cluster/upgrades/formats-in-use.ts';
import { noteEpoch } from './epoch-times.ts';
import type { KeyringKeeper } from './keyring-keeper.ts';

/** On the leader: converts the keyring once the upgrade is finished. No token becomes invalid. */
export async function upgradeKeyring(
  parts: Needs<'records'> & { readonly keyring: KeyringKeeper; readonly seal: Seal },
): Promise<void> {
  const { records, keyring, seal, clock } = parts;
  if (hasAuthenticationKey(records.get(KEYRING_RECORD)?.value)) return;
  const isServing = keyring.barrier() !== undefined && records.get(RESTORING_RECORD) === undefined;
  if (!isServing || !allows(allowedFormat(records), 'authenticationKey')) return;
  const epoch = await keyring.upgrade();
  if (epoch === undefined) return;
  await keyring.exclusively(() => seal.rotateSealWrap(keyring.stored));
  await noteEpoch(records, epoch, clock.wallMs());
}
