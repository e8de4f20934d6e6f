import { invalidRequest, systemClock } from '../../../lib/index.ts';
import type { Plugin } from '../../../vault/index.ts';
import { latestRule } from '../../../vault/index.ts';
import { KeyRotator } from '../../account-rotation/index.ts';
import type { CloudEngineOptions } from '../cloud-engine-options.ts';
import { ownKey } from '../own-key.ts';
import { connectionAt, forLeases, mountSetup, recordKinds } from '../record-kinds.ts';
import { accountOperations } from './accounts.ts';
import { configOperations, type KnownGoogle, kinds, knownGoogle, ownKeys } from './config.ts';
import { GoogleAccounts, type GoogleDeps } from './google-account.ts';
import { keyImporter, keyLease, keyOperations } from './keys.ts';
import { accountLease, rolesetOperations, rolesets } from './rolesets.ts';
import { sweepAccounts } from './sweep.ts';
import { tokenLease, tokenOperations } from './tokens.ts';

/** Issues access tokens and keys for service accounts of Google Cloud. */
export function googleEngine({
  clock = systemClock,
  environment = process.env,
}: CloudEngineOptions = {}): Plugin {
  const deps: GoogleDeps = { clock, environment };
  const { records: ownKeyRecords, rotateRoot } = ownAccountKey(deps);
  const key = keyLease(deps, rolesets);
  return {
    kind: 'secrets',
    // The type is not "gcp", because an auth method has that name and operations that begin with it.
    type: 'gcpcredentials',
    mountedAs: 'gcp',
    about: 'Short-lived credentials for Google Cloud.',
    forms: {
      configure: { common: ['credentials', 'ttlMs', 'maxTtlMs'] },
      issueImpersonatedToken: { title: 'Get a token', of: 'putImpersonatedAccount' },
      issueStaticToken: { title: 'Get a token', of: 'putStaticAccount' },
      issueRolesetToken: { title: 'Get a token', of: 'putRoleset' },
    },
    records: recordKinds(kinds, {
      ownKey: ownKeyRecords,
      impersonated: mountSetup,
      staticAccount: { mirror: latestRule(['static account', 'static-account/{name}']) },
      roleset: { mirror: latestRule(['roleset', 'roleset/{name}']) },
      config: connectionAt('config', kinds.ownKey),
      key: forLeases,
      account: forLeases,
    }),
    errors: { 'gcpcredentials.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
    importers: { lease: keyImporter(key) },
    leases: { token: tokenLease, key, account: accountLease(deps) },
    actions: [
      'rotateRoot',
      'issueImpersonatedToken',
      'postImpersonatedToken',
      'issueStaticToken',
      'postStaticToken',
      'issueKey',
      'postKey',
      'rotateRoleset',
      'rotateRolesetKey',
      'issueRolesetToken',
      'postRolesetToken',
      'issueRolesetKey',
      'postRolesetKey',
      'sweep',
    ],
    operations: [
      ...configOperations(),
      rotateRoot,
      ...accountOperations(),
      ...tokenOperations(deps),
      ...keyOperations(deps),
      ...rolesetOperations(deps),
      sweepAccounts(deps),
    ],
  };
}

/** Rotates the key of the vault's own service account, using that same key. */
function ownAccountKey(deps: GoogleDeps) {
  return ownKey<KnownGoogle>({
    engine: 'gcpcredentials',
    rotator: new KeyRotator(deps.clock),
    keys: ownKeys,
    known: knownGoogle,
    rotated(known) {
      const { key, config } = known;
      if (key === undefined)
        throw invalidRequest('There is no key to rotate: the vault uses the identity of its node');
      const server = new GoogleAccounts(deps, known).ownKeys(key.email);
      return { what: `the service account ${key.email}`, server, config };
    },
    summary: "Rotates the key of the vault's own service account, so that only the vault knows it",
    pathTemplate: '{mount}/config/rotate-root',
    config: { kind: kinds.config, path: 'config', fields: 'credentials=@FILE' },
    response: { privateKeyId: { type: 'string', about: 'The id of the new key' } },
    answer: (privateKeyId) => ({ privateKeyId }),
  });
}
