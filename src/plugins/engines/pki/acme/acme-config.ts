import { isIP } from 'node:net';
import { withoutBrackets } from '../../../../lib/index.ts';
import {
  changedFields,
  type MessageOf,
  type Operation,
  type OutsideOnly,
} from '../../../../vault/index.ts';
import { allowed, enables, flag } from '../../common-fields.ts';
import { refused } from '../errors.ts';
import { requireIssuer } from '../issuers.ts';
import { type ReadIn } from '../mount-records.ts';
import { pkiSetting } from '../pki-setting.ts';
import { requireRole } from '../roles.ts';
import { clusterConfig } from '../urls.ts';

const text = (about: string) => ({ type: 'string', max: 256, about }) as const;

const fields = {
  enabled: enables('Whether ACME is enabled'),
  allowedIssuers: allowed('Issuers that they may use; "*": all'),
  allowedRoles: allowed('Roles with their own directory; "*": all'),
  allowRoleExtKeyUsage: flag(
    'Use the extended key usages of the role; otherwise certificates are only for servers',
  ),
  defaultDirectoryPolicy: text(
    'The rules of directories without a role: "sign-verbatim" allows any name, "role:NAME" what that role does, "forbid" nothing',
  ),
  dnsResolver: {
    ...text("HOST:PORT of the DNS server, as an address; empty: the system's"),
    address: 'url',
  },
  maxTtlMs: {
    type: 'uint64',
    widenedBy: 'growth',
    about: 'The longest lifetime of a certificate; default: 90 days',
  },
  eabPolicy: text(
    'Who needs an external account: nobody ("not-required"), new accounts ("new-account-required") or all ("always-required")',
  ),
} as const;

export type AcmeConfig = MessageOf<typeof fields>;

/** The stored ACME configuration, with the key by which nodes verify each other's nonces. */
interface StoredConfig extends AcmeConfig {
  readonly nonceKey: string;
  /** Whether `dnsResolver` must not lead to the node's own machine. `isOutsideOnlyAfter` decides it. */
  readonly isOutsideOnly: OutsideOnly;
}

const MAX_TTL_MS = 90 * 86_400_000;
const inForce = (stored: StoredConfig) => ({ ...stored, maxTtlMs: stored.maxTtlMs || MAX_TTL_MS });

const setting = pkiSetting<StoredConfig>('acme', {
  what: 'AcmeConfig',
  fields,
  setting: { refersTo: { allowedRoles: 'pki.putRole' } },
  defaults: {
    allowedIssuers: ['*'],
    allowedRoles: ['*'],
    defaultDirectoryPolicy: 'sign-verbatim',
    eabPolicy: 'not-required',
    nonceKey: '',
    maxTtlMs: MAX_TTL_MS,
  },
  describe: inForce,
});

export const acmeConfig = (at: ReadIn): StoredConfig => inForce(setting.current(at));

export const acmeConfigOperations: readonly Operation[] = [
  setting.show('Shows the ACME settings'),
  setting.configure({
    summary: 'Changes the ACME settings',
    responseFields: fields,
    answer: (_, config) => changedFields(fields, {}, config),
    warns: true,
    reach: { addresses: ['dnsResolver'] },
    checked(config, { c, request }) {
      requireFitting(c, config);
      const nonceKey = config.nonceKey || Buffer.from(c.random.bytes(32)).toString('base64');
      return { ...(request['maxTtlMs'] === undefined ? inForce(config) : config), nonceKey };
    },
  }),
];

/** Returns the role that a default directory policy "role:NAME" names; undefined for other policies. */
export const defaultRoleOf = ({ defaultDirectoryPolicy }: AcmeConfig): string | undefined =>
  /^role:(.+)$/s.exec(defaultDirectoryPolicy)?.[1];

export const allowsAll = (names: readonly string[]): boolean => names.join() === '*';

const eabPolicies = ['not-required', 'new-account-required', 'always-required'];

/** @throws StrongroomError `request.invalid` */
function requireFitting(at: ReadIn, config: AcmeConfig): void {
  const { allowedRoles, allowedIssuers, defaultDirectoryPolicy, dnsResolver, eabPolicy } = config;
  for (const [name, list] of Object.entries({
    allowed_roles: allowedRoles,
    allowed_issuers: allowedIssuers,
  })) {
    if (list.length === 0)
      throw refused(`${name} is empty, so no certificate could be issued: use "*" for all`);
    if (list.length > 1 && list.includes('*'))
      throw refused(`${name} contains both "*" and other names: use one or the other`);
  }
  const role = defaultRoleOf(config);
  if (role === undefined && !['forbid', 'sign-verbatim'].includes(defaultDirectoryPolicy))
    throw refused(
      `default_directory_policy must be forbid, sign-verbatim or role:NAME, not ${JSON.stringify(defaultDirectoryPolicy)}`,
    );
  const named = allowsAll(allowedRoles) ? [] : allowedRoles;
  for (const name of role === undefined ? named : [...named, role]) {
    if (requireRole(at, name).noStore)
      throw refused(
        `ACME clients fetch their certificates later, and role ${name} stores none: unset its no_store`,
      );
  }
  if (role !== undefined && named.length > 0 && !named.includes(role))
    throw refused(
      `default_directory_policy names role ${role}, which is missing in allowed_roles: add it there`,
    );
  if (!allowsAll(allowedIssuers)) for (const ref of allowedIssuers) requireIssuer(at, ref);
  if (!eabPolicies.includes(eabPolicy))
    throw refused(
      `There is no eab_policy ${JSON.stringify(eabPolicy)}: choose ${eabPolicies.join(' or ')}`,
    );
  if (dnsResolver !== '' && !isServer(dnsResolver))
    throw refused('dns_resolver must be ADDRESS:PORT, such as 192.0.2.53:53 or [2001:db8::53]:53');
  if (config.enabled && clusterConfig.current(at).path === '')
    throw refused('ACME requires the URL of this mount: set path at config/cluster first');
}

function isServer(text: string): boolean {
  const [, host = '', port = ''] = /^(.+):(\d{1,5})$/.exec(text) ?? [];
  return isIP(withoutBrackets(host)) !== 0 && Number(port) > 0 && Number(port) < 65_536;
}
