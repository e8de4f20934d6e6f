import { invalidRequest } from '../../../lib/index.ts';
import type { MessageOf, MessageSpec } from '../../../vault/index.ts';

/** The type of credential that a role issues. */
export const credentialFields = {
  credentialType: { type: 'string', max: 64, default: 'password', about: '"password"' },
  credentialConfig: { type: 'map', about: 'password_policy: a password policy of this namespace' },
} as const satisfies MessageSpec;

export type CredentialFields = MessageOf<typeof credentialFields>;

/** Credential types that Vault supports for some databases, but not for any that this engine supports. */
const OTHERS = ['rsa_private_key', 'client_certificate'];

/** @throws StrongroomError `request.invalid` */
export function checkCredential<Fields extends CredentialFields>(fields: Fields): Fields {
  const type = fields.credentialType || 'password';
  if (OTHERS.includes(type))
    throw invalidRequest(`credential_type ${type} is not supported: logins have passwords`);
  if (type !== 'password') throw invalidRequest(`invalid credential_type ${JSON.stringify(type)}`);
  const unknown = Object.keys(fields.credentialConfig).find((name) => name !== 'password_policy');
  if (unknown !== undefined)
    throw invalidRequest(
      `credential_config does not support ${JSON.stringify(unknown)}: only password_policy is allowed`,
    );
  return { ...fields, credentialType: type };
}
