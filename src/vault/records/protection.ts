import { DAMAGED, unlessDamaged } from '../storage/damaged.ts';
import type { StorageView } from '../storage/storage.ts';
import { SingleRecord } from './single-record.ts';

/** Release 0.4.0 reads `enabled`. It stored `false` without consent and for a deletion, so only `isWaived` counts here. */
export const protectionSetting = new SingleRecord<{
  readonly enabled: boolean;
  readonly isWaived?: boolean;
}>('protection');

/** Whether `sys/config/protection` is on. Damage must not switch it off. */
export function isProtected(storage: Pick<StorageView, 'get'>): boolean {
  const setting = unlessDamaged(() => protectionSetting.read(storage));
  return setting === DAMAGED || setting?.isWaived !== true;
}
