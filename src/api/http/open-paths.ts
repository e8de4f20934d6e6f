/**
 * Paths that need no token. At all others, a client without a token only learns that access is denied,
 * whatever else is wrong with the request.
 */
const OPEN = [
  // Paths with a leading "/" are web pages, and not part of the API.
  /^\//,
  /^sys\/(?:init|seal-status|seal-backend-status|replication\/status|unseal|leader|health)$/,
  /^sys\/wrapping\/(?:lookup|unwrap|rewrap|pubkey)$/,
  /^sys\/internal\/(?:specs\/openapi|ui\/.+)$/,
  /^sys\/(?:generate-root|generate-root-token|rekey|rekey-recovery-key|rotate\/(?:root|recovery))\/[\w-]+$/,
  /^sys\/(?:batch-read|decode-token|mfa\/validate|storage\/raft\/(?:join|bootstrap(?:\/.+)?))$/,
  /^identity\/oidc\/\.well-known\/[\w-]+$/,
  /^identity\/oidc\/provider\/[^/]+\/(?:\.well-known\/[\w-]+|token|userinfo|login)$/,
  /^auth\/.+\/(?:login(?:\/.+)?|oidc\/.+)$/,
];
/** Paths for the whole cluster, which don't exist in a namespace. */
const OF_CLUSTER =
  /^sys\/(?:init|seal|unseal|health|step-down|rekey|rekey-recovery-key|generate-root|generate-root-token|rotate\/(?:root|recovery)|storage|raw|metrics|pprof|in-flight-req)(?:\/|$)/;
/** Paths that describe the node that answers, and not the cluster. */
const OF_NODE =
  /^sys\/(?:init|seal-status|seal-backend-status|unseal|seal|leader|health|host-info|metrics|monitor|config\/state\/sanitized|loggers(?:\/.+)?)$/;

export function isOpen(path: string): boolean {
  return OPEN.some((regExp) => regExp.test(path));
}

export function isOfCluster(path: string): boolean {
  return OF_CLUSTER.test(path);
}

export function isOfNode(path: string): boolean {
  return OF_NODE.test(path);
}
