export { type ForeignSealConfig, parseForeignSeal } from './foreign-seal-schema.ts';
export type { HsmConfig } from './hsm-schema.ts';
export { LiveConfig } from './live-config.ts';
export { makeNamedFolder, readNamedCa, readNamedFile } from './named-files.ts';
export { hasOnlyHsms, parseNodeConfig, readHsmsConfig, readNodeConfig } from './read-config.ts';
export {
  address,
  type NodeConfig,
  type NodeConfigInput,
  type SealSlotConfig,
} from './schema.ts';
