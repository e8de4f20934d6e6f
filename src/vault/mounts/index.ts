export { requireFreePath } from './add-mount.ts';
export { mountResponse, placeRequest } from './mount-messages.ts';
export { describedMounts, describedOwnMounts, mountPath } from './mount-path.ts';
export { OperationPaths } from './operation-paths.ts';
