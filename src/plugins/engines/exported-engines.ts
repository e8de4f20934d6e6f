import { otpKeyText } from '../../formats/base32/index.ts';
import { toPem } from '../../formats/x509/index.ts';
import { type Payload } from '../../lib/index.ts';
import {
  decodeRecord,
  type Exported,
  MountRecords,
  type ReadProtected,
} from '../../vault/index.ts';
import { rootKeys as awsKeys } from './aws/accounts.ts';
import { type Connection, connections } from './database/connections.ts';
import { kinds as databaseKinds, roots as databaseRoots } from './database/records.ts';
import { CONFIG_KEY, readRoot } from './directory/config/config.ts';
import { kinds as directoryKinds } from './directory/records.ts';
import { exportedKmip } from './kmip/exported-kmip.ts';
import { kinds as kvKinds } from './kv/secret.ts';
import { SECRET } from './kv1/plain-secret.ts';
import { readRecord } from './pki/mount-records.ts';
import { type KeyRecord as PkiKey, kinds as pkiKinds } from './pki/records.ts';
import { otherNamesOf } from './pki/references.ts';
import { brokers, CURRENT, roots as rabbitmqRoots } from './rabbitmq/records.ts';
import { kinds as kubernetesKinds } from './service-accounts/records.ts';
import { issuers, otherNamesOfIssuer, requireIssuer } from './ssh/issuers.ts';
import { privateKeyText } from './ssh/openssh/private-key.ts';
import { kinds as sshKinds } from './ssh/records.ts';
import { KEY as TOTP_KEY, type StoredKey as TotpKey } from './totp/records.ts';
import { backupText, omissionOf } from './transit/keys/backup.ts';
import {
  KEY,
  type KeyRecord,
  readVersion,
  VERSION,
  type VersionRecord,
} from './transit/keys/key-record.ts';

const IN_HSM = 'its private key is in an HSM, and never leaves it';

/** How each secrets engine is exported, by its type. */
export const exportedEngines: Readonly<Record<string, Exported>> = {
  kv: {
    isCopyable: true,
    uncopiedKinds: [kvKinds.rotation, kvKinds.rotationState, kvKinds.rotationFollowers],
    secretOf(kind, path) {
      const own: readonly number[] = [kvKinds.metadata, kvKinds.linkPermissions];
      if (kind === kvKinds.data) return secretAt('', path.slice(0, -1));
      return own.includes(kind) ? secretAt('', path) : undefined;
    },
  },
  kv1: {
    isCopyable: true,
    secretOf: (kind, path) => (kind === SECRET ? secretAt('', path) : undefined),
  },
  transit: {
    isCopyable: true,
    protectedItems: { 'keys/{name}': transitKey },
    managedKeyOf: (kind, value) =>
      kind === VERSION ? decodeRecord<VersionRecord>(value).managedKey : undefined,
    secretOf: (kind, path) => (kind === KEY ? secretAt('keys/', path) : undefined),
  },
  totp: {
    isCopyable: true,
    protectedItems: {
      'keys/{name}'(c, name) {
        const found = new MountRecords<TotpKey>(TOTP_KEY).read(c, name);
        return found && { key: otpKeyText(Buffer.from(found.key, 'base64')), skew: found.skew };
      },
    },
    secretOf: (_, path) => secretAt('keys/', path),
  },
  pki: {
    isCopyable: true,
    otherNames: otherNamesOf('key'),
    managedKeyOf: (kind, value) =>
      kind === pkiKinds.key ? decodeRecord<PkiKey>(value).managed?.id : undefined,
    protectedItems: {
      'key/{name}'(c, id) {
        const found = readRecord(c, 'key', [id]);
        if (found?.secret === undefined) return found && IN_HSM;
        return { pem_bundle: toPem(Buffer.from(found.secret, 'base64'), 'PRIVATE KEY') };
      },
    },
  },
  ssh: {
    isCopyable: true,
    otherNames: otherNamesOfIssuer,
    managedKeyOf: (kind, value) =>
      kind === sshKinds.issuer ? issuers.decode(value).managedKey : undefined,
    protectedItems: {
      'issuer/{name}'(c, id) {
        const { privateKey } = requireIssuer(c, id);
        if (privateKey === undefined) return IN_HSM;
        return { private_key: privateKeyText(Buffer.from(privateKey, 'base64')) };
      },
    },
  },
  kmip: exportedKmip,
  acme: { actsOutside: 'this engine orders certificates and changes DNS records' },
  database: {
    pluginOf(kind, value) {
      if (kind !== databaseKinds.connection && kind !== databaseKinds.retired) return undefined;
      const { plugin: name, details } = decodeRecord<Connection>(value);
      return details.external && { kind: 'database', name, version: details.external.version };
    },
    protectedItems: {
      'config/{name}'(c, name) {
        const connection = connections.read(c, name);
        if (connection === undefined) return undefined;
        return present({
          // Only an external plug-in knows which of its settings are secret, so no read returns them.
          ...connection.details.external?.settings,
          password: databaseRoots.read(c, connection.id)?.login.password,
          ...present({
            private_key: connection.details.privateKey,
            tls_certificate_key: connection.details.tlsCertificateKey,
          }),
        });
      },
    },
  },
  rabbitmq: {
    protectedItems: {
      'config/connection'(c) {
        const broker = brokers.read(c, CURRENT);
        return (
          broker &&
          present({
            ...rabbitmqRoots.read(c, broker.id)?.login,
            connection_uri: broker.uri,
            username_template: broker.usernameTemplate,
            password_policy: broker.passwordPolicy,
          })
        );
      },
    },
  },
  directory: {
    protectedItems: {
      config: (c) =>
        present({
          bindpass: readRoot(c)?.login.password,
          client_tls_key: setting(c, directoryKinds.config, CONFIG_KEY)?.['clientTlsKey'],
        }),
    },
  },
  awscredentials: {
    protectedItems: {
      'config/root'(c) {
        const key = awsKeys.read(c, 'config')?.key;
        return key && { access_key: key.id, secret_key: key.secret };
      },
    },
  },
  serviceaccount: {
    protectedItems: {
      config: (c) =>
        present({ service_account_jwt: setting(c, kubernetesKinds.config)?.['serviceAccountJwt'] }),
    },
  },
};

function secretAt(prefix: string, path: readonly string[]) {
  return { path, readAt: prefix + path.join('/') };
}

function setting(c: Parameters<ReadProtected>[0], kind: number, name = 'config') {
  return new MountRecords<Payload>(kind).read(c, name);
}

/** The fields that are set; undefined if none is. */
function present(fields: Payload): Payload | undefined {
  const set = Object.entries(fields).filter(([, value]) => value !== undefined && value !== '');
  return set.length === 0 ? undefined : Object.fromEntries(set);
}

/** A transit key as a backup. Its settings stay, so a key that isn't exportable here isn't in the next vault either. */
function transitKey(...[c, name]: Parameters<ReadProtected>): ReturnType<ReadProtected> {
  const key = c.storage.read(c.mount.area(KEY), [name], decodeRecord<KeyRecord>);
  if (key === undefined) return undefined;
  if (key.isManaged === true) return IN_HSM;
  if (key.isDeleted === true) return 'it is soft-deleted, and a backup would make it usable again';
  const versions = [];
  for (let at = Math.max(1, key.minAvailable ?? 1); at <= key.latest; at++) {
    const version = readVersion(c, name, at);
    if (version === undefined) return `its version ${at} is missing`;
    versions.push(version);
  }
  return omissionOf({ key, versions }) ?? { backup: backupText(name, { key, versions }) };
}
