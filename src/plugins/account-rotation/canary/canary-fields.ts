import type { StrongroomError } from '../../../lib/index.ts';
import type { MessageOf, MessageSpec } from '../../../vault/index.ts';
import { isBound } from './canary-bound.ts';

const CANARY_MS_MAX = 30 * 86_400_000;

/** The consumers that get a new value before the others, and how their health is checked. */
export const canaryFields = {
  canaryConsumers: {
    type: { list: 'string' },
    max: 64,
    itemMax: 256,
    about: 'Names of the consumers that get a new value first; "*" matches any text',
  },
  canaryPercent: {
    type: 'uint32',
    max: 100,
    about: 'Percentage of the other consumers that also get it first; always the same ones',
  },
  canaryMs: {
    type: 'uint64',
    max: CANARY_MS_MAX,
    about: 'How long they use it before all others get it',
  },
  canaryUrl: {
    type: 'string',
    max: 2048,
    about:
      'URL of a health check during the trial; a status of 200 to 299 means healthy; "": no check',
    address: 'url',
  },
  canaryQuery: {
    type: 'string',
    max: 4096,
    about: 'A query that returns one number, if that address is a Prometheus server',
  },
  canaryBound: {
    type: 'string',
    max: 64,
    about: 'The condition that the number must meet, such as "< 0.01"',
  },
} as const satisfies MessageSpec;

export type CanarySettings = MessageOf<typeof canaryFields>;
type Refused = (why: string) => StrongroomError;

/** Whether any consumers get a new value before the others. Records of an older release do not have these fields. */
export function hasCanary({
  canaryConsumers = [],
  canaryPercent = 0,
}: Partial<Pick<CanarySettings, 'canaryConsumers' | 'canaryPercent'>>): boolean {
  return canaryConsumers.length > 0 || canaryPercent > 0;
}

/** Validates the canary settings of a rotation. @throws the error that `refused` creates from the reason. */
export function checkCanary(
  settings: CanarySettings & { readonly rotationPeriodMs: number },
  refused: Refused,
): void {
  const { canaryMs, canaryUrl, canaryQuery, canaryBound, rotationPeriodMs } = settings;
  if (!hasCanary(settings)) {
    if (canaryMs > 0 || canaryUrl !== '' || canaryQuery !== '' || canaryBound !== '')
      throw refused('canary has no consumers: set canary_consumers or canary_percent');
    return;
  }
  if (canaryMs === 0)
    throw refused(
      'canary must be a duration, such as 10m, after which all consumers get the new value',
    );
  if (rotationPeriodMs > 0 && canaryMs >= rotationPeriodMs)
    throw refused('canary must be shorter than rotation_period');
  if (canaryUrl !== '') checkAddress('canary_url', canaryUrl, refused);
  if ((canaryQuery === '') !== (canaryBound === '') || (canaryQuery !== '' && canaryUrl === ''))
    throw refused('canary_query and canary_bound must be set together, and require canary_url');
  if (canaryBound !== '' && !isBound(canaryBound))
    throw refused('canary_bound must be <, <=, > or >= and a number, such as "< 0.01"');
}

/** Checks the address of a server that the vault calls. @throws the error that `refused` creates from the reason. */
export function checkAddress(what: string, text: string, refused: Refused): void {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url === undefined || !/^https?:$/.test(url.protocol))
    throw refused(`${what} is not an HTTP URL: use https://HOST/PATH`);
  if (url.username !== '' || url.password !== '')
    throw refused(`${what} contains a password: remove it, because requests are signed instead`);
  // Plain HTTP is only allowed on this machine, because requests to this address contain secrets.
  if (url.protocol === 'http:' && !/^(127\.\d+\.\d+\.\d+|\[::1\]|localhost)$/.test(url.hostname))
    throw refused(`${what} would send unencrypted requests to another machine: use https`);
}
