import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { POD_ACCOUNT, podApiServer, savedText, withoutBrackets } from '../../lib/index.ts';

const SERVICE_NAME = /^kubernetes(?:\.default(?:\.svc(?:\.cluster\.local)?)?)?$/;

/**
 * Whether an address is the API server of this pod's own cluster. Only that server may get the pod's token.
 * @param isTrusted whether the mount is in the root namespace. For others, the host alone is not enough: another port may
 *   belong to another program, and a path or query would choose what is requested with the token.
 */
export function isOwnCluster(address: string, isTrusted: boolean): boolean {
  const { href, host, hostname, port } = new URL(address);
  if (isTrusted) {
    const name = withoutBrackets(hostname);
    return name === process.env['KUBERNETES_SERVICE_HOST'] || SERVICE_NAME.test(name);
  }
  if (href !== `https://${host}/`) return false;
  const server = podApiServer() ?? '';
  const own = URL.canParse(server) ? new URL(server) : undefined;
  return host === own?.host || (SERVICE_NAME.test(hostname) && (port === '' || port === own?.port));
}

/**
 * Reads a file with the pod's credentials for its API server. Undefined outside of a pod. The content changes while the
 * pod runs, so it is read each time.
 */
export async function ofPod(
  file: string,
  folder: string = POD_ACCOUNT,
): Promise<string | undefined> {
  try {
    return savedText(await readFile(join(folder, file)))?.trim();
  } catch {
    return undefined;
  }
}
