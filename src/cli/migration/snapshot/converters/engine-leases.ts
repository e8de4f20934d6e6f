/**
 * The leases of secrets engines. A credential that its server doesn't have counts as revoked, so a lease only comes if the
 * snapshot says which server that is.
 */
import { hex, invalidRequest, type Payload, sha256 } from '../../../../lib/index.ts';
import { msOfTime } from '../converter.ts';
import type { OldStorage } from '../reader/old-storage.ts';
import type { LeaseConverter } from './core/leases.ts';
import { serialOf } from './pki.ts';

type Texts<Name extends string> = Readonly<Record<Name, string>>;

const brokerLogin: LeaseConverter<Texts<'username'>> = ({ username }) => ({
  importer: 'rabbitmq.lease',
  data: username,
});

const certificate: LeaseConverter<Texts<'serial_number'>> = (old) => ({
  importer: 'pki.lease',
  data: serialOf(old.serial_number),
});

const oneTimePassword: LeaseConverter<Texts<'otp'>> = ({ otp }, { storage, endsAtMs }) => {
  const salted = hex(sha256(`${storage.bytes('salt')?.toString()}${otp}`));
  const unused = storage.json<Texts<'username' | 'ip' | 'role_name'>>(`otp/${salted}`);
  const hash = hex(sha256(otp));
  return {
    importer: 'ssh.lease',
    data: hash,
    credential: unused && {
      kind: 'record',
      what: 'one-time passwords',
      importer: 'ssh.password',
      name: hash,
      value: { username: unused.username, ip: unused.ip, role: unused.role_name, endsAtMs },
    },
  };
};

interface OldAccount {
  readonly deletion_ldif: string;
  readonly template_data: Texts<
    'Username' | 'DisplayName' | 'RoleName' | 'IssueTime' | 'ExpirationTime'
  >;
}

const directoryAccount: LeaseConverter<OldAccount> = ({ deletion_ldif, template_data: old }) => ({
  importer: 'directory.lease',
  data: {
    username: old.Username,
    displayName: old.DisplayName,
    roleName: old.RoleName,
    issuedAtMs: msOfTime(old.IssueTime),
    expiresAtMs: msOfTime(old.ExpirationTime),
    deletionLdif: deletion_ldif,
  },
});

const checkOut: LeaseConverter<Texts<'service_account_name'>> = (old) => ({
  importer: 'directory.checkOut',
  data: old.service_account_name,
});

/** The account, its binding and its role have the same name. A name is empty if the object was not created. */
interface OldObjects {
  readonly service_account_namespace: string;
  readonly created_service_account: string;
  readonly created_role: string;
  readonly created_role_type: string;
  readonly cluster_role_binding: boolean;
}

const serviceAccount: LeaseConverter<OldObjects> = (old, { storage }) => {
  const { service_account_namespace: namespace, created_service_account: name } = old;
  if (name === '') return undefined;
  requireSetting(storage, 'config', 'kubernetes_host');
  const kinds = [
    ...(old.created_role === '' ? [] : [old.created_role_type]),
    'ServiceAccount',
    old.cluster_role_binding ? 'ClusterRoleBinding' : 'RoleBinding',
  ];
  return { importer: 'serviceaccount.lease', data: { namespace, name, kinds } };
};

const awsUser: LeaseConverter<{ username: string; is_sts?: boolean }> = (old, lease) => {
  if (old.is_sts === true) return undefined;
  requireSetting(lease.storage, 'config/root', 'access_key');
  const data = { username: old.username, madeAtMs: lease.issuedAtMs };
  return { importer: 'awscredentials.lease', data };
};

interface OldPrincipal {
  readonly app_object_id: string;
  readonly key_id: string;
  readonly key_end_date?: string;
  readonly role_assignment_ids?: readonly string[] | null;
  readonly permanently_delete?: boolean;
}

function azure(kind: string, dataOf: (old: OldPrincipal) => object): LeaseConverter<OldPrincipal> {
  return (old, { storage, issuedAtMs }) => {
    requireSetting(storage, 'config', 'tenant_id');
    const data = { ...dataOf(old), madeAtMs: issuedAtMs };
    return { importer: `azurecredentials.${kind}`, data, untilMs: msOfTime(old.key_end_date) };
  };
}

const googleKey: LeaseConverter<Texts<'key_name'>> = ({ key_name: name }) => {
  const [, email, id] = /\/serviceAccounts\/([^/]+)\/keys\/([^/]+)$/.exec(name) ?? [];
  if (id === undefined) throw invalidRequest('the name of its key has an unknown form');
  return { importer: 'gcpcredentials.lease', data: { email, id } };
};

export const engineLeases = {
  rabbitmq: { creds: brokerLogin },
  pki: { pki: certificate },
  ssh: { secret_otp_type: oneTimePassword },
  ldap: { creds: directoryAccount, 'checkout-creds': checkOut },
  kubernetes: { kube_token: serviceAccount },
  aws: { access_keys: awsUser },
  azure: {
    static_service_principal: azure('secret', (old) => ({
      application: old.app_object_id,
      name: old.key_id,
    })),
    service_principal: azure('application', (old) => ({
      name: old.app_object_id,
      assignments: (old.role_assignment_ids ?? []).map((path) => ({ path, role: '' })),
      groups: [],
      isPermanent: old.permanently_delete === true,
    })),
  },
  gcp: { service_account_key: googleKey },
};

/** Without this setting, the old vault has used the environment of its machine, which may differ from a node's. */
function requireSetting(storage: OldStorage, path: string, field: string): void {
  if (!storage.json<Payload>(path)?.[field])
    throw invalidRequest(`${path} has no ${field}, so it is unknown where to revoke the lease`);
}
