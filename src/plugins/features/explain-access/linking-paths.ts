import { mountAt, type Plugin, type ReadContext } from '../../../vault/index.ts';

/** The paths whose readers can get values of the secret at `policyPath` through links. All are as in policies. */
export function linkingPaths(
  engines: readonly Plugin[],
  { storage, namespace }: Pick<ReadContext, 'storage' | 'namespace'>,
  policyPath: string,
): readonly string[] {
  const found = mountAt(storage, namespace.uuid, policyPath);
  if (found === undefined) return [];
  const { mount, path } = found;
  const engine = engines.find(({ type }) => type === mount.type);
  return engine?.alsoReadAt?.({ storage, mount }, path).map((one) => `${mount.path}/${one}`) ?? [];
}
