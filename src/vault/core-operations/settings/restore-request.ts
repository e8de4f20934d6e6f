import { type Payload, rethrowUnless } from '../../../lib/index.ts';
import { absent, checkMessage } from '../../plugin/messages/message.ts';
import type { ReadContext } from '../../plugin/operations/contexts.ts';
import { pluginError } from '../../plugin/plugin-errors.ts';
import { permissionDenied } from '../../tokens/authenticator.ts';
import { mayRead } from './history-plugin.ts';
import { differingFields, fieldName, isRecordedWhole, recordedValues } from './recorded-values.ts';
import { settingWrite } from './rollback-request.ts';
import { historyOf, versionInForce } from './setting-history.ts';
import { readValues, type SettingRef, settingOf } from './setting-ref.ts';

const NEW_ID =
  'It has a new id, so update the policies, assignments and MFA rules that name the old one';

/**
 * Builds the ordinary write that gives a setting the values of a backup; undefined if the backup lacks it.
 * @throws StrongroomError `restore.refused`
 */
export async function restoreRequest(backup: ReadContext, c: ReadContext, named: SettingRef) {
  const { kind, target } = named;
  const { declared } = kind;
  const old = await settingOf(backup, kind, target);
  const wanted = old && (await readValues(backup, old));
  if (old === undefined || wanted === undefined) return undefined;
  if (!mayRead(c, old, old)) throw permissionDenied();
  const { setting = old, current, cas } = await presentState(c, named);
  // The values stay out of this, so a group gets a new id. Members who joined after the backup still hold the old one.
  const saved = current ? undefined : declared.undelete?.save(backup, old.target);
  const adapted = await declared.undelete?.adapt?.(c, wanted, saved ?? {});
  const values = { ...wanted, ...adapted?.values };
  if (current) fitTo(named, values, { wanted, current });
  const changed = differingFields(current ?? {}, values);
  const ties = await declared.undelete?.ended?.(c, saved ?? {});
  const lostTies = ties?.map(({ lost }) => lost) ?? [];
  const warnings = current
    ? differingFields(wanted, values)
        .filter((name) => name in wanted)
        .map(
          (name) =>
            `${fieldName(kind, name)} does not go back in full, because it is rotated, or names what is deleted or disabled`,
        )
    : [
        ...new Set([
          ...lostTies,
          ...(adapted?.warnings ?? []),
          ...(declared.referredBy ? [NEW_ID] : []),
        ]),
      ];
  const rotated = declared.rotatesNow?.(values, current);
  if (rotated) warnings.push(`It rotates ${rotated} now`);
  const refused = (why: string) => pluginError('restore.refused', `Cannot restore: ${why}`);
  if (!current && (declared.isOfKeys || kind.put.name.startsWith('namespace.')))
    throw refused('this setting belongs to a key, mount or namespace, so restore that');
  if (!current && old.id !== undefined && (await settingOf(c, kind, { id: old.id })))
    throw refused(`it exists under another name, so name it by its id, ${old.id}`);
  // A read hides the password in an address. Without its credentials, a connection might log in as the node.
  const recorded = recordedValues(wanted);
  const lost = changed.filter((name) => !isRecordedWhole(recorded[name]));
  if (!current && !saved) lost.push(...(declared.credentials?.fields ?? []));
  if (lost.length > 0)
    throw refused(
      `${lost.map((name) => fieldName(kind, name)).join(', ')} may hold a credential; write the setting again`,
    );
  const { write, request } = settingWrite(setting, values, current, refused);
  return {
    operation: write.name,
    payload: checkMessage(write.request, { ...request, cas }),
    saved,
    exists: cas !== 0,
    changed: current && changed.map((name) => fieldName(kind, name)),
    warnings,
  };
}

/** A damaged setting has no version, so its own write decides whether it can be replaced. */
async function presentState(c: ReadContext, named: SettingRef) {
  try {
    const setting = await settingOf(c, named.kind, named.target);
    if (setting === undefined) return { cas: 0 };
    const current = await readValues(c, setting);
    return { setting, current, cas: versionInForce(historyOf(c, setting, current)) };
  } catch (error) {
    rethrowUnless(error, ['barrier.tampered']);
    return {};
  }
}

/** Clears the fields that were set since. Those that belong to the present password stay. */
function fitTo(
  { kind: { declared, fields } }: SettingRef,
  values: Record<string, unknown>,
  { wanted, current }: Record<'wanted' | 'current', Payload>,
): void {
  const { rotated, omitsUnset } = declared;
  for (const [name, { type }] of Object.entries(fields)) {
    const isRotated = rotated?.fields.includes(name) || rotated?.account === name;
    if (isRotated && name in current) values[name] = current[name];
    else if (name in wanted) continue;
    else if (name in current && !omitsUnset) values[name] = absent({ type }) ?? {};
    else delete values[name];
  }
}
