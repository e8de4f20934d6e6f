import { vaultDuration } from '../../../../lib/index.ts';
import type { MessageOf, MessageSpec } from '../../../../vault/index.ts';
import { pkiSetting } from '../pki-setting.ts';

const HOUR_MS = 3_600_000;

/** Formats a duration like "72h" or "1m30s". */
export function shortDuration(_seconds: unknown, _answer: unknown, ms?: number) {
  return ms === undefined ? undefined : vaultDuration(Math.round(ms / 1000));
}

const duration = (about: string) => ({ type: 'uint64', toHttp: shortDuration, about }) as const;

const crlConfigFields = {
  expiryMs: duration('How long a CRL is valid'),
  disable: { type: 'bool', about: 'Serve only empty CRLs' },
  autoRebuild: { type: 'bool', about: 'Rebuild CRLs on a schedule instead of at each revocation' },
  autoRebuildGracePeriodMs: duration('How long before a CRL expires it is rebuilt'),
  enableDelta: {
    type: 'bool',
    about: 'Also build a delta CRL with the revocations since the last complete CRL',
  },
  deltaRebuildIntervalMs: duration('How often the delta CRL is rebuilt'),
  allowExpiredCertRevocation: {
    type: 'bool',
    widenedBy: 'growth',
    about: 'Allow expired certificates to be revoked',
  },
  ocspDisable: { type: 'bool', about: 'Disable the OCSP responder' },
  ocspExpiryMs: duration('How long an OCSP response is valid; 0: it is only for this request'),
} as const satisfies MessageSpec;

export type CrlConfig = MessageOf<typeof crlConfigFields>;

export const crlConfig = pkiSetting<CrlConfig>('crl', {
  what: 'CrlConfig',
  fields: crlConfigFields,
  defaults: {
    expiryMs: 72 * HOUR_MS,
    autoRebuildGracePeriodMs: 12 * HOUR_MS,
    deltaRebuildIntervalMs: HOUR_MS / 4,
    ocspExpiryMs: 12 * HOUR_MS,
  },
});
