import { CREDENTIAL_SOURCES } from '../../../outbound/aws/index.ts';
import type { MessageSpec } from '../../../vault/index.ts';
import { ownKeyFields } from '../own-key.ts';

const text = (about: string) => ({ type: 'string', max: 2048, about }) as const;
/** The stored value of `max_retries` that means the default. Clients send it as -1. */
export const RETRIES_BY_DEFAULT = 0xffff_ffff;
export const RETRIES_MAX = 10;

/** The fields of the AWS configuration that callers can read back. */
export const rootFields = {
  // The access key id is hidden in the audit log, because people mix it up with the secret key.
  accessKey: {
    ...text('Access key id of the vault\'s user; "": the identity of the node'),
    sensitive: true,
  },
  credentialSource: text(
    `Where a node finds its own identity: ${CREDENTIAL_SOURCES.join(', ')}; "": try the first two`,
  ),
  roleArn: text(
    'The role that the vault assumes in AWS with its own identity token, instead of a key',
  ),
  identityTokenAudience: text('The audience of this token, as AWS expects it'),
  identityTokenTtlMs: { type: 'uint64', about: 'How long it is valid; 0: an hour' },
  region: text('Region of STS if no other is set; "": the global one, in us-east-1'),
  iamEndpoint: { ...text('IAM endpoint; "": AWS\'s own'), address: 'url' },
  stsEndpoint: { ...text('STS endpoint; "": AWS\'s own'), address: 'url' },
  stsRegion: text('Region of STS; "": as in region'),
  maxRetries: {
    type: 'uint32',
    httpOff: RETRIES_BY_DEFAULT,
    default: RETRIES_BY_DEFAULT,
    toHttp: (retries: number) => (retries === RETRIES_BY_DEFAULT ? -1 : retries),
    about: `How often a failed request to AWS is retried, at most ${RETRIES_MAX}; ${RETRIES_BY_DEFAULT}: the default`,
  },
  usernameTemplate: {
    type: 'string',
    max: 4096,
    about: 'Template for names of users and sessions; "": the default',
  },
  ...ownKeyFields,
} as const satisfies MessageSpec;

/** Vault's settings that have only one possible value here. Tools write them, read them back and compare. */
export const fixedRootFields = {
  sts_fallback_endpoints: { is: [], or: [null, ''], why: 'only one STS endpoint is used' },
  sts_fallback_regions: { is: [], or: [null, ''], why: 'only one STS endpoint is used' },
};
