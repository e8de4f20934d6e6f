import { DAY_MS } from '../../../../lib/index.ts';
import { type MessageOf, type MessageSpec, MountRecords } from '../../../../vault/index.ts';
import { enables, flag } from '../../common-fields.ts';
import { shortDuration } from '../crl/crl-config.ts';
import { type ReadIn, type WriteIn } from '../mount-records.ts';
import { pkiSetting } from '../pki-setting.ts';
import { kinds } from '../records.ts';

const HOUR_MS = 3_600_000;

const duration = (about: string) => ({ type: 'uint64', about }) as const;

/** The kinds of records to clean up, and how long they are stored after their end. */
export const tidyFields = {
  tidyCertStore: flag('Remove expired certificates'),
  tidyRevokedCerts: flag('Remove revocations of expired certificates, also from the lists'),
  tidyExpiredIssuers: flag('Remove expired issuers, except for the default one'),
  safetyBufferMs: duration('How long expired certificates are retained'),
  revokedSafetyBufferMs: duration('How long revocations of expired certificates are retained'),
  issuerSafetyBufferMs: duration('How long expired issuers are retained'),
  pauseDurationMs: {
    ...duration('Pause after every 1,000 entries'),
    toHttp: shortDuration,
  },
  tidyAcme: flag(
    'Remove ACME accounts without valid certificates before they expire by themselves',
  ),
  acmeAccountSafetyBufferMs: duration('How long such accounts are retained'),
} as const satisfies MessageSpec;

export type TidyOptions = MessageOf<typeof tidyFields>;

export const tidyDefaults: Partial<TidyOptions> = {
  safetyBufferMs: 3 * DAY_MS,
  revokedSafetyBufferMs: 3 * DAY_MS,
  issuerSafetyBufferMs: 365 * DAY_MS,
  acmeAccountSafetyBufferMs: 30 * DAY_MS,
};

const autoTidyFields = {
  enabled: enables('Run automatically'),
  intervalDurationMs: duration('Time between runs'),
  ...tidyFields,
} as const satisfies MessageSpec;

export type AutoTidy = MessageOf<typeof autoTidyFields>;

export const autoTidy = pkiSetting<AutoTidy>('auto-tidy', {
  what: 'AutoTidy',
  fields: autoTidyFields,
  defaults: { ...tidyDefaults, intervalDurationMs: 12 * HOUR_MS },
});

/** The progress of the current tidy run, or the result of the last one. */
export interface TidyStatus {
  readonly options: TidyOptions;
  readonly state: 'Running' | 'Finished' | 'Cancelled';
  readonly startedAtMs: number;
  readonly finishedAtMs: number;
  readonly certificates: number;
  readonly revocations: number;
  readonly issuers: number;
  readonly acmeAccounts?: number;
  /** The current step, and the last serial number or id that it has processed. */
  readonly step: 'certificates' | 'revocations' | 'issuers' | 'acme';
  readonly after: string;
}

const statuses = new MountRecords<TidyStatus>(kinds.config);
export const tidyStatus = (at: ReadIn) => statuses.read(at, 'tidy-status');
export const writeTidyStatus = (at: WriteIn, status: TidyStatus) =>
  statuses.write(at, ['tidy-status'], status);
