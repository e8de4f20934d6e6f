/**
 * The background jobs of certificates: one stored step of an order, and the removal of a TXT record.
 *
 * A new leader continues from the last stored step, because each step first reads the order from the CA. The key is
 * stored before the CA sees it, and a TXT record before DNS has it. The secret is written in the transaction that ends
 * the order, so it is written once. A wrong clock can start a renewal early, but never a series of them (`renewalTime`).
 */

import { asAbortSignal, backoffMs, invalidRequest, StrongroomError } from '../../../lib/index.ts';
import { type EndedContext, type StorageTransaction } from '../../../vault/index.ts';
import { publish } from '../kv/rotation/changing-secret.ts';
import { Authority } from './authority.ts';
import { MOUNT_GONE, secretOf } from './destination.ts';
import { dnsZone } from './dns/providers.ts';
import { type Issued, nextStep, OrderFailed, type Step } from './order-steps.ts';
import {
  type AcmeDeps,
  type Cert,
  certs,
  PROVING_MS_MAX,
  type Renewal,
  removeAt,
  renewals,
  requireAccount,
  requireZoneOf,
  txtRecords,
  writeRenewal,
  zones,
} from './records.ts';

const MINUTE_MS = 60_000;
/** A background job may take a minute, which must leave time to store why it failed. */
const STEP_MS_MAX = 45_000;
const AFTER_FAILED_STEP = { minMs: 15_000, maxMs: 60 * MINUTE_MS };
/** Let's Encrypt allows five failed validations of a name in an hour. */
const AFTER_FAILED_ORDER = { minMs: 5 * MINUTE_MS, maxMs: 360 * MINUTE_MS };
const CLEAN_UP_MS_MAX = 7 * 24 * 60 * MINUTE_MS;

type Due = readonly [c: EndedContext, path: readonly string[], value: Uint8Array];

const limited = ({ signal }: EndedContext) =>
  AbortSignal.any([asAbortSignal(signal), AbortSignal.timeout(STEP_MS_MAX)]);

/** Takes the next step towards a new certificate, and stores its result or why it failed. */
export async function advance(deps: AcmeDeps, ...[c, [name = ''], value]: Due): Promise<void> {
  const renewal = renewals.decode(value);
  const { mount, nowMs } = c;
  try {
    const step = await stepOf(deps, c, name, renewal);
    const result = await nextStep(step, renewal.order);
    await c.settle(async (storage) => {
      const at = { storage, mount };
      if ('issued' in result) return await finish(c, storage, name, renewal, result.issued);
      const { order, waitMs } = result;
      if (order.unread.length !== renewal.order?.unread.length)
        removeAt(at, order.proofs, order.beganAtMs + PROVING_MS_MAX + MINUTE_MS);
      writeRenewal(at, name, { ...renewal, order, nextStepAtMs: nowMs + waitMs });
    });
  } catch (error) {
    if (!(error instanceof StrongroomError) || c.signal.aborted) throw error;
    await c.settle((storage) => storeFailure(c, storage, name, renewal, error));
    c.log.warn(
      { error: error.message, mount: mount.path, name },
      'Could not renew a certificate yet',
    );
  }
}

async function stepOf(
  deps: AcmeDeps,
  c: EndedContext,
  name: string,
  { order }: Renewal,
): Promise<Step> {
  const { mount, nowMs } = c;
  const signal = limited(c);
  return await c.transact(async (storage) => {
    const at = { storage, mount };
    const cert = certs.require(at, name);
    // Nothing is ordered that could not be published.
    await requireSecret(c, storage, cert);
    const account = requireAccount(at);
    const names = cert.domains.map((domain) => domain.replace(/^\*\./, ''));
    const zoneNames = new Map(names.map((domain) => [domain, requireZoneOf(at, domain)]));
    const used = [...zoneNames.values(), ...(order?.proofs ?? []).map(({ zone }) => zone)];
    const found = new Map(used.map((zone) => [zone, zones.read(at, zone)]));
    return {
      cert,
      accountUrl: account.accountUrl,
      authority: new Authority({ ...deps, egress: c.mount.egress }, account, signal),
      zoneNames,
      zone(zone) {
        const settings = found.get(zone);
        if (settings === undefined) throw new OrderFailed(`The zone ${zone} was deleted`);
        return dnsZone({ ...deps, egress: c.mount.egress, name: zone, zone: settings, signal });
      },
      nowMs,
      signal,
    };
  });
}

async function requireSecret(c: EndedContext, storage: StorageTransaction, cert: Cert) {
  const secret = await secretOf(storage, c.namespace, cert.destination);
  if (secret === undefined) throw invalidRequest(MOUNT_GONE);
  return secret;
}

async function finish(
  c: EndedContext,
  storage: StorageTransaction,
  name: string,
  { edition, order }: Renewal,
  issued: Issued,
): Promise<void> {
  const at = { storage, mount: c.mount };
  const values = { certificate: issued.chain, private_key: issued.privateKey };
  publish(storage, await requireSecret(c, storage, certs.require(at, name)), { id: '', values }, c);
  removeAt(at, order?.proofs ?? [], c.nowMs);
  const renewsAtMs = renewalTime(issued, c.nowMs);
  writeRenewal(at, name, {
    edition,
    issued: { serialNumber: issued.serial, expiresAtMs: issued.notAfterMs },
    renewsAtMs,
    nextStepAtMs: renewsAtMs,
    failures: 0,
    problem: '',
  });
}

/** After two thirds of the lifetime. If this node's clock is far ahead, a third still passes first. */
function renewalTime({ notBeforeMs, notAfterMs }: Issued, nowMs: number): number {
  const thirdMs = Math.ceil((notAfterMs - notBeforeMs) / 3);
  return Math.max(notAfterMs - thirdMs, nowMs + thirdMs);
}

/** The order stays unless the CA has ended it, so that an outage costs none of the CA's limits. */
function storeFailure(
  { mount, nowMs }: EndedContext,
  storage: StorageTransaction,
  name: string,
  renewal: Renewal,
  error: StrongroomError,
): void {
  const at = { storage, mount };
  const isOver = error instanceof OrderFailed;
  if (isOver) removeAt(at, renewal.order?.proofs ?? [], nowMs);
  const failures = renewal.failures + 1;
  const pauseMs = backoffMs(isOver ? AFTER_FAILED_ORDER : AFTER_FAILED_STEP, failures);
  writeRenewal(at, name, {
    ...renewal,
    order: isOver ? undefined : renewal.order,
    nextStepAtMs: nowMs + Math.max(pauseMs, Number(error.details['waitMs'] ?? 0)),
    failures,
    problem: error.message,
  });
}

/** Removes a TXT record that is no longer needed. If that fails, it is retried for a week. */
export async function cleanUp(deps: AcmeDeps, ...[c, path, value]: Due): Promise<void> {
  const { mount } = c;
  const record = txtRecords.decode(value);
  const zone = await c.transact((storage) => zones.read({ storage, mount }, record.zone));
  if (zone === undefined || c.earliestMs > record.dueAtMs + CLEAN_UP_MS_MAX)
    c.log.warn({ name: record.name }, 'Could not remove a TXT record: remove it yourself');
  else
    await dnsZone({
      ...deps,
      egress: c.mount.egress,
      name: record.zone,
      zone,
      signal: limited(c),
    }).remove(record);
  await c.settle((storage) => txtRecords.delete({ storage, mount }, ...path));
}
