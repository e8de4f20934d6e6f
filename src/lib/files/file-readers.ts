/**
 * Whether anybody but the owner and this process's own groups may open a file that holds a secret. Group rights alone
 * say little: systemd grants its service access to a credential by an access list, whose mask shows as group rights of
 * root's group, and Kubernetes grants access to a secret to the `fsGroup` of its pod. `chmod` can change neither.
 */
export function isOpenToOthers(file: { readonly mode: number; readonly gid: number }): boolean {
  const rights = isOwnGroup(file.gid) ? 0o007 : 0o077;
  return (file.mode & rights) !== 0;
}

function isOwnGroup(gid: number): boolean {
  return gid === 0 || gid === process.getegid?.() || (process.getgroups?.() ?? []).includes(gid);
}
