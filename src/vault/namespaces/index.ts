export { forwardings, requireHere } from './moved-namespaces.ts';
export { scheduleErasure } from './namespace-deletion.ts';
export { namespaceInside } from './namespace-in-path.ts';
export { addNamespace, requireAddable, requireFreeName } from './namespace-operations.ts';
export {
  NamespaceRegistry,
  relativePath,
  requireUnlocked,
  rootNamespace,
} from './namespace-registry.ts';
export {
  deletedNamespacesIn,
  namespaceIds,
  namespaceOfId,
  namespacesWithin,
} from './namespaces-within.ts';
export {
  fullPath,
  listNamespaces,
  read as readNamespace,
  records as namespaceRecords,
} from './stored-namespaces.ts';
