import { withRequest } from '../../consents/facts.ts';
import type { VaultRequest } from '../../contract/vault.ts';
import type { GuardedAction, Permit } from '../../plugin/operations/guarded-action.ts';
import { HandlerContext } from '../handler-context.ts';
import type { RequestDeps } from '../request-deps.ts';
import type { AllowedRequest } from '../resolved-request.ts';

type StreamRequest = Omit<VaultRequest, 'operation' | 'payload'>;

const RESTORE = 'cluster.restoreSnapshot';

/** Whether the custodians may have to consent. They also do to turning dual control on, which proves their quorum. */
export function mayNeedConsent({ consents }: RequestDeps, { operation }: AllowedRequest): boolean {
  return (
    operation.consent !== undefined &&
    (consents.isDualControlOn || operation.name === 'seal.setDualControl')
  );
}

/** The permit for a request; undefined if it needs none. @throws StrongroomError `seal.consent-needed` */
export async function permitFor(
  deps: RequestDeps,
  allowed: AllowedRequest,
): Promise<Permit | undefined> {
  const { operation, payload, request } = allowed;
  using storage = deps.storage.view();
  const context = new HandlerContext(deps, allowed, storage);
  const action = await operation.consent?.(context, payload);
  if (action === undefined) return undefined;
  const whole = withRequest(action, operation.request, payload);
  return await deps.consents.require(operation.name, whole, context, request.signal);
}

/** The permit for an authorised restore, whose facts are only known once its file has arrived. */
export function permitForRestore(
  { namespaces, authenticator, consents, clock }: RequestDeps,
  { token, signal }: StreamRequest,
  action: GuardedAction,
): Promise<Permit> {
  const namespace = namespaces.resolve('');
  const caller = authenticator.authenticate(token, namespace, clock.wallMs());
  return consents.require(RESTORE, action, { caller, namespace }, signal);
}
