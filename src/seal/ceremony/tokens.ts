import {
  createPinGuard,
  exchangedToken,
  type KekInfo,
  openToken,
  type PinGuard,
  type PinSource,
  type Token,
} from '../../hsm/index.ts';
import { errorMessage, hasCode, StrongroomError } from '../../lib/index.ts';
import { quietLogger, quietMetrics } from '../../lib/telemetry/index.ts';
import { healthOf, type Pkcs11SlotConfig } from '../index.ts';
import { type Gone, type KeyEvidence, retires, serialsSeen } from './transcript/index.ts';
import type { Work } from './work.ts';

/** The PIN guard of the whole process, so that a rejected PIN is never tried again. */
let guard: PinGuard | undefined;

/** Returns the HSM slots of a step: the one that it names, or all. */
export function tokenSlots({
  environment,
  step,
}: Pick<Work, 'environment' | 'step'>): readonly Pkcs11SlotConfig[] {
  const slots = slotsWithToken(environment);
  const named = () => [...slots, ...environment.hsms].filter((slot) => slot.name === step.slot);
  const wanted = step.slot === '' ? slots : named();
  if (wanted.length > 0) return wanted;
  const there = [...environment.slots, ...environment.hsms]
    .map(({ name, kind }) => `"${name}" (${kind})`)
    .join(', ');
  throw new StrongroomError(
    'ceremony.stopped',
    `Cannot continue with step "${step.id}": the node's configuration has no slot ${step.slot === '' ? '' : `"${step.slot}" `}of kind pkcs11; it has ${there}`,
  );
}

/**
 * Opens a token. Every access of a ceremony uses this function. A token that was inspected before is identified by its
 * serial number, and a different one with the same label does not get the PIN.
 * @throws StrongroomError `hsm.token-exchanged`, `hsm.*`
 */
export async function withToken<T>(
  { clock, random, script, records }: Pick<Work, 'clock' | 'random' | 'script' | 'records'>,
  slot: Pkcs11SlotConfig,
  task: (token: Token) => Promise<T>,
  pin: PinSource = slot.pin,
): Promise<T> {
  guard ??= createPinGuard(random);
  const pins = guard;
  const seen = serialsSeen(script, records).get(slot.name);
  const own: PinGuard = {
    async present(facts, secret, login) {
      if (seen !== undefined && facts.serial !== seen) throw exchangedToken(slot.name, facts, seen);
      return pins.present(facts, secret, login);
    },
  };
  const options = { clock, random, log: quietLogger, metrics: quietMetrics, guard: own };
  await using token = await openToken(slot.token, pin, options);
  return await task(token);
}

/**
 * Runs a task for each HSM of a step. If an HSM that is being retired is dead, erased or locked, the failure is
 * recorded as a deviation, which the participants must sign.
 */
export async function forEachToken(
  work: Work,
  task: (slot: Pkcs11SlotConfig) => Promise<void>,
): Promise<Gone> {
  const gone: string[] = [];
  for (const slot of tokenSlots(work)) {
    try {
      await task(slot);
    } catch (error) {
      const isGone =
        healthOf(error) === 'unreachable' || hasCode(error, 'hsm.key-missing', 'hsm.pin-locked');
      if (!isGone || !retires(work.script, slot.name)) throw error;
      work.table.report([[`HSM of slot ${slot.name}`, errorMessage(error)]]);
      gone.push(slot.name);
    }
  }
  return gone.length === 0 ? {} : { gone };
}

/** Records the results of a probe. An attempt that could not be made is not a refusal. */
export function probeEvidence(
  findings: Awaited<ReturnType<Token['probeKek']>>,
): KeyEvidence['probe'] {
  return findings.map(({ check, answer, passed, isUntried }) =>
    isUntried === true
      ? { check, answer, refused: false, untried: true }
      : { check, answer, refused: passed },
  );
}

/** Proves that the token has the slot's key. @throws StrongroomError `hsm.key-missing`, `hsm.key-mismatch` */
export async function proveKey(token: Token, slot: string, kek: KekInfo): Promise<void> {
  try {
    await token.proveKek(kek);
  } catch (error) {
    if (!hasCode(error, 'hsm.key-missing', 'hsm.key-mismatch')) throw error;
    const details = { ...error.details, slot };
    throw new StrongroomError(error.code, error.message, { details, cause: error });
  }
}

/**
 * Checks tokens again right before something is sealed for them. Each must be the inspected one, and hold the key that
 * the cluster uses.
 * @returns the serial numbers by slot, for the node that seals, because it may reach another HSM than this machine.
 */
export async function serialsNow(
  work: Work,
  slots: readonly string[],
): Promise<Readonly<Record<string, string>>> {
  const facts = await work.environment.sealFacts();
  const serials: Record<string, string> = {};
  for (const slot of slotsWithToken(work.environment).filter(({ name }) => slots.includes(name))) {
    const kek = facts?.slots.find(({ name }) => name === slot.name)?.kek;
    serials[slot.name] = await withToken(work, slot, async (token) => {
      if (kek !== undefined) await proveKey(token, slot.name, kek);
      return token.info.serial;
    });
  }
  return serials;
}

const slotsWithToken = ({
  slots,
}: Pick<Work['environment'], 'slots'>): readonly Pkcs11SlotConfig[] =>
  slots.filter((slot): slot is Pkcs11SlotConfig => slot.kind === 'pkcs11');
