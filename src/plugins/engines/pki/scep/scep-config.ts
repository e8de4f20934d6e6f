import { type MessageOf, type Operation } from '../../../../vault/index.ts';
import { allowed, enables } from '../../common-fields.ts';
import { authenticatorsIn, requireAuthMount, roleInPolicy } from '../device-settings.ts';
import { refused } from '../errors.ts';
import { pkiSetting } from '../pki-setting.ts';
import { requireRole } from '../roles.ts';

const fields = {
  enabled: enables('Whether SCEP is enabled'),
  defaultPathPolicy: {
    type: 'string',
    max: 256,
    about: 'The role of requests that name none, as "role:NAME"; empty: they are refused',
  },
  authenticators: {
    type: 'string',
    isJson: true,
    max: 4096,
    about:
      'Auth methods of devices, by their accessors: "cert" for renewals and "scep" for static challenges',
  },
  allowedEncryptionAlgorithms: allowed(
    '"aes128-cbc", "aes256-cbc", and "3des-cbc" for old devices',
  ),
  allowedDigestAlgorithms: allowed('"sha-256", "sha-384", "sha-512", and "sha-1" for old devices'),
  restrictCaChainToIssuer: {
    type: 'bool',
    about: 'Send devices only the certificate of the issuer, without its chain',
  },
} as const;

export type ScepConfig = MessageOf<typeof fields>;
type StoredConfig = ScepConfig & { readonly updatedAtMs: number };

const CIPHERS = ['aes128-cbc', 'aes256-cbc', '3des-cbc'];
const DIGESTS = ['sha-256', 'sha-384', 'sha-512', 'sha-1'];

/** SCEP settings of Vault Enterprise that have only one possible value here. */
const http = {
  fixed: {
    external_validation: { is: {}, why: 'devices have a one-time code or a static challenge' },
    log_level: { is: '', why: 'the audit log has every request' },
  },
} as const;

export const scepConfig = pkiSetting<StoredConfig>('scep', {
  what: 'ScepConfig',
  fields,
  http,
  defaults: {
    authenticators: '{}',
    allowedEncryptionAlgorithms: CIPHERS.slice(0, 2),
    allowedDigestAlgorithms: DIGESTS.slice(0, 3),
    updatedAtMs: 0,
  },
  readableFields: {
    updatedAtMs: { type: 'uint64', httpName: 'last_updated', about: 'When it was last rotated' },
  },
});

export const scepConfigOperations: readonly Operation[] = [
  scepConfig.show('Shows the SCEP settings'),
  scepConfig.configure({
    ...scepConfig.echo,
    summary: 'Changes the SCEP settings',
    async checked(config, { c }) {
      const role = defaultRoleOf(config);
      if (role !== undefined) requireRole(c, role);
      requireKnown('allowed_encryption_algorithms', config.allowedEncryptionAlgorithms, CIPHERS);
      requireKnown('allowed_digest_algorithms', config.allowedDigestAlgorithms, DIGESTS);
      for (const { type, accessor } of authenticatorsIn(config, SCEP_AUTHENTICATORS))
        await requireAuthMount(c.storage, c.namespace.uuid, type, accessor);
      return { ...config, updatedAtMs: c.nowMs };
    },
  }),
];

/** Returns the role for SCEP requests that name none. @throws StrongroomError `request.invalid` */
export const defaultRoleOf = ({ defaultPathPolicy }: ScepConfig): string | undefined =>
  defaultPathPolicy === '' ? undefined : roleInPolicy('default_path_policy', defaultPathPolicy);

export const SCEP_AUTHENTICATORS = ['cert', 'scep'] as const;

function requireKnown(field: string, names: readonly string[], known: readonly string[]): void {
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw refused(`${field} may contain ${known.join(', ')}, not ${JSON.stringify(unknown)}`);
  if (names.length === 0) throw refused(`${field} is empty, so no device could be served`);
}
