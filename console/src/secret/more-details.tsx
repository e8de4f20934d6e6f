/** The details of a secret that are loaded only when one of them is chosen. */
export { SyncsOf } from '../secret-sync/syncs-of.tsx';
export { LastRequests, Programs, Rotation } from './facts.tsx';
export { LinkPermissions } from './link-permissions.tsx';
