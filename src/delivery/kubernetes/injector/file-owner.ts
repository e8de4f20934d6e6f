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
 * Rejects permissions that would keep a file from all containers. The files belong to the agent's user.
 *
 * @param users `runAsUser` of each container that gets the files.
 * @returns warnings about files that may be unreadable. The injector can't see the user of an image, which may be root.
 * @throws StrongroomError `config.invalid`
 */
export function checkFileModes(
  { files, runAs }: PodSettings,
  users: readonly (number | undefined)[],
  pod: PodSecurity = {},
): readonly string[] {
  // If a container sets no user, `agent-run-as-user` is taken as the user of its image.
  const hasOwner = users.some(
    (user = runAs.user) => user === 0 || (user !== undefined && user === runAs.user),
  );
  const hasGroup = (pod.fsGroup ?? pod.runAsGroup ?? runAs.group ?? runAs.user) !== undefined;
  const warnings: string[] = [];
  for (const { name, permissions } of files) {
    if (permissions === undefined) continue;
    const annotation = `agent-inject-perms-${name}`;
    if (!/^0?o?[0-7]{3,4}$/.test(permissions))
      throw annotationInvalid(annotation, 'write a file mode such as "0400"');
    const mode = Number.parseInt(permissions.replace('o', ''), 8);
    if (hasOwner || mode & OTHERS_READ || (hasGroup && mode & GROUP_READS)) continue;
    if (runAs.user !== undefined)
      throw annotationInvalid(
        annotation,
        `the program could not read a file with the mode ${permissions}, because the agent runs as another user: remove the annotation vault.hashicorp.com/agent-run-as-user`,
      );
    warnings.push(
      `vault.hashicorp.com/${annotation}: the program may be unable to read a file with the mode ${permissions}. Unless it runs as root, set securityContext.runAsUser to the user of its image`,
    );
  }
  return warnings;
}
