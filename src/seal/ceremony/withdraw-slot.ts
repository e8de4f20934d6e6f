import { errorMessage, hasCode, StrongroomError } from '../../lib/index.ts';
import { withConsents } from './dual-control.ts';
import { actions, evidenceFrom, isAbandoned, recordsOf, type Script } from './transcript/index.ts';
import type { TranscriptWriter } from './transcript-writer.ts';
import type { CeremonyDeps, CeremonyEnvironment, Work } from './work.ts';

/** The exception in the transcript if a ceremony ended because an HSM was exchanged. */
const WITHDRAWN = 'slot withdrawn';

/**
 * Removes the slot of an exchanged HSM. The root key was sealed for another HSM than the one that answers now, so one
 * of the two is in unknown hands, and both accept the same PIN. The slot is removed at once, before anybody has read
 * the message. Under dual control, the custodians are warned and have to consent.
 *
 * @returns the message for the participants.
 */
export async function withdrawExchanged(
  deps: CeremonyDeps & Pick<Work, 'firstToken'>,
  writer: TranscriptWriter,
  script: Script,
  step: string,
  error: unknown,
): Promise<unknown> {
  const { environment, firstToken, table } = deps;
  const isExchanged = hasCode(error, 'hsm.token-exchanged', 'hsm.key-missing', 'hsm.key-mismatch');
  const slot = isExchanged ? String(error.details['slot'] ?? '') : '';
  if (!isExchanged || slot === '' || !(await hasKeyFromHere(environment, writer, script, slot))) {
    return error;
  }
  const advice =
    script.kind === 'found-cluster'
      ? 'The vault is empty: initialise it again, with empty data folders'
      : 'Anyone with that HSM may know the root key, so rotate it now: strongroom operator rotate root --compromise';
  const failure = (outcome: string) =>
    new StrongroomError(
      'hsm.token-exchanged',
      `${error.message}. This ceremony had sealed the root key for it. ${outcome} ${advice}`,
      { details: error.details, cause: error },
    );
  table.report([
    ['Warning', `The HSM of slot "${slot}" was exchanged, so the slot has to be removed now`],
  ]);
  try {
    const token = await firstToken();
    await withConsents(deps, ({ call }) => call('seal.removeSlot', { name: slot }, token));
  } catch (cause) {
    return failure(`Slot "${slot}" still unseals the vault (${errorMessage(cause)}): remove it.`);
  }
  const reason = `slot "${slot}" was taken out, because its HSM was exchanged`;
  writer.write({ kind: 'exception', step, what: WITHDRAWN, reason });
  return failure(`Slot "${slot}" was removed and no longer unseals the vault.`);
}

/** Returns why this ceremony cannot continue. Undefined if it can. */
export function endOf(records: TranscriptWriter['records']): string | undefined {
  if (isAbandoned(records)) return 'it was abandoned';
  return recordsOf(records, 'exception').find(({ what }) => what === WITHDRAWN)?.reason;
}

/** Whether this ceremony created the slot's current key. */
async function hasKeyFromHere(
  environment: CeremonyEnvironment,
  { records }: TranscriptWriter,
  script: Script,
  name: string,
): Promise<boolean> {
  const begun = recordsOf(records, 'begun').find(({ step: id }) => {
    const step = script.steps.find((candidate) => candidate.id === id);
    const isMaking = step !== undefined && 'makesKey' in actions[step.action];
    return isMaking && (step.slot === '' || step.slot === name);
  });
  const now = (await environment.sealFacts())?.slots.find((slot) => slot.name === name);
  if (begun === undefined || now === undefined) return false;
  const earlier = records.filter(({ seq }) => seq <= begun.seq);
  const wasThere = evidenceFrom(earlier, 'inspect-key').some(({ keys }) =>
    keys.some((key) => key.slot === name && key.fingerprint === now.kekFingerprint),
  );
  return !wasThere;
}
