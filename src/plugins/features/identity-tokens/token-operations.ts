import { invalidRequest } from '../../../lib/index.ts';
import { namespaceId } from '../../../vault/core-operations/index.ts';
import { isBlocked, readEntity } from '../../../vault/identity/index.ts';
import {
  cappedTtlMs,
  defineOperation,
  type Operation,
  type ReadContext,
} from '../../../vault/index.ts';
import { ClaimsTemplate } from './claims-template.ts';
import * as messages from './issuer-messages.ts';
import { allKeys, configuredAddress, issuerAt } from './issuer-records.ts';
import { signingRole } from './role-operations.ts';
import { check, sign } from './signing-key.ts';

/** Returns the address of the cluster, which is the default issuer. */
export type ClusterAddress = () => Promise<string>;

/** Operations that issue identity tokens and check whether one is still valid. */
export function tokenOperations(address: ClusterAddress): readonly Operation[] {
  return [
    defineOperation({
      name: 'issuer.sign',
      summary: "Issues a signed token that proves the caller's identity to others",
      pathTemplate: 'identity/oidc/token/{name}',
      capability: 'read',
      request: messages.named,
      response: messages.signResponse,
      run: {
        kind: 'read',
        async handle(c, { name }) {
          const { caller, namespace, nowMs } = c;
          const { role, key } = signingRole(c, name);
          const { identity, actor } = caller;
          // An entity can only be looked up in its own namespace.
          if (identity === undefined || caller.namespace.path !== namespace.path)
            throw invalidRequest("no entity associated with the request's token");
          const ttlMs = cappedTtlMs(namespace, Math.min(role.ttlMs, key.verificationTtlMs));
          const templateClaims =
            role.template === '' ? {} : ClaimsTemplate.parse(role.template).fill(identity, nowMs);
          const issuedAt = Math.floor(nowMs / 1000);
          const token = await sign(key, {
            ...templateClaims,
            iss: await issuerOf(c, address),
            sub: identity.id,
            aud: role.clientId,
            iat: issuedAt,
            exp: issuedAt + Math.floor(ttlMs / 1000),
            namespace: namespaceId(namespace),
            // The agent that acts for the subject (RFC 8693 4.1).
            ...(actor === undefined ? {} : { act: { sub: actor.id } }),
          });
          return { token, clientId: role.clientId, ttlMs };
        },
      },
    }),
    defineOperation({
      name: 'issuer.introspect',
      summary: 'Checks an identity token',
      pathTemplate: 'identity/oidc/introspect',
      capability: 'update',
      http: { responseForm: 'bare' },
      request: messages.introspectRequest,
      response: messages.introspectResponse,
      run: {
        kind: 'read',
        async handle(c, { token, clientId }) {
          const { storage, namespace, nowMs } = c;
          const claims = await check(token, await allKeys(storage, namespace.uuid), {
            issuer: await issuerOf(c, address),
            nowMs,
            ...(clientId === '' ? {} : { audience: clientId }),
          });
          if (typeof claims === 'string') return { active: false, error: claims };
          const entity = readEntity(storage, namespace.uuid, String(claims['sub']));
          if (entity === undefined) return { active: false, error: 'entity was not found' };
          if (isBlocked(entity)) return { active: false, error: 'entity is disabled' };
          return { active: true };
        },
      },
    }),
  ];
}

async function issuerOf(
  { storage, namespace }: Pick<ReadContext, 'storage' | 'namespace'>,
  address: ClusterAddress,
): Promise<string> {
  return issuerAt(configuredAddress(storage, namespace.uuid) || (await address()), namespace);
}
