import { IDLE_METHODS } from '../../../vault/index.ts';

/** A warning for an auth method that is mounted but can't let anybody in; undefined for all others. */
export function idleWarning(type: unknown): string | undefined {
  const name = String(type);
  return Object.hasOwn(IDLE_METHODS, name)
    ? `The auth method "${name}" can be mounted, but accepts no logins, because this vault does not support logins with ${IDLE_METHODS[name]}`
    : undefined;
}
