/** The short name of an environment: "dev" for "secret/shop/dev/" in the folder "secret/shop/". */
export function environmentName(folder: string, path: string): string {
  return path.slice(folder.length).replace(/\/$/, '');
}
