/**
 * Warnings about what an earlier release would ignore after a rollback, as fields declare it with `since`. What that
 * release would misread or damage is refused instead: see `data-formats.ts`.
 */
import { isPayload, type Payload, RELEASES } from '../../../lib/index.ts';
import { allows } from '../../storage/data-formats.ts';
import type { EarlierReleases } from '../../storage/earlier-releases.ts';
import { UNFINISHED_UPGRADE } from '../advice.ts';
import type { FieldSpec, MessageSpec, NewerSetting } from './operation.ts';

interface FoundSetting extends NewerSetting {
  readonly isIn: (value: unknown) => boolean;
}

export function rollbackWarnings(
  earlier: EarlierReleases,
  { release, earlierWould }: NewerSetting,
): readonly string[] {
  if (allows(earlier.allowedFormat, release)) return [];
  const previous = Object.keys(RELEASES).find((_, at, all) => all[at + 1] === release);
  return [
    `${UNFINISHED_UPGRADE}: after a rollback, release ${previous} would ${earlierWould}. If you will not go back, run "strongroom operator finish-upgrade"`,
  ];
}

/** Adds the warnings to an operation's responses. Requests without a newer setting run as before. */
export function warningOfRollback<Request>(
  earlier: EarlierReleases,
  fields: MessageSpec,
  run: (request: Request, payload: Payload) => Promise<Payload>,
): typeof run {
  const settings = settingsIn({ message: fields });
  if (settings.length === 0) return run;
  const warned: typeof run = async (request, payload) => {
    const used = settings.filter(({ isIn }) => isIn(payload));
    const response = await run(request, payload);
    const own = used.flatMap((setting) => rollbackWarnings(earlier, setting));
    const others: unknown[] = Array.isArray(response['warnings']) ? response['warnings'] : [];
    // The leader has already added them to a forwarded request, unless it runs an earlier release.
    const warnings = [...new Set([...others, ...own])];
    return warnings.length === 0 ? response : { ...response, warnings };
  };
  return (request, payload) =>
    (settings.some(({ isIn }) => isIn(payload)) ? warned : run)(request, payload);
}

/** The settings that fields declare at any depth of a type. */
function settingsIn(type: FieldSpec['type']): readonly FoundSetting[] {
  if (typeof type === 'string') return [];
  if ('list' in type)
    return settingsIn(type.list).map((one) => ({
      ...one,
      isIn: (list: unknown) => Array.isArray(list) && list.some(one.isIn),
    }));
  return Object.entries(type.message).flatMap(([name, { since, type: inner }]) => {
    const declared: readonly NewerSetting[] = typeof since === 'object' ? [since].flat() : [];
    const own = declared.map((one) => ({ ...one, isIn: one.when ?? isSet }));
    return [...own, ...settingsIn(inner)].map((one) => ({
      ...one,
      isIn: (fields: unknown) => isPayload(fields) && one.isIn(fields[name]),
    }));
  });
}

function isSet(value: unknown): boolean {
  if (Array.isArray(value) || value instanceof Uint8Array) return value.length > 0;
  return isPayload(value) ? Object.values(value).some(isSet) : Boolean(value);
}
