import type { Route } from '../route.ts';

/**
 * Omits two unset fields when Vault's Go library reads a managed key. Terraform's provider fails on a boolean in
 * `force_rw_session`, and takes a `key_bits` of 0 for a change.
 */
export function withoutUnsetKeyFields(route: Route): Route {
  if (route.verb !== 'read' || route.template !== 'sys/managed-keys/pkcs11/{name}') return route;
  return {
    ...route,
    async handle(c) {
      const reply = await route.handle(c);
      if (c.isFromGoLibrary !== true) return reply;
      const fields = Object.entries(reply?.data ?? {}).filter(
        ([name, value]) => Boolean(value) || !['force_rw_session', 'key_bits'].includes(name),
      );
      return { ...reply, data: Object.fromEntries(fields) };
    },
  };
}
