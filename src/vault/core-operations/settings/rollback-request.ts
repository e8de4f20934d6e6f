import { invalidRequest, type Payload, StrongroomError } from '../../../lib/index.ts';
import { absent } from '../../plugin/messages/message.ts';
import { messageJson } from '../../plugin/messages/message-json.ts';
import { requestOf, updateOf } from '../../plugin/settings/setting-kinds.ts';
import { differingFields, fieldChanges, fieldName, isRecordedWhole } from './recorded-values.ts';
import type { SettingVersion } from './setting-history.ts';
import { namingFields, pathOf, type SettingRef } from './setting-ref.ts';

interface History {
  readonly setting: SettingRef;
  readonly current: Payload | undefined;
  readonly versions: readonly SettingVersion[];
  readonly cas: number;
}

/** Builds the ordinary write that brings a version back. @param number 0: the previous version. @throws StrongroomError */
export function rollbackRequest(
  { setting, current, versions, cas }: History,
  { version: number, force }: { readonly version: number; readonly force: boolean },
) {
  const { kind } = setting;
  const wanted =
    number === 0
      ? versions.slice(0, -1).findLast(({ values }) => values !== undefined)
      : versions.find(({ version }) => version === number);
  if (wanted?.values === undefined)
    throw new StrongroomError(
      'config.not-found',
      `Cannot roll back: the history has no ${number === 0 ? 'previous version' : `values for version ${number}`}`,
    );
  if (!current && !force) requireRecreatable(setting);
  // Without its credentials, a connection might log in anonymously, or as the node.
  const lost = current ? [] : possibleCredentials(setting, versions);
  const latest = current && versions.at(-1)?.values;
  // Unchanged fields are sent too, because some writes replace the whole setting.
  const values = { ...current };
  for (const name of differingFields(latest ?? {}, wanted.values)) {
    const type = kind.fields[name]?.type;
    if (kind.declared.omitsUnset && !(name in wanted.values)) delete values[name];
    else if (type !== undefined) values[name] = wanted.values[name] ?? absent({ type }) ?? {};
    if (!isRecordedWhole(values[name])) lost.push(name);
  }
  const rotated = kind.declared.rotatesNow?.(values, current);
  if (rotated && !force)
    throw invalidRequest(
      `Cannot roll back: it would rotate ${rotated} now. If you want that, write the setting again`,
    );
  if (lost.length > 0)
    throw invalidRequest(
      `Cannot roll back: the history does not hold ${[...new Set(lost)].map((name) => fieldName(kind, name)).join(', ')}. Write the setting again`,
    );
  const { write, request } = settingWrite(setting, values, current, (why) =>
    invalidRequest(`Cannot roll back: ${why}`),
  );
  return {
    version: wanted.version,
    operation: write.name,
    request: JSON.stringify(messageJson({ ...request, cas })),
    changes: fieldChanges(kind, latest, wanted.values),
    warnings: rotated ? [`It rotates ${rotated} now`] : [],
  };
}

/** The operation and the fields that write these values in place of the current ones. */
export function settingWrite(
  setting: SettingRef,
  values: Payload,
  current: Payload | undefined,
  refused: (why: string) => Error,
) {
  const { kind } = setting;
  const write = current ? updateOf(kind) : kind.put;
  const permanent = differingFields(current ?? values, values).filter(
    (name) => !(name in write.request),
  );
  if (permanent.length > 0)
    throw refused(
      `${permanent.map((name) => fieldName(kind, name)).join(', ')} can only be set at creation`,
    );
  const sent = Object.entries(requestOf(kind, values, current));
  const request = {
    ...Object.fromEntries(sent.filter(([name]) => name in write.request)),
    ...(current && kind.declared.identifiedBy && setting.target),
    ...namingFields(setting),
  };
  return { write, request };
}

/** A write would create a namesake with a new id, to which the restrictions of the deleted one don't apply. */
function requireRecreatable(setting: SettingRef): void {
  const { ties, updatedBy, undelete } = setting.kind.declared;
  // Only mounts and namespaces have a write that does nothing but create them.
  if (!ties && !updatedBy) return;
  const lost = ties ? 'its groups, aliases and MFA rules' : 'its contents';
  const way = updatedBy || undelete ? '"deleted undelete" or ' : '';
  throw invalidRequest(
    `Cannot roll back: it is deleted, and would return with a new id and without ${lost}. Use ${way}"undo ${pathOf(setting)}"`,
  );
}

/** The credentials that a setting has had. A history with gaps can rule out none. */
function possibleCredentials({ kind }: SettingRef, versions: readonly SettingVersion[]): string[] {
  const isWhole =
    versions[0]?.version === 1 && versions.every(({ author }) => author !== undefined);
  return isWhole
    ? versions.flatMap(({ credentials = [] }) => credentials)
    : [...(kind.declared.credentials?.fields ?? [])];
}
