import { DAMAGED, unlessDamaged } from '../storage/damaged.ts';
import type { StorageView } from '../storage/storage.ts';
import { Setting } from './setting.ts';

export const protectionSetting = new Setting<{ readonly enabled: boolean }>('protection');

/** Whether `sys/config/protection` is on. Damage must not switch it off. */
export function isProtected(storage: Pick<StorageView, 'get'>): boolean {
  const setting = unlessDamaged(() => protectionSetting.read(storage));
  return setting === DAMAGED || setting?.enabled === true;
}
