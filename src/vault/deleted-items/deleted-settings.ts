/**
 * A deleted role or group waits, and returns by an ordinary write of the caller, with all of that write's checks. Its values
 * are saved in its own mount, so they stay seal-wrapped. Earlier releases see neither the entry nor the values.
 */

import type { Uuid } from '../../barrier/index.ts';
import {
  ANY_CODE,
  fromHex,
  hasCode,
  hex,
  invalidRequest,
  type Payload,
  rethrowUnless,
} from '../../lib/index.ts';
import { mountOfId } from '../mounts/mount-at.ts';
import { messageJson, messageOfJson } from '../plugin/messages/message-json.ts';
import type { ProcedureContext, WriteContext } from '../plugin/operations/contexts.ts';
import { MountRecords } from '../plugin/records/mount-records.ts';
import { type EndedTie } from '../plugin/settings/setting.ts';
import { mountField, requestOf, type SettingKind } from '../plugin/settings/setting-kinds.ts';
import { type DeletedItem, type DeletionKeeper, dropDeletedItem } from '../records/deleted-item.ts';
import { mountedKind } from '../records/lease-record.ts';
import type { MountRef } from '../records/mount-record.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import { withoutApproval } from '../tokens/policy-refusal.ts';
import type { DeletedDeps } from './deleted-deps.ts';
import { requireWaiting } from './find-items.ts';

const SUFFIX_BYTES = 6;
/** The writes of roles and groups. Static roles are left out, because their return would change a password. */
const WAITING = /\.put(Role|Group)(?:ByName)?$/;

interface SavedSetting {
  /** The name of its write. */
  readonly kind: string;
  /** The values and the fields that name it, as JSON. */
  readonly values: unknown;
  /** What `Setting.undelete` has saved. */
  readonly hidden: Payload | undefined;
}

const saved = new MountRecords<SavedSetting>(mountedKind.savedSetting);

/** Lets a setting wait that is being deleted, if its kind does. */
export function retainSetting(
  c: WriteContext,
  items: DeletionKeeper,
  kind: SettingKind,
  {
    mount,
    path,
    values,
    hidden,
  }: { mount: MountRef; path: string; values: Payload; hidden: Payload | undefined },
): void {
  const noun = WAITING.exec(kind.put.name)?.[1]?.toLowerCase();
  if (noun === undefined || items.waitingMs(c.storage) === 0) return;
  const suffix = hex(c.random.bytes(SUFFIX_BYTES));
  saved.write({ storage: c.storage, mount }, [suffix], {
    kind: kind.put.name,
    values: messageJson(values),
    hidden,
  });
  const id = `${hex(mount.uuid)}-${suffix}`;
  items.add(c.storage, c.namespace.uuid, { type: 'setting', id, path, noun, hasKeys: false });
}

export async function undeleteSetting(
  deps: DeletedDeps,
  c: ProcedureContext,
  item: DeletedItem<'setting'>,
  { name, withoutTies }: { readonly name: string; readonly withoutTies: boolean },
) {
  const refused = (why: string) => invalidRequest(`Cannot undelete the ${item.noun}: ${why}`);
  if (name !== '') throw refused('it can only return under its own name');
  const namespace = c.namespace.uuid;
  const { mount: owner, suffix } = locationOf(namespace, item);
  using storage = deps.storage.view();
  const record = saved.read({ storage, mount: owner }, suffix);
  const kind = deps.kinds().find(({ put }) => put.name === record?.kind);
  if (record === undefined || kind === undefined) throw refused('its mount was purged');
  const { put, declared } = kind;
  const mount = await mountOfId(storage, namespace, owner.uuid);
  if (put.engine !== undefined && mount === undefined)
    throw refused('its mount was deleted too. Undelete that first');
  const { hidden = {} } = record;
  const values = messageOfJson(put.request, record.values);
  const adapted = await declared.undelete?.adapt?.(
    { storage, namespace: c.namespace },
    values,
    hidden,
  );
  const ties =
    (await declared.undelete?.ended?.({ storage, namespace: c.namespace }, hidden)) ?? [];
  const payload = {
    ...requestOf(kind, { ...values, ...adapted?.values }),
    ...(mount && mountField(mount.path)),
    cas: 0,
  };
  const settle = (transaction: StorageTransaction) => {
    requireWaiting(transaction, namespace, item);
    eraseSetting(transaction, namespace, item);
    dropDeletedItem(transaction, namespace, item);
  };
  const written = await c
    .delegate({
      operation: put.name,
      payload,
      asCallerIn: c.namespace,
      undeleted: { saved: { ...values, ...hidden }, settle },
    })
    .catch((error: unknown) => {
      if (hasCode(error, 'config.check-and-set-mismatch'))
        throw refused('another one has its name now');
      throw withoutApproval(error);
    });
  const lost = withoutTies ? ties.map((tie) => tie.lost) : await restoreTies(c, ties, written);
  const warnings = [...lost, ...(adapted?.warnings ?? [])];
  const response = { path: put.policyPath(payload), warnings };
  await c.transact(() => {}, { answer: () => response });
  return response;
}

/** The setting is back already, so a refusal is only a warning. @returns the warnings. */
async function restoreTies(c: ProcedureContext, ties: readonly EndedTie[], written: Payload) {
  const send = (operation: string, payload: Payload) =>
    c.delegate({ operation, payload, asCallerIn: c.namespace });
  const warnings: string[] = [];
  for (const tie of ties) {
    try {
      if (!tie.restore || (tie.needsOthers && warnings.length > 0)) warnings.push(tie.lost);
      else await tie.restore(send, written);
    } catch (error) {
      rethrowUnless(error, ANY_CODE);
      warnings.push(`${tie.lost} (${error.code})`);
    }
  }
  return warnings;
}

export function eraseSetting(
  storage: StorageTransaction,
  namespace: Uuid,
  item: DeletedItem<'setting'>,
): void {
  const { mount, suffix } = locationOf(namespace, item);
  saved.delete({ storage, mount }, suffix);
}

function locationOf(namespace: Uuid, { id }: DeletedItem<'setting'>) {
  const [mount = '', suffix = ''] = id.split('-');
  const uuid = fromHex(mount);
  return { mount: { uuid, area: (kind: number) => ({ namespace, mount: uuid, kind }) }, suffix };
}
