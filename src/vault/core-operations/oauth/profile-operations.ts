import { invalidRequest, newUuid } from '../../../lib/index.ts';
import type { SignedTokenVerifier } from '../../contract/signed-token-verifier.ts';
import { mountOfProfile, PROFILES_PATH, profileArea } from '../../identity/oauth-profiles.ts';
import type { Operation } from '../../plugin/operations/define-operation.ts';
import { eachAlone } from '../../plugin/records/record-store.ts';
import { changedFields, changeOf } from '../../plugin/settings/changed-fields.ts';
import { NamedRecords } from '../../plugin/settings/named-records.ts';
import { isOutsideOnlyAfter } from '../../plugin/settings/tenant-guards.ts';
import { type OAuthProfile, trustedIssuer } from '../../records/oauth-profile.ts';
import { checkProfile } from './check-profile.ts';
import { dropIssuer, putIssuer } from './issuer-index.ts';
import * as messages from './profile-messages.ts';

const USUAL = {
  useJwks: true,
  userClaim: 'sub',
  actorClaim: 'act.sub',
  uniqueIdClaim: 'jti',
  jwtType: 'access_token',
  enabled: true,
} as const;

export const profiles = new NamedRecords<OAuthProfile, 'namespace'>({
  type: 'oauth',
  what: 'Profile',
  path: `${PROFILES_PATH}/{name}`,
  request: { name: messages.name },
  store: eachAlone(({ namespace }) => profileArea(namespace.uuid)),
  readableFields: messages.profile,
  setting: { defaults: USUAL, referredBy: 'mountAccessor' },
  answers: { put: messages.change, delete: messages.change },
  http: { fixed: { local: { is: false, why: 'all data is replicated to all nodes' } } },
});

/** Operations on the trusted OAuth issuers of a namespace. */
export function profileOperations(
  verifier: Pick<SignedTokenVerifier, 'check'> | undefined,
): readonly Operation[] {
  return [
    profiles.put({
      summary: 'Trusts an OAuth issuer, so that its signed tokens work without a login',
      requestFields: { ...changeOf(messages.settings), publicKeys: messages.publicKeys },
      changed(c, request, before, profileName) {
        const { publicKeys: input, ...changes } = request;
        const settings = changedFields(messages.settings, changes, before, USUAL);
        const { useJwks } = settings;
        // Switching between public keys and a key URL drops the settings of the other kind.
        const keys = input.length > 0 ? input : (before?.publicKeys ?? []);
        const isSwitched = before !== undefined && before.useJwks !== useJwks;
        const profile: OAuthProfile = {
          ...settings,
          ...(isSwitched && !useJwks ? { jwksUri: request.jwksUri ?? '', jwksCaPem: '' } : {}),
          publicKeys: isSwitched && useJwks ? input : keys,
          configId: before?.configId ?? newUuid(c.random),
          profileName,
          changes: (before?.changes ?? 0) + 1,
          isOutsideOnly: isOutsideOnlyAfter(c, {
            addresses: ['jwksUri'],
            request,
            before,
            after: settings,
          }),
        };
        checkProfile(profile, before);
        if (verifier === undefined) throw invalidRequest('this node cannot verify signed tokens');
        verifier.check(trustedIssuer(profile));
        putIssuer(c, profile);
        return profile;
      },
    }),
    ...profiles.others({
      get: 'Shows the profile of a trusted OAuth issuer',
      delete: 'Deletes the profile of an OAuth issuer, whose tokens are refused from then on',
      describe: describeProfile,
      dropped: (c, _, profile) => dropIssuer(c, profile),
    }),
  ];
}

function describeProfile(profile: OAuthProfile) {
  const { changes: _, isOutsideOnly: _isOutsideOnly, ...fields } = profile;
  return { ...fields, mountAccessor: mountOfProfile(profile).accessor };
}
