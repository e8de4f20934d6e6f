export {
  ConsulTemplate,
  type ConsulTemplateOptions,
  type Known,
  type RenderedTemplate,
} from './consul-template.ts';
export { BARE_LINE_BREAK, hasBareLineBreak, isEnvFile } from './env-file.ts';
export type { WrittenFile } from './functions/written-file.ts';
export { keyOfNeed, type Need } from './need.ts';
export {
  type MountOfPath,
  mountIn,
  mountRequest,
  requestOf,
} from './request-of-need.ts';
export { certificatePartsOf } from './responses.ts';
