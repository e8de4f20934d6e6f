/** A new cluster makes fewer changes than this by itself, so more mean that users have stored something. */
const CHANGES_OF_START = 100;

/** Whether a backup lacks most of the cluster's changes, like the first one, which is made before anything is stored. */
export function lacksMostChanges(backupRevision: number, revision: number): boolean {
  return revision - backupRevision > Math.max(backupRevision, CHANGES_OF_START);
}
