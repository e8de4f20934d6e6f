import {
  changedFields,
  changeOf,
  defineOperation,
  type Operation,
  revision,
} from '../../../../vault/index.ts';
import { refused } from '../errors.ts';
import { mount, warnings } from '../messages.ts';
import { type ReadIn } from '../mount-records.ts';
import { scheduleTidy, startTidy } from '../tidy/run-tidy.ts';
import {
  autoTidy,
  type TidyOptions,
  tidyDefaults,
  tidyFields,
  tidyStatus,
  writeTidyStatus,
} from '../tidy/tidy-config.ts';

const count = (about: string, httpName: string) => ({ type: 'uint64', httpName, about }) as const;

const statusFields = {
  revision,
  state: { type: 'string', about: '"Inactive", "Running", "Finished" or "Cancelled"' },
  startedAtMs: {
    type: 'uint64',
    httpName: 'time_started',
    httpUnset: 'null',
    about: 'When it started',
  },
  finishedAtMs: {
    type: 'uint64',
    httpName: 'time_finished',
    httpUnset: 'null',
    about: 'When it finished',
  },
  certificates: count('Certificates that were removed', 'cert_store_deleted_count'),
  revocations: count('Revocations that were removed', 'revoked_cert_deleted_count'),
  issuers: count('Issuers that were removed', 'expired_issuer_deleted_count'),
  acmeAccounts: count('ACME accounts that were removed', 'acme_account_deleted_count'),
  ...tidyFields,
} as const;

function describeTidy(at: ReadIn) {
  const status = tidyStatus(at);
  if (status === undefined) return { state: 'Inactive' };
  const { options, step: _, after: __, ...progress } = status;
  return { ...options, ...progress };
}

const removesAny = (options: TidyOptions): boolean =>
  options.tidyCertStore ||
  options.tidyRevokedCerts ||
  options.tidyExpiredIssuers ||
  options.tidyAcme;

const NOTHING_CHOSEN =
  'Choose what to remove: set tidy_acme, tidy_expired_issuers, tidy_revoked_certs or tidy_cert_store';

export const tidyOperations: readonly Operation[] = [
  defineOperation({
    name: 'pki.tidy',
    summary: 'Starts a tidy operation, which removes expired data in the background',
    pathTemplate: '{mount}/tidy',
    capability: 'update',
    onlyRemoves: true,
    engine: 'pki',
    http: { responseForm: 'begun' },
    request: { mount, ...changeOf(tidyFields) },
    response: { revision, warnings },
    run: {
      kind: 'write',
      handle(c, request) {
        const options = changedFields(tidyFields, request, undefined, tidyDefaults);
        if (!removesAny(options)) return { warnings: [NOTHING_CHOSEN] };
        if (tidyStatus(c)?.state === 'Running')
          return { warnings: ['A tidy operation is already running'] };
        startTidy(c, options, c.nowMs);
        return {};
      },
    },
  }),
  defineOperation({
    name: 'pki.cancelTidy',
    summary: 'Cancels the running tidy operation',
    pathTemplate: '{mount}/tidy-cancel',
    capability: 'update',
    engine: 'pki',
    request: { mount },
    response: statusFields,
    run: {
      kind: 'write',
      handle(c) {
        const status = tidyStatus(c);
        if (status?.state === 'Running')
          writeTidyStatus(c, {
            ...status,
            state: 'Cancelled',
            finishedAtMs: c.nowMs,
          });
        return describeTidy(c);
      },
    },
  }),
  defineOperation({
    name: 'pki.tidyStatus',
    summary: 'Shows the progress or result of the last tidy operation',
    pathTemplate: '{mount}/tidy-status',
    capability: 'read',
    engine: 'pki',
    request: { mount },
    response: statusFields,
    run: { kind: 'read', handle: describeTidy },
  }),
  autoTidy.show('Shows the auto-tidy settings'),
  autoTidy.configure({
    ...autoTidy.echo,
    summary: 'Changes the auto-tidy settings; omitted fields keep their values',
    checked(config, { c }) {
      if (config.enabled && !removesAny(config)) throw refused(NOTHING_CHOSEN);
      if (config.intervalDurationMs < 60_000)
        throw refused('interval_duration must be at least one minute');
      scheduleTidy(c, config, c.nowMs);
      return config;
    },
  }),
];
