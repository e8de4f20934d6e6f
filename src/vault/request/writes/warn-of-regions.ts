import { goDuration } from '../../../lib/index.ts';
import type { UnconfirmedRegion } from '../../contract/vault-backend.ts';
import type { Operation } from '../../plugin/operations/define-operation.ts';
import type { RequestDeps } from '../request-deps.ts';
import type { AllowedRequest } from '../resolved-request.ts';

/** Programs send these all the time, and they take nothing away from anybody else. */
const ROUTINE =
  /^(cubbyhole|wrapping)\.|^(token|lease)\.(create|renew|revokeSelf)|\.createSecretId$/;
const REMOVING = /\.(delete|destroy|revoke|withdraw|trim|softDelete|configureKey)/;
/** Proxies limit the size of headers. */
const NAMED_MAX = 5;

/**
 * After a write on the leader: warns about regions that may still serve the earlier state. Those that are known to be
 * cut off are always named. Only a write that may take access away waits for the others to confirm.
 */
export async function warnOfRegions(
  { backend }: RequestDeps,
  { operation, payload, request, caller }: AllowedRequest,
): Promise<void> {
  const { notes } = request;
  if (notes === undefined || caller === undefined || operation.effect !== 'write') return;
  const waits = mayRevoke(operation, operation.mountPath(payload));
  const regions = (await backend.regions?.unconfirmed({ waits })) ?? [];
  if (regions.length === 0) return;
  notes.unconfirmedRegions = regions.map(({ region }) => region);
  const more = regions.length > NAMED_MAX ? [`and ${regions.length - NAMED_MAX} more regions`] : [];
  notes.warning = [...regions.slice(0, NAMED_MAX).map(warningAbout), ...more].join('; ');
}

function mayRevoke({ name, engine, capability }: Operation, mount: string): boolean {
  if (ROUTINE.test(name)) return false;
  return (
    engine === undefined ||
    mount.startsWith('auth/') ||
    capability === 'delete' ||
    REMOVING.test(name)
  );
}

function warningAbout({ region, lastContactMs }: UnconfirmedRegion): string {
  const contact = Number.isFinite(lastContactMs)
    ? `last contact ${goDuration(Math.round(lastContactMs / 1000) * 1000)} ago`
    : 'no contact with this leader';
  return `Region "${region}" has not confirmed this change, and may serve older state until its limit passes (${contact})`;
}
