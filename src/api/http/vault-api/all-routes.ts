import type { OperationFace } from '../../../vault/index.ts';
import { declaredRoutes } from '../declared-routes.ts';
import { readerOfRequests } from '../fields/declared-request.ts';
import { responseFormatters } from '../fields/declared-response.ts';
import type { Route } from '../route.ts';
import { activityRoutes } from './activity.ts';
import { agentDefinitionRoutes } from './agent-definitions.ts';
import { brokerServiceRoutes } from './broker-services.ts';
import { haRoutes } from './cluster.ts';
import { controlGroupRoutes } from './control-groups.ts';
import { externalMountRoutes } from './external-mounts.ts';
import { identityRoutes } from './identity.ts';
import { kvRoutes } from './kv.ts';
import { kvPathHints } from './kv-path-hints.ts';
import { leaseRoutes } from './leases.ts';
import { withoutUnsetKeyFields } from './managed-keys.ts';
import { mfaRoutes } from './mfa.ts';
import { mountRoutes } from './mounts.ts';
import { plainSecretRoutes } from './plain-secrets.ts';
import { providerRoutes } from './provider.ts';
import { type NodeFacts, sealRoutes } from './seal.ts';
import { syncRoutes } from './secret-sync.ts';
import { sysRoutes } from './sys.ts';
import { tokenRoutes } from './tokens.ts';
import { toolsRoutes } from './tools.ts';
import { wrappingRoutes } from './wrapping.ts';

/**
 * Every route. If two match a request, the first one counts. Routes whose templates have more text come
 * first, because the last part of a template matches anything. Next come routes with a form of their own.
 */
export function allRoutes(
  operations: ReadonlyMap<string, OperationFace>,
  facts: () => NodeFacts,
  wallMs: () => number,
): readonly Route[] {
  const format = responseFormatters(operations);
  const routes = [
    ...plainSecretRoutes,
    ...tokenRoutes(readerOfRequests(operations)),
    ...leaseRoutes,
    ...toolsRoutes,
    ...sealRoutes(facts, wallMs),
    ...haRoutes(facts),
    ...mountRoutes,
    ...sysRoutes(wallMs, format),
    ...wrappingRoutes,
    ...controlGroupRoutes,
    ...syncRoutes,
    ...brokerServiceRoutes(operations),
    ...agentDefinitionRoutes(operations),
    ...identityRoutes,
    ...providerRoutes(format),
    ...activityRoutes,
    ...mfaRoutes,
    ...declaredRoutes(operations.values()).map(withoutUnsetKeyFields),
    ...kvPathHints,
    ...externalMountRoutes,
  ];
  const weighted = routes.map((route) => ({ route, weight: weightOf(route) }));
  weighted.sort((a, b) => b.weight - a.weight);
  return [...kvRoutes, ...weighted.map(({ route }) => route)];
}

/**
 * Ranks a route by the length of its template's fixed text. Engines and logins come first, because they get most
 * requests. They can't match paths of the vault itself.
 */
function weightOf({ template }: Route): number {
  const words = template.replace(/\{\w+\}/g, '').length;
  if (template.startsWith('{mount}')) return 2000 + words;
  return template.startsWith('auth/') ? 1000 + words : words;
}
