/** Roles and configurations in a form that is the same in all three products. */
import type { Payload } from '../../../../lib/index.ts';
import type { Collection } from '../../settings/collections.ts';
import { itemOf, kindOf, type Mount } from '../exported-collections.ts';
import type { Reader } from './target.ts';

const GCP_METADATA = ['project_id', 'role', 'service_account_id', 'service_account_email'];
const GCE_METADATA = 'instance_creation_timestamp instance_id instance_name project_number zone';

/** How a vault behaves that doesn't return these fields. */
const IMPLIED: Payload = {
  not_before_bound: 'permit',
  not_after_bound: 'permit',
  issuer_ref: 'default',
  callback_mode: 'client',
  credential_type: 'password',
  iam_alias: 'role_id',
  gce_alias: 'role_id',
  iam_metadata: GCP_METADATA,
  gce_metadata: [...GCP_METADATA, ...GCE_METADATA.split(' ')],
};

/** Reads an item as the request that would write it. @returns undefined if it is missing or not configured. */
export async function readSettings(
  vault: Pick<Reader, 'read'>,
  mount: Mount,
  collection: Collection,
  name: string,
): Promise<{ readonly response: Payload; readonly settings: Payload } | undefined> {
  const path = `${mount.at}/${itemOf(collection, name)}`;
  const response = await vault.read(path);
  if (response === undefined || isPlaceholder(mount, response)) return undefined;
  const { without = [], written = (same: Payload) => same } = collection;
  const data = written(response);
  const cidrs = data['token_bound_cidrs'];
  const isBound = Array.isArray(cidrs) && cidrs.length > 0;
  const isRedundant = (field: string) =>
    `token_${field}` in data ||
    field === 'verify_connection' ||
    (field === 'bind_login_to_token_cidrs' && !isBound) ||
    (field === 'kubernetes_role_ref_type' && data[field] === data['kubernetes_role_type']);
  const fields = Object.entries(data).filter(
    ([one]) => !without.includes(one) && !isRedundant(one),
  );
  const id = kindOf(mount) === 'auth/approle' ? await vault.read(`${path}/role-id`) : undefined;
  return { response, settings: { ...Object.fromEntries(fields), ...id } };
}

/** Completes the target's settings for a comparison. */
export function withImplied(inSource: Payload, inTarget: Payload): Payload {
  const implied = Object.entries(IMPLIED).filter(([field]) => Boolean(inSource[field]));
  return { ...Object.fromEntries(implied), ...inTarget };
}

/** Converts the fields that Vault returns in a form that it doesn't accept. */
export function requestOf({ type }: Mount, data: Payload): Payload {
  if (type === 'pki' && 'aia_path' in data)
    return Object.fromEntries(Object.entries(data).filter(([, value]) => value !== ''));
  // Vault's Google method rejects unknown fields.
  if (type === 'gcp')
    return { ...data, use_instance_identity: data['use_instance_identity'] || undefined };
  if (type !== 'rabbitmq' || !('vhosts' in data)) return data;
  const json = (name: string) => JSON.stringify(data[name] ?? {});
  return { ...data, vhosts: json('vhosts'), vhost_topics: json('vhost_topics') };
}

/** Some paths return default values instead of 404 until they are written. */
function isPlaceholder(mount: Mount, data: Payload): boolean {
  if (kindOf(mount) === 'auth/github') return data['value'] === '';
  if (kindOf(mount) === 'aws') return data['lease'] === '0s' && data['lease_max'] === '0s';
  const hasUsers = Boolean(data['userdn'] || data['upndomain']);
  return kindOf(mount) === 'auth/ldap' && data['url'] === 'ldap://127.0.0.1' && !hasUsers;
}
