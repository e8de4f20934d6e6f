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
const WEBHOOKS = new Set(['hookUrl', 'canaryUrl']);

export interface FieldChange {
  readonly field: string;
  readonly before: string;
  readonly after: string;
}

export function recordedValues(values: Payload): Payload {
  const texts = Object.entries(withSafeAddresses(values, () => NOT_RECORDED)).map(
    ([name, value]) => ({
      name,
      text: JSON.stringify(messageJson(withoutHookPath(name, value, placeholderOf))),
    }),
  );
  const fits = Buffer.byteLength(texts.map(({ text }) => text).join('')) <= VALUES_BYTES_MAX;
  const recorded = texts.map(({ name, text }): [string, unknown] =>
    fits || Buffer.byteLength(text) <= SMALL_BYTES_MAX
      ? [name, JSON.parse(text)]
      : [name, `${NOT_RECORDED} sha256:${hash('sha256', text)}`],
  );
  return Object.fromEntries(recorded);
}

/** Replaces all but the origin of a webhook's address, because any part of its path or query may be a token. */
export function withoutHookPath(
  field: string,
  value: unknown,
  hide: (url: string) => string,
): unknown {
  if (typeof value !== 'string' || value === '' || !WEBHOOKS.has(field)) return value;
  if (!URL.canParse(value)) return hide(value);
  const { href, origin } = new URL(value);
  return href === `${origin}/` ? value : `${origin}/${hide(value)}`;
}

/** The digest shows that an address has changed, but is too short to identify a token. */
function placeholderOf(url: string): string {
  return `${NOT_RECORDED} ${hash('sha256', url).slice(0, 4)}`;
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
