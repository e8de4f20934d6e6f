import { invalidRequest, StrongroomError } from '../../../../lib/index.ts';
import type { MessageOf, MessageSpec } from '../../../../vault/index.ts';
import {
  afterField,
  canaryFields,
  checkAddress,
  checkCanary,
  checkPlan,
  hasCanary,
  nextRotationMs,
  planOf,
} from '../../../account-rotation/index.ts';
import { KEY_PREFIX } from './http-hook.ts';

const FIELDS_MAX = 16;
const TIMEOUT_MS_MAX = 300_000;
const KEY_BYTES = { min: 24, max: 64 };
/** The longest grace period of a previous value: 100 years. */
const GRACE_MS_MAX = 100 * 365 * 86_400_000;

/** The settings of a secret's rotation. */
export const rotationFields = {
  fields: {
    type: { list: 'string' },
    max: FIELDS_MAX,
    itemMax: 256,
    about: 'Fields that get new values; default "password"',
  },
  hookFields: {
    type: { list: 'string' },
    max: FIELDS_MAX,
    itemMax: 256,
    about: 'Fields whose new values come from the hook',
  },
  passwordPolicy: {
    type: 'string',
    max: 128,
    about: 'Password policy for new values; "": letters, digits and "-"',
  },
  length: { type: 'uint32', max: 100, about: 'Length of new values without a policy; 0: 32' },
  rotationPeriodMs: { type: 'uint64', about: 'How often the secret is rotated; at least 5 s' },
  rotationSchedule: {
    type: 'string',
    max: 256,
    about:
      'Schedule instead of a period: five cron fields, in UTC unless they begin with "CRON_TZ=Europe/Berlin"',
  },
  rotationWindowMs: {
    type: 'uint64',
    about: 'How late a scheduled rotation may start before it is skipped; 0: unlimited',
  },
  hookUrl: {
    type: 'string',
    max: 2048,
    about: 'URL of the hook that changes the value',
    address: 'url',
  },
  hookCa: {
    type: 'string',
    max: 64 * 1024,
    about: 'CA certificate of that server in PEM; "": the system\'s CAs',
  },
  hookProgram: {
    type: 'string',
    max: 64,
    about: "A program as the hook, by its name in the node's configuration",
    listedIn: 'rotationPrograms',
  },
  hookTimeoutMs: { type: 'uint64', max: TIMEOUT_MS_MAX, about: 'Timeout per step; 0: 15 s' },
  graceMs: {
    type: 'uint64',
    max: GRACE_MS_MAX,
    about:
      'How long the old value keeps working, if the server accepts two; then the hook retires it',
  },
  ...afterField,
  ...canaryFields,
} as const satisfies MessageSpec;

export type RotationSettings = MessageOf<typeof rotationFields>;

/** @throws StrongroomError `request.invalid` */
export async function checkSettings(settings: RotationSettings): Promise<void> {
  const { fields, hookFields, hookUrl, hookProgram, graceMs, passwordPolicy, length } = settings;
  const all = [...fields, ...hookFields];
  if (all.some((one) => one === '')) throw refused('a field has no name');
  if (new Set(all).size < all.length) throw refused('a field is named twice');
  if (hookUrl !== '' && hookProgram !== '')
    throw refused('set either hook_url or hook_program, not both');
  const hasHook = hookUrl !== '' || hookProgram !== '';
  if (!hasHook && hookFields.length > 0)
    throw refused('hook_fields needs a hook: set hook_url or hook_program');
  if (!hasHook && graceMs > 0)
    throw refused('grace needs a hook, which retires the old value: set hook_url or hook_program');
  if (settings.rotationPeriodMs > 0 && graceMs >= settings.rotationPeriodMs)
    throw refused('grace must be shorter than rotation_period: only two values work at a time');
  if (passwordPolicy !== '' && length > 0)
    throw refused('set either password_policy or length, not both');
  if (length > 0 && length < 8) throw refused('length must be 8 to 100');
  if (hookUrl !== '') checkAddress('hook_url', hookUrl, refused);
  checkOwnCanary(settings);
  await checkPlan(planOf(settings));
}

function checkOwnCanary(settings: RotationSettings): void {
  checkCanary(settings, refused);
  const hasHook = settings.hookUrl !== '' || settings.hookProgram !== '';
  if (hasCanary(settings) && hasHook && settings.graceMs === 0)
    throw refused('canary requires grace, because both values must work during the trial');
}

/** @throws StrongroomError `request.invalid` */
export function checkKey(key: string): void {
  const { length } = Buffer.from(key.slice(KEY_PREFIX.length), 'base64');
  const isForm =
    key.startsWith(KEY_PREFIX) && /^[A-Za-z0-9+/]+=*$/.test(key.slice(KEY_PREFIX.length));
  if (!isForm || length < KEY_BYTES.min || length > KEY_BYTES.max)
    throw refused(
      `hook_key must be "${KEY_PREFIX}" and ${KEY_BYTES.min} to ${KEY_BYTES.max} bytes in base64; omit it to generate one`,
    );
}

/** When the next change is due after one at `sinceMs`; 0: only on request, or after another rotation. */
export async function plannedAfter(
  settings: RotationSettings,
  sinceMs: number,
  nowMs: number,
): Promise<number> {
  return await nextRotationMs(planOf(settings), sinceMs, nowMs);
}

export function refused(why: string): StrongroomError {
  return invalidRequest(`Cannot set the rotation: ${why}`);
}
