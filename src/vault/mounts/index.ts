export { requireFreePath } from './add-mount.ts';
export { mountResponse, placeRequest } from './mount-messages.ts';
export { describedMounts, describedOwnMounts, mountPath, namedMount } from './mount-path.ts';
export { refuseNameOfNamespace } from './name-of-namespace.ts';
export { OperationPaths } from './operation-paths.ts';
export { systemMount } from './record-kinds.ts';
