import { carryKek, createPinGuard } from '../../../hsm/index.ts';
import { hex, StrongroomError } from '../../../lib/index.ts';
import { quietLogger, quietMetrics } from '../../../lib/telemetry/index.ts';
import type { Pkcs11SlotConfig, SealFacts } from '../../index.ts';
import { fingerprintAtApproval } from '../seal-state.ts';
import { serialsNow, tokenSlots, withToken } from '../tokens.ts';
import { grouped } from '../transcript/index.ts';
import type { Action, Work } from '../work.ts';
import { slotIn } from './inspect-key.ts';

/**
 * Creates a new key for a slot in two tokens, for nodes with separate HSMs. This needs the security officer together
 * with the person who has the user PIN. The cluster then switches to that key.
 */
export const exportKek: Action<'export-kek'> = async (work) => {
  const { environment, step, table } = work;
  const [from] = tokenSlots(work);
  const [to] = tokenSlots({ environment, step: { ...step, slot: step.to } });
  const facts = await environment.sealFacts();
  if (from === undefined || to === undefined || facts === undefined) {
    throw new StrongroomError('ceremony.stopped', 'The cluster has no keys yet');
  }
  const { kek, kekFingerprint } = slotIn(facts, from.name);
  const before = fingerprintAtApproval(work) ?? kekFingerprint;
  // The ceremony was interrupted after the change if the slot has a new key, which both tokens must then hold.
  const isExported = before !== kekFingerprint && kek !== undefined;
  if (isExported) await withToken(work, to, (token) => token.proveKek(kek));
  const fingerprint = isExported ? kekFingerprint : await exportNewKey(work, facts, from, to);
  const serialOf = (slot: Pkcs11SlotConfig) =>
    withToken(work, slot, async (token) => token.info.serial);
  const evidence = { serial: await serialOf(from), toSerial: await serialOf(to) };
  table.report([
    ['The new key', `is in the tokens of slots ${from.name} and ${to.name}, and leaves neither`],
    ['Fingerprint in both', grouped(fingerprint)],
  ]);
  return { slot: from.name, to: to.name, ...evidence, before, after: fingerprint };
};

/** Returns the new key's fingerprint. An unused key from before a pause is not reused, because nobody watched it. */
async function exportNewKey(
  work: Work,
  facts: SealFacts,
  from: Pkcs11SlotConfig,
  to: Pkcs11SlotConfig,
): Promise<string> {
  const { environment, table } = work;
  const { kekGeneration } = slotIn(facts, from.name);
  const { [from.name]: tokenSerial = '' } = await serialsNow(work, [from.name, to.name]);
  const own = `strongroom/${facts.clusterId}/${from.name}/g`;
  const taken = [...(await labelsIn(work, from)), ...(await labelsIn(work, to))];
  const generations = taken
    .filter((label) => label.startsWith(own))
    .map((label) => Number(label.slice(own.length)));
  const label = `${own}${Math.max(kekGeneration, ...generations) + 1}`;
  using officerPin =
    (await environment.officerPin(from.name)) ??
    (await table.secret('officer', `the security officer's PIN of token "${from.token.label}"`));
  const kek = await carryKek(
    label,
    { address: from.token, pin: from.pin, officerPin },
    { address: to.token, pin: to.pin },
    {
      clock: work.clock,
      random: work.random,
      log: quietLogger,
      metrics: quietMetrics,
      guard: createPinGuard(work.random),
    },
  );
  const fingerprint = hex(kek.fingerprint);
  await environment.call('seal.rotateKek', {
    slot: from.name,
    kekFingerprint: fingerprint,
    ...(kek.canary === undefined ? {} : { kekCanary: hex(kek.canary) }),
    tokenSerial,
  });
  return fingerprint;
}

function labelsIn(work: Work, slot: Pkcs11SlotConfig): Promise<readonly string[]> {
  return withToken(work, slot, async (token) => {
    const { objects } = await token.inventory();
    return objects.map(({ label }) => label);
  });
}
