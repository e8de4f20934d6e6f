import type { Payload } from '../../../lib/index.ts';
import { differingFields } from '../settings/same-settings.ts';
import type { ItemSet, SettingsItem, Sides } from '../settings/settings-item.ts';
import type { Became, ExportedNamespace } from './exported-namespace.ts';

/**
 * An export of one namespace into another vault. It reuses the items of the import. The source is this cluster,
 * and the target (`settings`) is the other vault.
 */
export interface VaultExport extends Sides {
  readonly namespace: ExportedNamespace;
  readonly isVerifying: boolean;
  readonly overwrites: boolean;
  /** The paths of the items that this run has created. */
  readonly created: Set<string>;
  /** Deletes a path of the other vault. */
  remove(path: string): Promise<void>;
  /** Reads a version of a secret in the other vault. */
  readTargetVersion(path: string, version: number): Promise<unknown>;
  /** Lists a path of the other vault. */
  listTarget(path: string): Promise<readonly string[]>;
}

export interface ExportItem extends SettingsItem {
  /** Whether it has a secret that can't be read back, so that `--overwrite` always writes it. */
  readonly isWriteOnly?: boolean;
  /** Whether Vault's API can't show the item at all. */
  readonly isUnreadable?: boolean;
  /** Whether both vaults have the same key, for keys whose settings don't show it. */
  hasSameKey?(): Promise<boolean>;
}

export const CONFLICT = '--overwrite replaces it';

export function putSet(run: VaultExport, set: ItemSet): Promise<void> {
  const pathOf = ({ path }: ExportItem) => path;
  return run.namespace.each(set.name, set.items(), pathOf, (item) => putItem(run, item));
}

/** Copies an item unless the other vault has a different one, and reads it back. Or only compares the two. */
async function putItem(run: VaultExport, item: ExportItem): Promise<Became | undefined> {
  const { namespace, created } = run;
  const { path, partOf = '' } = item;
  const inSource = await item.readSource();
  if (inSource === undefined) return undefined;
  if (item.isUnreadable === true) return await putUnreadable(run, item, inSource);
  const inTarget = await item.readTarget();
  const difference = await differenceOf(item, inSource, inTarget);
  const isForced = item.isWriteOnly === true && run.overwrites && !run.isVerifying;
  if (difference === undefined && !isForced) return 'same';
  if (run.isVerifying) return namespace.fault(path, difference ?? '');
  if (inTarget !== undefined && !run.overwrites && !created.has(partOf))
    return namespace.fault(path, difference ?? '', CONFLICT);
  await item.write(inSource, inTarget === undefined);
  if (inTarget === undefined) created.add(path);
  const left = await differenceOf(item, inSource, await item.readTarget());
  return left === undefined ? 'brought' : namespace.fault(path, `it was written, but ${left}`);
}

async function putUnreadable(
  run: VaultExport,
  item: ExportItem,
  inSource: Payload,
): Promise<Became> {
  if (run.overwrites || run.created.has(item.partOf ?? '')) {
    await item.write(inSource, true);
    return 'brought';
  }
  run.namespace.remark(
    item.path,
    'the other vault cannot show whether it has it; --overwrite writes it',
  );
  return 'left';
}

async function differenceOf(item: ExportItem, inSource: Payload, inTarget: Payload | undefined) {
  if (inTarget === undefined) return 'it is missing there';
  const fields = differingFields(inSource, inTarget);
  if (fields.length > 0) return `it is different there (${fields.join(', ')})`;
  return (await item.hasSameKey?.()) === false ? 'it has another key there' : undefined;
}
