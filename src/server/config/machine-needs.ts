import { dirname } from 'node:path';
import { isStoreAddress } from '../../lib/index.ts';
import type { NodeConfig } from './schema.ts';

/** The folders in which a node writes, each with the setting that names it. */
export function writtenFolders({
  dataDir,
  sidecarDir,
  backups,
  audit,
  profile,
  log,
}: NodeConfig): readonly { readonly setting: string; readonly path: string }[] {
  const bySetting = {
    dataDir: [dataDir],
    sidecarDir: [sidecarDir],
    'backups.to': backups && !isStoreAddress(backups.to) ? [backups.to] : [],
    'backups.proofDir': [backups?.proofDir],
    'audit.files': audit.files.map(({ path }) => dirname(path)),
    'audit.devices.folders': audit.devices?.folders ?? [],
    'profile.auditFolders': profile?.auditFolders ?? [],
    'log.file': [log.file && dirname(log.file)],
  };
  return Object.entries(bySetting).flatMap(([setting, paths]) =>
    [...new Set(paths)].flatMap((path) => (path && path !== '/dev' ? [{ setting, path }] : [])),
  );
}

/** All addresses at which a node listens. */
export function listenAddresses({ api, peer, metrics, kmip }: NodeConfig): readonly string[] {
  const listeners = [api, ...api.alsoListen, peer, metrics, kmip, ...(kmip?.alsoListen ?? [])];
  return listeners.flatMap((listener) => listener?.listen ?? []);
}
