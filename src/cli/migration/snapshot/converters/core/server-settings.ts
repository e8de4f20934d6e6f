/** Settings of the whole server, and lockouts. Those that a new vault has anyway are skipped. */
import type { Payload } from '../../../../../lib/index.ts';
import { eachEntry, type Item, msOfNs } from '../../converter.ts';
import type { FoundNamespace } from '../../reader/old-vault.ts';
import { isZero } from '../stored-setting.ts';

const what = 'settings';
const LOCKED_MS = 15 * 60_000;
/** The paths that Vault exempts from quotas by default. */
const EXEMPT =
  /^\/?(?:v1\/)?sys\/(?:generate-(?:recovery-token|root)\/\w+|health|seal-status|unseal)$/;
const ALWAYS_AUDITED = ['correlation-id', 'x-correlation-id', 'user-agent'];

export function* serverItems({ storage }: FoundNamespace): Generator<Item> {
  const system = storage.within('sys/');
  yield* eachEntry(system, 'quotas/config', what, ({ json }) => {
    const body = json<Payload>();
    return isUntouched(body)
      ? undefined
      : { kind: 'write', what, path: 'quotas/config', body, stays: true, isUntouched };
  });
  yield* eachEntry(system, 'config/cors', what, ({ json }) => {
    const { enabled, ...body } = json<Payload>();
    return enabled ? { kind: 'write', what, path: 'config/cors', body } : undefined;
  });
  yield* eachEntry(system, 'audited-headers-config/', what, ({ json }) =>
    Object.entries(json<Record<string, { hmac: boolean }>>())
      .filter(([name, { hmac }]) => hmac || !ALWAYS_AUDITED.includes(name))
      .map(([name, body]) => ({
        kind: 'write',
        what,
        path: `config/auditing/request-headers/${name}`,
        body,
      })),
  );
}

function isUntouched({ rate_limit_exempt_paths: paths, ...switches }: Payload): boolean {
  return (
    isZero(switches) &&
    [paths ?? []].flat().every((path) => typeof path === 'string' && EXEMPT.test(path))
  );
}

/** The entry of a locked name has the time of its last failed login, in seconds. */
export function lockoutItems({ storage, mounts, arrived, id }: FoundNamespace): Iterable<Item> {
  return eachEntry(storage, 'core/login/lockedUsers/', 'lockouts', (entry) => {
    const [accessor, ...login] = entry.name.replace(new RegExp(`^${id}/`), '').split('/');
    const method = mounts.find((one) => one.accessor === accessor && arrived.has(one.at));
    if (method === undefined) return undefined;
    const lockedMs = msOfNs(method.entry.config.user_lockout_config?.lockout_duration) || LOCKED_MS;
    const untilMs = entry.json<number>() * 1000 + lockedMs;
    const name = `${method.at}/${encodeURIComponent(login.join('/'))}`;
    return {
      kind: 'record',
      what: 'lockouts',
      importer: 'import.lockout',
      name,
      value: { untilMs },
    };
  });
}
