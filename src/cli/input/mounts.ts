import type { Payload } from '../../lib/index.ts';

/** A request of any operation, with the fields that name a secret or a folder if it has them. */
export type SecretFields = Payload &
  Partial<Readonly<Record<'mount' | 'path' | 'from' | 'to' | 'below', string>>> & {
    readonly paths?: readonly string[];
  };

/**
 * Corrects the mount of a request like a node does. The command line splits a path at the first "/", but a mount may
 * have several parts. No mount is inside another, so at most one fits.
 *
 * @returns undefined if none of `mounts` contains the path.
 */
export function atItsMount(
  payload: SecretFields,
  mounts: readonly string[],
): SecretFields | undefined {
  const { mount, path } = payload;
  if (typeof mount !== 'string' || typeof path !== 'string') return payload;
  const whole = `${mount}/${path}`;
  const found = mounts.find((candidate) => whole.startsWith(`${candidate}/`));
  return found === undefined
    ? undefined
    : { ...payload, mount: found, path: whole.slice(found.length + 1) };
}
