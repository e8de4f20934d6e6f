import { annotationInvalid, type PodSettings } from './annotations.ts';

/** The settings of a pod that decide who may read a file. */
export interface PodSecurity {
  readonly runAsUser?: number;
  readonly runAsGroup?: number;
  readonly fsGroup?: number;
}

const GROUP_READS = 0o040;
const OTHERS_READ = 0o004;

/**
 * Rejects permissions that would keep a file from all containers. The files belong to the agent's user, and the
 * injector can't see which user an image names.
 *
 * @param users `runAsUser` of each container that gets the files.
 * @throws StrongroomError `config.invalid`
 */
export function refuseUnreadable(
  { files, runAs }: PodSettings,
  users: readonly (number | undefined)[],
  pod: PodSecurity = {},
): void {
  // If a container sets no user, `agent-run-as-user` is taken as the user of its image.
  const hasOwner = users.some(
    (user = runAs.user) => user === 0 || (user !== undefined && user === runAs.user),
  );
  const hasGroup = (pod.fsGroup ?? pod.runAsGroup ?? runAs.group ?? runAs.user) !== undefined;
  for (const { name, permissions } of files) {
    if (permissions === undefined) continue;
    const annotation = `agent-inject-perms-${name}`;
    if (!/^0?o?[0-7]{3,4}$/.test(permissions))
      throw annotationInvalid(annotation, 'write a file mode such as "0400"');
    const mode = Number.parseInt(permissions.replace('o', ''), 8);
    if (hasOwner || mode & OTHERS_READ || (hasGroup && mode & GROUP_READS)) continue;
    throw annotationInvalid(
      annotation,
      runAs.user === undefined
        ? `the program could not read a file with the mode ${permissions}, because its user is unknown: set securityContext.runAsUser, or the annotation vault.hashicorp.com/agent-run-as-user, to the user of its image`
        : `the program could not read a file with the mode ${permissions}, because the agent runs as another user: remove the annotation vault.hashicorp.com/agent-run-as-user`,
    );
  }
}
