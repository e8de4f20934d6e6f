export { type ClusterMember, parseMembers } from './cluster-file.ts';
export { type ForeignSealConfig, parseForeignSeal } from './foreign-seal-schema.ts';
export type { HsmConfig } from './hsm-schema.ts';
export { LiveConfig } from './live-config.ts';
export { listenAddresses, writtenFolders } from './machine-needs.ts';
export { makeNamedFolder, readNamedCa, readNamedFile } from './named-files.ts';
export {
  hasOnlyHsms,
  ownMember,
  parseNodeConfig,
  readHsmsConfig,
  readNodeConfig,
  withAbsolutePaths,
} from './read-config.ts';
export {
  address,
  type NodeConfig,
  type NodeConfigInput,
  type SealSlotConfig,
} from './schema.ts';
