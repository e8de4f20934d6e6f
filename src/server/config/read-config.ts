import { hostname } from 'node:os';
import { dirname, resolve } from 'node:path';
import { parseDocument } from 'yaml';
import * as z from 'zod';
import { homePath, isStoreAddress, StrongroomError } from '../../lib/index.ts';
import { type ClusterMember, describesCluster, parseMembers } from './cluster-file.ts';
import { parseWith, readText } from './config-text.ts';
import { type NodeConfig, nodeConfigSchema } from './schema.ts';

/**
 * Reads one node's configuration from a YAML or JSON file. Relative paths in it start at the file's own folder, and
 * "~/" is the home folder. From a cluster file, it reads that of this machine's member.
 *
 * @throws StrongroomError `config.unreadable`, `config.invalid`
 */
export function readNodeConfig(file: string): NodeConfig {
  const text = readText(file);
  const config = describesCluster(text)
    ? ownMember(parseMembers(text, file), file).config
    : parseNodeConfig(text, file);
  return withAbsolutePaths(config, dirname(resolve(file)));
}

/**
 * Finds the member that this machine is, by its name or host.
 *
 * @throws StrongroomError `config.invalid`
 */
export function ownMember(
  members: readonly ClusterMember[],
  file: string,
  wanted = process.env['STRONGROOM_MEMBER'] || hostname(),
): ClusterMember {
  const isWanted = (text: string) => text.toLowerCase() === wanted.toLowerCase();
  const own = members.find(({ config, host }) => isWanted(config.name) || isWanted(host));
  if (own !== undefined) return own;
  const names = members.map(({ config }) => config.name).join(', ');
  throw new StrongroomError(
    'config.invalid',
    `Cannot use configuration ${file}: it has no member "${wanted}"; set STRONGROOM_MEMBER to one of ${names}`,
  );
}

export function withAbsolutePaths(config: NodeConfig, folder: string): NodeConfig {
  const absolute = (path: string) => resolve(folder, homePath(path, folder));
  return {
    ...config,
    dataDir: absolute(config.dataDir),
    ...(config.sidecarDir === undefined ? {} : { sidecarDir: absolute(config.sidecarDir) }),
    api: apiWith(config.api, absolute),
    ...(config.join === undefined
      ? {}
      : {
          join: {
            ...config.join,
            tokenFile: absolute(config.join.tokenFile),
            ...(config.join.keyFile === undefined
              ? {}
              : { keyFile: absolute(config.join.keyFile) }),
            ...(config.join.caFile === undefined ? {} : { caFile: absolute(config.join.caFile) }),
          },
        }),
    ...(config.profile === undefined
      ? {}
      : {
          profile: { ...config.profile, auditFolders: config.profile.auditFolders.map(absolute) },
        }),
    seal: {
      slots: config.seal.slots.map((slot) =>
        slot.kind === 'pkcs11' && slot.pinFile !== undefined
          ? { ...slot, pinFile: absolute(slot.pinFile) }
          : slot.kind === 'dev' && slot.path !== undefined
            ? { ...slot, path: absolute(slot.path) }
            : slot,
      ),
    },
    hsms: hsmsWith(config.hsms, absolute),
    ...(config.tracing === undefined ? {} : { tracing: receiverWith(config.tracing, absolute) }),
    emergency: {
      webhooks: config.emergency.webhooks.map((webhook) => receiverWith(webhook, absolute)),
    },
    changes: {
      webhooks: config.changes.webhooks.map((webhook) => receiverWith(webhook, absolute)),
    },
    inventory: {
      webhooks: config.inventory.webhooks.map((webhook) => receiverWith(webhook, absolute)),
    },
    audit: {
      ...(config.audit.devices && {
        devices: { folders: config.audit.devices.folders.map(absolute) },
      }),
      files: config.audit.files.map((one) => ({ ...one, path: absolute(one.path) })),
      targets: config.audit.targets.map((target) => ({
        ...receiverWith(target, absolute),
        ...bucketWith(target, absolute),
      })),
    },
    ...(config.backups === undefined ? {} : { backups: backupsWith(config.backups, absolute) }),
    rotation: {
      ...config.rotation,
      programs: config.rotation.programs.map((program) => ({
        ...program,
        path: absolute(program.path),
      })),
    },
    plugins: {
      ...config.plugins,
      ...(config.plugins.folder === undefined ? {} : { folder: absolute(config.plugins.folder) }),
      readable: config.plugins.readable.map(absolute),
    },
    log: {
      ...config.log,
      ...(config.log.file === undefined ? {} : { file: absolute(config.log.file) }),
    },
  };
}

/** Reads the HSMs of a machine without a node, from a file that needs only `hsms`. */
export function readHsmsConfig(file: string): NodeConfig['hsms'] {
  const { hsms } = parseWith(
    z.object({ hsms: nodeConfigSchema.shape.hsms.unwrap() }),
    readText(file),
    file,
  );
  const folder = dirname(resolve(file));
  return hsmsWith(hsms, (path) => resolve(folder, homePath(path, folder)));
}

/** Whether a file has nothing but `hsms`, so that it is not meant for a node. */
export function hasOnlyHsms(file: string): boolean {
  const hsmsAlone = z.strictObject({ hsms: z.array(z.unknown()) });
  return hsmsAlone.safeParse(parseDocument(readText(file)).toJSON()).success;
}

function hsmsWith(
  hsms: NodeConfig['hsms'],
  absolute: (path: string) => string,
): NodeConfig['hsms'] {
  return hsms.map(({ pinFile, ...hsm }) =>
    pinFile === undefined ? hsm : { ...hsm, pinFile: absolute(pinFile) },
  );
}

function apiWith(api: NodeConfig['api'], absolute: (path: string) => string): NodeConfig['api'] {
  const { tls, clientCaFile } = api;
  return {
    ...api,
    ...(tls === undefined
      ? {}
      : {
          tls: {
            certificateFile: absolute(tls.certificateFile),
            keyFile: absolute(tls.keyFile),
          },
        }),
    ...(clientCaFile === undefined ? {} : { clientCaFile: absolute(clientCaFile) }),
  };
}

type Backups = NonNullable<NodeConfig['backups']>;

function backupsWith(backups: Backups, absolute: (path: string) => string): Backups {
  const { to, proofDir } = backups;
  return {
    ...backups,
    ...bucketWith(backups, absolute),
    // The address of a bucket is not a path.
    to: isStoreAddress(to) ? to : absolute(to),
    ...(proofDir === undefined ? {} : { proofDir: absolute(proofDir) }),
  };
}

type Bucket = Pick<Backups, 's3' | 'gcs' | 'azure'>;

function bucketWith({ s3, gcs, azure }: Bucket, absolute: (path: string) => string): Bucket {
  const filesOf = (store: {
    readonly credentialsFile?: string | undefined;
    readonly caFile?: string | undefined;
  }) => {
    const { credentialsFile, caFile } = store;
    return {
      ...(credentialsFile === undefined ? {} : { credentialsFile: absolute(credentialsFile) }),
      ...(caFile === undefined ? {} : { caFile: absolute(caFile) }),
    };
  };
  return {
    ...(s3 === undefined ? {} : { s3: { ...s3, ...filesOf(s3) } }),
    ...(gcs === undefined ? {} : { gcs: { ...gcs, ...filesOf(gcs) } }),
    ...(azure === undefined ? {} : { azure: { ...azure, ...filesOf(azure) } }),
  };
}

/**
 * Checks a configuration's text (JSON is YAML, too) without reading the disk.
 *
 * @param source its name in errors.
 * @throws StrongroomError `config.invalid`, which names every wrong field and the nearest valid name.
 */
export function parseNodeConfig(text: string, source: string): NodeConfig {
  if (/^\s*(?:listener|storage|backend)\s+"\w+"\s*\{/m.test(text)) {
    throw new StrongroomError(
      'config.invalid',
      `Cannot use configuration ${source}: it is written for Vault (HCL), and this one is YAML or JSON with other fields; "strongroom vault server -config=${source}" accepts it unchanged`,
    );
  }
  return parseWith(nodeConfigSchema, text, source);
}

interface ReceiverFiles {
  readonly caFile?: string | undefined;
  readonly tokenFile?: string | undefined;
  readonly signingKeyFile?: string;
}

/** Makes the paths of a webhook, an audit target or a collector of traces absolute. */
function receiverWith<Receiver extends ReceiverFiles>(
  receiver: Receiver,
  absolute: (path: string) => string,
): Receiver {
  const { caFile, tokenFile, signingKeyFile } = receiver;
  return {
    ...receiver,
    ...(signingKeyFile === undefined ? {} : { signingKeyFile: absolute(signingKeyFile) }),
    ...(caFile === undefined ? {} : { caFile: absolute(caFile) }),
    ...(tokenFile === undefined ? {} : { tokenFile: absolute(tokenFile) }),
  };
}
