/**
 * Makes a caller of the client of an engine's port, so that policies, locks and the audit log apply as to a token. The
 * caller exists for one request of an operation with `portClient`, so it can't reach anything else.
 *
 * A request needs two things that no client of the API can name: a certificate from a TLS handshake, which only
 * trusted nodes can pass on, and the mark of the port.
 */
import { timingSafeEqual } from 'node:crypto';
import { hex, StrongroomError } from '../../../lib/index.ts';
import { PORT_MARK } from '../../plugin/operations/port-client.ts';
import { Acl } from '../../policy/acl.ts';
import type { Caller } from '../../records/caller.ts';
import { type TokenRecord, unstored } from '../../records/token-record.ts';
import type { RequestDeps } from '../request-deps.ts';
import type { ResolvedRequest } from '../resolved-request.ts';

/** The engine's grant, for paths without a rule. It isn't merged with the rules, because it would outrank "+/a/*". */
const GRANT = Acl.of([[{ path: '*', capabilities: ['create', 'read', 'update', 'delete'] }]]);

/** The record of each connection, whose client never changes. The audit log caches its text about a caller by it. */
const records = new WeakMap<Uint8Array, TokenRecord>();

/** @throws StrongroomError `auth.permission-denied`, `mount.not-found` */
export function portCaller(
  deps: RequestDeps,
  { request, operation, namespace, payload, policyPath, nowMs }: ResolvedRequest,
): { readonly caller: Caller; readonly refusal: StrongroomError | undefined } {
  const [certificate] = request.clientCertificates ?? [];
  const sent = Buffer.from(request.token ?? '');
  const mark = Buffer.from(deps.authenticator.markOf(PORT_MARK));
  if (certificate === undefined || sent.length !== mark.length || !timingSafeEqual(sent, mark))
    throw denied("only clients of the engine's own port can use this operation");
  if (namespace.isAbsent === true) throw denied('the namespace does not exist');
  const mount = deps.mounts.find(namespace, operation.mountPath(payload), operation.engine ?? '');
  using storage = deps.storage.authorising().view();
  const client = operation.portClient?.({ storage, mount, nowMs, certificate }, payload);
  if (client === undefined)
    throw denied('no trusted CA has issued the certificate directly, or it names no role');
  const { name, meta, policies, implied } = client;
  const rules = deps.acls.aclOf(namespace, policies);
  const acl = rules.decidingGrant(policyPath, 'read') === undefined ? GRANT : rules;
  const parameters = () => operation.parameters(payload);
  const forbidden = implied?.find(({ path: below, capability }) => {
    const path = `${operation.mountPath(payload)}/${below}`;
    return (
      rules.decidingGrant(path, capability) !== undefined &&
      !rules.allows({ path, capability, sudo: false, parameters })
    );
  });
  const refusal = client.refusal ?? (forbidden && `policies do not allow ${forbidden.path}`);
  const record = records.get(certificate) ?? {
    ...unstored,
    policies,
    meta,
    path: mount.path,
    displayName: `${mount.type}-${name}`,
    createdAtMs: nowMs,
    expiresAtMs: 0,
    creationTtlMs: 0,
  };
  records.set(certificate, record);
  return {
    caller: { record, hash: `${hex(mount.uuid)}/${name}`, namespace, acl },
    refusal: refusal === undefined ? undefined : denied(refusal),
  };
}

function denied(why: string): StrongroomError {
  return new StrongroomError('auth.permission-denied', `Permission denied: ${why}`);
}
