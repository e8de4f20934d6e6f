import * as elsewhere from './accounts-elsewhere.ts';
import * as acme from './acme.ts';
import * as certificates from './certificates.ts';
import * as clouds from './clouds.ts';
import * as databases from './databases.ts';
import * as identity from './identity.ts';
import * as logins from './logins.ts';
import * as mounts from './mounts.ts';
import * as policies from './policies.ts';
import * as refusals from './refusals.ts';
import * as secondFactor from './second-factor.ts';
import * as secrets from './secrets.ts';
import * as ssh from './ssh.ts';
import * as system from './system.ts';
import * as tokens from './tokens.ts';
import * as totp from './totp.ts';
import * as transit from './transit.ts';
import * as wrong from './wrong.ts';

/** All requests for both servers: everything that this API offers here, and typical mistakes of clients. */
export const lists = [
  secrets,
  mounts,
  policies,
  tokens,
  refusals,
  logins,
  identity,
  certificates,
  acme,
  elsewhere,
  clouds,
  databases,
  secondFactor,
  ssh,
  system,
  totp,
  transit,
  wrong,
].flatMap((module) => Object.values(module));

/** Vault's free edition has no namespaces, and one SSH key for each mount. */
export const vaultLists = lists.filter(
  (list) => list !== system.namespaces && list !== ssh.issuers,
);

/** The requests that nearly every client sends. None generates a key pair or hashes a password. */
export const quickLists = [
  ...[secrets, policies, tokens, refusals].flatMap((module) => Object.values(module)),
  mounts.versions,
];
