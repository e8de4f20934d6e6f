import { invalidRequest } from '../../../lib/index.ts';
import { type MessageOf, type MessageSpec, MountSetting } from '../../../vault/index.ts';
import { chosenMetadata } from '../outside/chosen-metadata.ts';
import { kinds } from './client-config.ts';
import type { Caller } from './principal.ts';

export type IdentityConfig = MessageOf<typeof fields>;

const ALIASES = ['role_id', 'unique_id', 'canonical_arn', 'full_arn'];
const BY_DEFAULT = ['account_id', 'auth_type'];
/** Metadata fields that only exist for EC2 instances, but that tools may still name. */
const OF_INSTANCES = ['inferred_aws_region', 'inferred_entity_id', 'inferred_entity_type'];
const METADATA = [...BY_DEFAULT, 'canonical_arn', 'client_arn', 'client_user_id', ...OF_INSTANCES];
const EC2_METADATA = [...BY_DEFAULT, 'ami_id', 'instance_id', 'region'];

const fields = {
  iamAlias: {
    type: 'string',
    max: 64,
    about: `What identifies a caller: ${ALIASES.map((alias) => `"${alias}"`).join(', ')}; with "role_id", all callers of a role share one alias`,
  },
  iamMetadata: {
    type: { list: 'string' },
    about: `Metadata of tokens and aliases; "default": ${BY_DEFAULT.join(' and ')}`,
  },
  ec2Metadata: {
    type: { list: 'string' },
    about:
      'The same for logins of the type "ec2". There are none, so it is only stored for tools that compare it',
  },
} as const satisfies MessageSpec;

const why = 'EC2 logins with instance identity documents are not supported';
/** Vault's settings that are accepted only for compatibility, because tools write, read back and compare them. */
const fixed = {
  ec2_alias: { is: 'role_id', why },
};

export const identityConfig = new MountSetting<IdentityConfig>({
  type: 'aws',
  path: 'auth/{mount}/config/identity',
  kind: kinds.identity,
  what: 'IdentityConfig',
  fields,
  http: { fixed },
  defaults: { iamAlias: 'role_id', iamMetadata: BY_DEFAULT },
  ifUnset: 'defaults',
});

export const identityOperations = [
  identityConfig.configure({
    name: 'configureIdentity',
    summary: 'Configures how callers from AWS are identified',
    checked({ iamAlias, iamMetadata, ec2Metadata }) {
      if (!ALIASES.includes(iamAlias))
        throw invalidRequest(`iamAlias must be one of ${ALIASES.join(', ')}`);
      return {
        iamAlias,
        iamMetadata: chosenMetadata('iamMetadata', iamMetadata, METADATA, BY_DEFAULT),
        ec2Metadata: chosenMetadata('ec2_metadata', ec2Metadata, EC2_METADATA, BY_DEFAULT),
      };
    },
  }),
  identityConfig.show('Shows how callers from AWS are identified'),
];

/** The name and metadata of a caller, as configured. */
export function aliasOf(
  { iamAlias, iamMetadata }: IdentityConfig,
  caller: Caller,
  roleId: string,
): { readonly name: string; readonly metadata: Readonly<Record<string, string>> } {
  const names: Readonly<Record<string, string>> = {
    unique_id: caller.uniqueId,
    canonical_arn: caller.canonicalArn,
    full_arn: caller.arn,
  };
  const metadata = Object.entries({
    account_id: caller.account,
    auth_type: 'iam',
    canonical_arn: caller.canonicalArn,
    client_arn: caller.arn,
    client_user_id: caller.uniqueId,
  }).filter(([name]) => iamMetadata.includes(name));
  return { name: names[iamAlias] ?? roleId, metadata: Object.fromEntries(metadata) };
}
