/** The form in which a history holds values: JSON, without credentials, and limited in size. */
import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { goDuration, isPayload, type Payload } from '../../../lib/index.ts';
import { httpNames, isDuration } from '../../plugin/messages/http-names.ts';
import { messageJson } from '../../plugin/messages/message-json.ts';
import type { SettingKind } from '../../plugin/settings/setting-kinds.ts';
import { withSafeAddresses } from '../approvals/read-by-approvers.ts';

/** Enough for the largest group. Beyond it, only small fields are recorded. */
const VALUES_BYTES_MAX = 192 * 1024;
const SMALL_BYTES_MAX = 1024;
const NOT_RECORDED = '(not recorded)';

export interface FieldChange {
  readonly field: string;
  readonly before: string;
  readonly after: string;
}

export function recordedValues(values: Payload): Payload {
  const texts = Object.entries(withSafeAddresses(values, () => NOT_RECORDED)).map(
    ([name, value]) => ({ name, text: JSON.stringify(messageJson(value)) }),
  );
  const fits = Buffer.byteLength(texts.map(({ text }) => text).join('')) <= VALUES_BYTES_MAX;
  const recorded = texts.map(({ name, text }): [string, unknown] =>
    fits || Buffer.byteLength(text) <= SMALL_BYTES_MAX
      ? [name, JSON.parse(text)]
      : [name, `${NOT_RECORDED} sha256:${hash('sha256', text)}`],
  );
  return Object.fromEntries(recorded);
}

export function isRecordedWhole(value: unknown): boolean {
  return typeof value !== 'string' || !value.includes(NOT_RECORDED);
}

/** The names of the fields that differ. */
export function differingFields(before: Payload, after: Payload): readonly string[] {
  const names = Object.keys({ ...before, ...after });
  return names.filter((name) => !isDeepStrictEqual(before[name], after[name]));
}

/** Describes a change for people. A creation or deletion leaves out the empty fields. */
export function fieldChanges(
  kind: SettingKind,
  before: Payload | undefined,
  after: Payload | undefined,
): readonly FieldChange[] {
  return differingFields(before ?? {}, after ?? {})
    .filter((name) => (before && after) || !isEmpty((before ?? after)?.[name]))
    .map((name) => ({
      field: fieldName(kind, name),
      before: valueText(name, before?.[name]),
      after: valueText(name, after?.[name]),
    }));
}

export function fieldName({ put }: SettingKind, name: string): string {
  const spec = put.request[name];
  return (spec && httpNames(name, spec)[0]) ?? name;
}

export function isEmpty(value: unknown): boolean {
  if (Array.isArray(value) || value instanceof Uint8Array) return value.length === 0;
  return isPayload(value) ? Object.keys(value).length === 0 : !value;
}

function valueText(name: string, value: unknown): string {
  if (typeof value === 'number' && isDuration(name)) return goDuration(value);
  return typeof value === 'string' ? value : (JSON.stringify(value) ?? '');
}
