import { hasCode, type Payload, StrongroomError } from '../../../../lib/index.ts';
import { defaultsOf, fieldsFor, plainType, valuesOf } from '../../../../vault/index.ts';
import { unlessDenied } from '../session-rights.ts';
import { addressOf } from './catalogue.ts';
import type { Location, Visit } from './location.ts';

export interface ReadSetting {
  readonly state: 'present' | 'absent' | 'unknown';
  readonly needsApproval?: boolean;
  readonly response?: Payload;
  readonly values?: Payload;
  /** For `cas`; undefined if the caller sees no history. */
  readonly version?: number | undefined;
  readonly hasHistory?: boolean;
}

/** The version is read before the values, so a change in between makes the next write fail. @throws StrongroomError */
export async function readSetting(
  { call, rights }: Visit,
  { kind, naming }: Location,
): Promise<ReadSetting> {
  if (!(await rights.may(kind.get, naming))) return { state: 'unknown' };
  const { version } = naming;
  const pluginVersion = kind.declared.alsoNamedBy && typeof version === 'string' ? version : '';
  const path = addressOf(kind, naming);
  const history = kind.form.isKey
    ? undefined
    : await call.invoke('config.history', { path, pluginVersion }).catch(unlessDenied);
  // A rollback cannot name a plug-in's version.
  const hasHistory = pluginVersion === '' && Boolean(history?.versions?.length);
  const recorded = { version: history?.version, hasHistory };
  // Some reads also answer for a setting that is missing.
  if (history?.version === 0) return { ...recorded, state: 'absent' };
  try {
    const response = await call.invoke<string>(kind.get.name, fieldsFor(kind.get, naming));
    return { ...recorded, state: 'present', response, values: valuesOf(kind, response) };
  } catch (error) {
    if (error instanceof StrongroomError && error.traits.grpc === 'NOT_FOUND')
      return { ...recorded, state: 'absent' };
    unlessDenied(error);
    return { state: 'unknown', needsApproval: hasCode(error, 'auth.approval-needed') };
  }
}

/** Differs whenever the setting does. */
export function stampOf({ version, values }: ReadSetting): string {
  return JSON.stringify(version ?? values ?? 0);
}

/** What a setting has if its first write names no field. */
export function newValues({ kind, naming }: Location): Payload {
  const flags = Object.entries(kind.fields).filter(([, field]) => plainType(field) === 'bool');
  const defaults = {
    ...Object.fromEntries(flags.map(([name]) => [name, false])),
    ...defaultsOf(kind, naming, {}),
  };
  const known = Object.entries(defaults).filter(([name]) => !kind.form.derived?.includes(name));
  return { ...Object.fromEntries(known), ...kind.form.proposed };
}
