/**
 * Whether a backup of `cluster.backups` began after a call of `cluster.makeBackup`. The numbers decide, because the node
 * that takes it has another clock than the leader. Earlier releases only have times.
 */
export function isRequestedBackup(
  backup: { readonly attempt: number; readonly takenAtMs: number; readonly endedAtMs: number },
  request: { readonly attempt: number; readonly askedAtMs: number },
): boolean {
  if (backup.attempt > 0 && request.attempt > 0) return backup.attempt >= request.attempt;
  // A backup that failed early has only an end time.
  return (backup.takenAtMs || backup.endedAtMs) >= request.askedAtMs;
}
