import { call } from '../components/call.ts';
import type { ResponseFields } from '../components/messages.ts';

/** An engine that the reader may use. */
export type Mount = ResponseFields<'namespace.findMount'>;

/** The location of a secret or folder: "secret/team/db" is "team/db" in the engine "secret". */
export interface SecretLocation {
  readonly mount: Mount;
  /** The path inside the engine. "" is its top; a folder ends with "/". */
  readonly inside: string;
}

export async function reachableMounts(): Promise<readonly Mount[]> {
  return (await call('namespace.reachableMounts')).secrets;
}

/** @throws CallError if there is nothing that the user may use */
export async function locationOf(path: string): Promise<SecretLocation> {
  const mount = await call('namespace.findMount', { path: path.replace(/\/+$/, '') });
  return { mount, inside: path.slice(mount.path.length + 1) };
}

export function holdsSecrets({ type }: Pick<Mount, 'type'>): boolean {
  return type === 'kv' || type === 'kv1';
}

/** Splits a path into its folder and its last name. */
export function splitPath(path: string): readonly [within: string, name: string] {
  const at = path.replace(/\/$/, '').lastIndexOf('/') + 1;
  return [path.slice(0, at), path.slice(at)];
}
