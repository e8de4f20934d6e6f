export { namespaceInside } from './namespace-in-path.ts';
export {
  NamespaceRegistry,
  relativePath,
  requireUnlocked,
  rootNamespace,
} from './namespace-registry.ts';
export { namespaceIds, namespaceOfId, namespacesWithin } from './namespaces-within.ts';
export { listNamespaces } from './stored-namespaces.ts';
