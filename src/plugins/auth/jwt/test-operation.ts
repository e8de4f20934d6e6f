import { randomUUID } from 'node:crypto';
import type { Reach } from '../../../lib/index.ts';
import {
  changeOf,
  defineOperation,
  isOperator,
  type Operation,
  revision,
} from '../../../vault/index.ts';
import { noServerAt, wrongSetting } from '../outside/wrong-setting.ts';
import { fields, type JwtConfig, jwtConfig, requireValid } from './config.ts';
import { type Issuer, reachOf, readKeysOf } from './keys.ts';
import { redeemCode } from './redeem-code.ts';

const RESPONSE_MS_MAX = 10_000;
/** Errors of an issuer that doesn't accept the client (RFC 6749 5.2). */
const REFUSED: readonly unknown[] = ['invalid_client', 'unauthorized_client'];

/** `oidc.test`: a form can try its settings before it saves them. Nothing is stored, and nobody is logged in. */
export function testOperation(type: string): Operation {
  return defineOperation({
    name: `${type}.test`,
    summary: 'Connects to an identity provider with settings that are not saved yet',
    pathTemplate: `sys/auth-test/${type}`,
    capability: 'update',
    needsSudo: () => true,
    request: {
      ...changeOf(fields),
      redirectUri: { type: 'string', max: 2048, about: 'URL to which browsers will be redirected' },
    },
    response: {
      revision,
      issuer: { type: 'string', about: 'The name of the identity provider' },
      loginPage: { type: 'string', about: 'URL of the login page' },
    },
    run: {
      kind: 'procedure',
      async handle({ caller, egress }, { redirectUri, ...request }) {
        const config = jwtConfig.draft(request);
        requireValid(config);
        const reach = reachOf(egress, { ...config, isOutsideOnly: !isOperator(caller) });
        const address = config.oidcDiscoveryUrl || config.jwksUrl;
        const field = config.oidcDiscoveryUrl === '' ? 'jwksUrl' : 'oidcDiscoveryUrl';
        const { issuer } = await readKeysOf(config, reach).catch((error: unknown) => {
          // An unexpected response, unlike a network failure, has no error code.
          const isResponse =
            error instanceof Error && !('code' in error) && error.cause === undefined;
          throw isResponse
            ? wrongSetting(field, `There is no identity provider at ${address}: ${error.message}`)
            : noServerAt(field, address, error);
        });
        if (issuer !== undefined && config.oidcClientId !== '')
          await requireClient(issuer, config, redirectUri, reach);
        return {
          issuer: issuer?.issuer ?? '',
          loginPage: issuer?.authorization_endpoint ?? '',
        };
      },
    },
  });
}

/** Tests the client secret with a made-up code. This works because an issuer checks the client before the code. */
async function requireClient(
  issuer: Issuer,
  config: JwtConfig,
  redirectUri: string,
  reach: Reach,
): Promise<void> {
  const signal = AbortSignal.timeout(RESPONSE_MS_MAX);
  const madeUp = { code: randomUUID(), verifier: randomUUID().repeat(2), redirectUri };
  const response = await redeemCode(issuer, config, madeUp, { reach, signal }).catch(
    (error: unknown) => {
      throw noServerAt('oidcDiscoveryUrl', String(issuer.token_endpoint), error);
    },
  );
  if (response.status === 401 || REFUSED.includes(response.json?.['error']))
    throw wrongSetting(
      'oidcClientSecret',
      'The identity provider rejects this client id or its secret',
    );
}
