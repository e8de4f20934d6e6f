import type { VaultHttpOptions } from '../../../client/vault-http/index.ts';
import { CREDENTIAL_SOURCES, signedIdentity } from '../../../outbound/aws/index.ts';
import {
  awsLoginCredentials,
  azureLoginIdentity,
  googleLoginIdentity,
} from '../../../outbound/cloud-tools/index.ts';
import { GOOGLE_TYPES } from '../../../outbound/google/index.ts';
import { ownerNumber } from '../../files/index.ts';
import {
  appRole,
  CredentialFile,
  certificateLogin,
  cloudLogin,
  jwtLogin,
  type LoginMethod,
  POD_TOKEN_PATH,
  passwordLogin,
  tokenFile,
} from '../../login/index.ts';
import type { LoginConfig, SinkConfig } from './agent-config.ts';
import type { ConfigBlock } from './config-block.ts';
import { caAt } from './connection-config.ts';

const BACKOFF = { minMs: 1_000, maxMs: 300_000 };
const METHODS = [
  'approle',
  'aws',
  'azure',
  'cert',
  'gcp',
  'jwt',
  'kubernetes',
  'ldap',
  'token_file',
  'userpass',
];

export interface AutoAuth {
  readonly login: LoginConfig | undefined;
  readonly sinks: readonly SinkConfig[];
  readonly revokesOnShutdown: boolean;
  readonly namespace: string | undefined;
}

export function autoAuthOf(top: ConfigBlock, connection: VaultHttpOptions): AutoAuth | undefined {
  const block = top.block('auto_auth');
  if (block === undefined) return undefined;
  const [found, ...others] = block.typed('method', ['config']);
  if (found === undefined) {
    block.fault('auto_auth needs a method to log in with');
    return undefined;
  }
  if (others.length > 0) block.fault('auto_auth has more than one method', 'method');
  const { type, block: method } = found;
  const wrapTtlMs = method.durationMs('wrap_ttl');
  const mount = (method.text('mount_path') ?? `auth/${type}`).replace(/^\/+|\/+$/g, '');
  const minMs = method.durationMs('min_backoff') || BACKOFF.minMs;
  const maxMs = method.durationMs('max_backoff') || Math.max(BACKOFF.maxMs, minMs);
  if (minMs > maxMs) method.fault('min_backoff exceeds max_backoff', 'min_backoff');
  const config = method.block('config');
  const namespace = method.text('namespace')?.replace(/^\/+|\/+$/g, '');
  const ownConnection = { ...connection, namespace: connection.namespace ?? namespace };
  const loginMethod = methodOf(type, mount, config ?? method, ownConnection);
  const endsOnFailure = method.flag('exit_on_err') ?? false;
  const login: LoginConfig | undefined =
    loginMethod === undefined
      ? undefined
      : {
          method: loginMethod,
          backoff: { minMs, maxMs },
          endsOnFailure,
          wrapTtlMs: wrapTtlMs || undefined,
        };
  config?.finish(true);
  method.finish(true);
  const sinks = sinksOf(block);
  const revokesOnShutdown = block.flag('revoke_on_shutdown') ?? false;
  block.text('enable_reauth_on_new_credentials');
  block.finish(true);
  if (login?.wrapTtlMs !== undefined && sinks.length !== 1)
    method.fault('wrap_ttl of the method needs exactly one sink, which gets the token', 'wrap_ttl');
  if (login?.wrapTtlMs !== undefined && sinks[0]?.wrapTtlMs !== undefined)
    method.fault('wrap_ttl is set at the method and at its sink: keep one of them', 'wrap_ttl');
  return { login, sinks, revokesOnShutdown, namespace };
}

function methodOf(
  type: string,
  mount: string,
  config: ConfigBlock,
  connection: VaultHttpOptions,
): LoginMethod | undefined {
  switch (type) {
    case 'approle': {
      const secretId = credentialIn(config, 'secret_id_file_path', 'secret id', {
        removal: 'remove_secret_id_file_after_reading',
      });
      return appRole({
        mount,
        roleId: new CredentialFile({
          path: config.required('role_id_file_path', 'the file with the role id'),
          what: 'role id',
        }),
        secretId,
        wrappedFor: config.text('secret_id_response_wrapping_path'),
      });
    }
    case 'aws':
      return awsOf(mount, config);
    case 'azure':
      return azureOf(mount, config);
    case 'gcp':
      return gcpOf(mount, config);
    case 'kubernetes':
      return jwtLogin({
        type,
        mount,
        role: config.required('role', 'the role to log in with'),
        jwt: new CredentialFile({
          path: config.text('token_path') ?? POD_TOKEN_PATH,
          what: "service account's token",
        }),
      });
    case 'jwt': {
      const jwt = credentialIn(config, 'path', 'JWT', {
        removal: 'remove_jwt_after_reading',
        followsLink: 'remove_jwt_follows_symlinks',
      });
      const role = config.required('role', 'the role to log in with');
      config.idle({ jwt_read_period: 'the file is read at each login' });
      if (jwt === undefined) config.required('path', 'the file with the JWT');
      return jwt && jwtLogin({ type, mount, role, jwt });
    }
    case 'ldap':
    case 'userpass': {
      const password = credentialIn(config, 'password_file_path', 'password', {
        removal: 'remove_password_after_reading',
        followsLink: 'remove_password_follows_symlinks',
      });
      const username = config.required('username', 'the user name');
      config.idle({ password_read_period: 'the file is read at each login' });
      if (password === undefined)
        config.required('password_file_path', 'the file with the password');
      return password && passwordLogin({ type, mount, username, password });
    }
    case 'token_file':
      return tokenFile(
        new CredentialFile({
          path: config.required('token_file_path', 'the file with the token'),
          what: 'token',
        }),
      );
    case 'cert': {
      const ca = config.text('ca_cert');
      config.idle({ reload: 'the certificate is always reloaded' });
      return certificateLogin({
        mount,
        name: config.text('name'),
        connection:
          ca === undefined
            ? connection
            : {
                ...connection,
                ca: caAt(ca, connection.addresses, (why) => config.fault(why, 'ca_cert')),
              },
        certificateFile: config.text('client_cert'),
        keyFile: config.text('client_key'),
      });
    }
    default:
      config.fault(`unknown auth method "${type}": use one of ${METHODS.join(', ')}`);
      config.passOver();
      return undefined;
  }
}

function awsOf(mount: string, config: ConfigBlock): LoginMethod {
  const kind = config.required('type', 'write type = "iam"');
  if (kind !== '' && kind !== 'iam')
    config.fault(`the AWS login type "${kind}" is not supported: use "iam"`, 'type');
  config.idle({
    credential_poll_interval: 'the credentials are read at each login',
    nonce: 'it is for the type "ec2"',
  });
  const named = config.text('credential_source');
  const source = CREDENTIAL_SOURCES.find((candidate) => candidate === named);
  if (named !== undefined && source === undefined)
    config.fault(
      `credential_source must be one of ${CREDENTIAL_SOURCES.join(', ')}`,
      'credential_source',
    );
  const [accessKey, secretKey] = [config.text('access_key'), config.text('secret_key')];
  const sessionToken = config.text('session_token');
  if ((accessKey === undefined) !== (secretKey === undefined))
    config.fault('access_key and secret_key must be set together');
  const role = config.required('role', 'the role to log in with');
  const [region, headerValue] = [config.text('region'), config.text('header_value')];
  const identity = async () => {
    const credentials =
      accessKey === undefined || secretKey === undefined
        ? await awsLoginCredentials(process.env, { source })
        : { accessKey, secretKey, sessionToken };
    return signedIdentity(credentials, { region, headerValue, nowMs: Date.now() });
  };
  return cloudLogin({ type: 'aws', mount, role, identity });
}

function gcpOf(mount: string, config: ConfigBlock): LoginMethod {
  const role = config.required('role', 'the role to log in with');
  const kind = config.required('type', 'write type = "gce" or "iam"');
  const type = GOOGLE_TYPES.find((candidate) => candidate === kind);
  if (kind !== '' && type === undefined)
    config.fault(`the Google login type "${kind}" is not supported: use "gce" or "iam"`, 'type');
  const credentialsFile = config.text('credentials');
  const serviceAccount = config.text('service_account');
  config.idle({
    project: 'the vault detects it',
    jwt_exp: 'the token is used immediately',
  });
  const identity = async () => ({
    jwt: await googleLoginIdentity(
      { role, type, credentialsFile, serviceAccount },
      { nowMs: Date.now(), environment: process.env },
    ),
  });
  return cloudLogin({ type: 'gcp', mount, role, identity });
}

function azureOf(mount: string, config: ConfigBlock): LoginMethod {
  const role = config.required('role', 'the role to log in with');
  const resource = config.required('resource', "the resource in the method's configuration");
  const [clientId, objectId] = [config.text('client_id'), config.text('object_id')];
  if (clientId !== undefined && objectId !== undefined)
    config.fault('object_id and client_id name the same thing: keep one of them');
  const isOfEnvironment = config.flag('authenticate_from_environment') ?? false;
  const scope = config.text('scope');
  const identity = async () => ({
    jwt: await azureLoginIdentity(
      {
        resource: scope ?? resource,
        clientId,
        objectId,
        source: isOfEnvironment ? undefined : 'ManagedIdentity',
        isManagedOtherwise: true,
      },
      { nowMs: Date.now(), environment: process.env },
    ),
  });
  return cloudLogin({ type: 'azure', mount, role, identity });
}

/**
 * A file with a credential. Vault's agent removes it after reading by default, and then can't log in after a restart.
 * Here it stays unless its removal is configured.
 */
function credentialIn(
  config: ConfigBlock,
  setting: string,
  what: string,
  names: { readonly removal: string; readonly followsLink?: string },
): CredentialFile | undefined {
  const path = config.text(setting);
  const isRemoved = config.flag(names.removal);
  const followsLink = names.followsLink === undefined ? false : config.flag(names.followsLink);
  if (path === undefined) return undefined;
  return new CredentialFile({ path, what, isRemoved: isRemoved ?? false, followsLink });
}

function sinksOf(block: ConfigBlock): readonly SinkConfig[] {
  // In JSON, sinks can be in a separate list.
  const lists = [block, ...block.blocks('sinks')];
  const found = lists.flatMap((list) => list.typed('sink', ['config']));
  return found.map(({ type, block: sink }) => {
    if (type !== 'file') sink.fault(`the sink type "${type}" is not supported: use "file"`);
    for (const name of ['dh_type', 'dh_path', 'derive_key', 'aad', 'aad_env_var'])
      if (sink.has(name))
        sink.fault(
          `${sink.nameOf(name)} is not supported: protect the token with wrap_ttl, or with the file's permissions`,
          name,
        );
    const config = sink.block('config') ?? sink;
    const wrapTtlMs = sink.durationMs('wrap_ttl') || undefined;
    const read: SinkConfig = {
      path: config.required('path', 'the file for the token'),
      mode: config.mode('mode'),
      uid: ownerIn(config, 'user', 'uid'),
      gid: ownerIn(config, 'group', 'gid'),
      wrapTtlMs,
    };
    config.finish(true);
    sink.finish(true);
    return read;
  });
}

/** Reads a file's owner: by name, or by number under either setting. */
export function ownerIn(
  block: ConfigBlock,
  named: 'user' | 'group' | 'socket_user' | 'socket_group',
  numbered: 'uid' | 'gid',
): number | undefined {
  const kind = numbered === 'uid' ? 'user' : 'group';
  const number = block.text(numbered);
  const name = block.text(named) ?? number;
  // -1 means no particular owner.
  if (name === undefined || name === '-1') return undefined;
  const id = ownerNumber(kind, name);
  if (id === undefined)
    block.fault(
      `this system has no ${kind} ${name}: use the numeric id if it comes from a directory service`,
      block.has(named) ? named : numbered,
    );
  return id;
}
