import { hasCode, StrongroomError } from '../../lib/index.ts';
import type { ConsentEvidence } from './transcript/index.ts';
import type { CeremonyDeps, CeremonyEnvironment } from './work.ts';

type Call = CeremonyEnvironment['call'];

/** A ceremony without people checks once a second, and so pauses after ten minutes. */
export const WAITS_MAX = 600;

export async function hasDualControl(call: Call): Promise<boolean> {
  return (await call('seal.getDualControl', {})).enabled;
}

/**
 * Runs a task whose requests wait for the custodians' consent if the cluster demands it. Custodians give it from their
 * own machines, so the ceremony never handles their shares.
 *
 * @returns also the consents that the task used.
 */
export async function withConsents<T>(
  deps: Pick<CeremonyDeps, 'environment' | 'folder' | 'table'>,
  task: (environment: CeremonyEnvironment) => Promise<T>,
): Promise<{ readonly result: T; readonly consents: readonly ConsentEvidence[] }> {
  const { environment, folder } = deps;
  // Custodians may have consented during a pause. The request then succeeds at once, and deletes the consent.
  const awaited = folder.awaitedConsent();
  const earlier = awaited && (await findConsent(environment.call, awaited.id));
  if (earlier?.isGranted === true)
    folder.saveAwaitedConsent({ id: earlier.id, given: earlier.given });
  const call: Call = async (operation, payload, token) => {
    try {
      return await environment.call(operation, payload, token);
    } catch (error) {
      if (!hasCode(error, 'seal.consent-needed')) throw error;
      await awaitConsent(deps, String(error.details['id']));
      return environment.call(operation, payload, token);
    }
  };
  const result = await task({ ...environment, call });
  const consent = folder.awaitedConsent();
  const isUsed =
    consent !== undefined &&
    consent.given.length > 0 &&
    (await findConsent(environment.call, consent.id)) === undefined;
  return { result, consents: isUsed ? [consent] : [] };
}

async function awaitConsent(
  { environment, folder, table }: Pick<CeremonyDeps, 'environment' | 'folder' | 'table'>,
  id: string,
): Promise<void> {
  folder.saveAwaitedConsent({ id, given: [] });
  askForConsent(table, [id]);
  for (let waits = 0; waits < WAITS_MAX; waits++) {
    const consent = await findConsent(environment.call, id);
    if (consent === undefined)
      throw new StrongroomError(
        'ceremony.stopped',
        `Consent ${id} has expired or was withdrawn; resume to request it again`,
      );
    if (consent.isGranted) {
      folder.saveAwaitedConsent({ id, given: consent.given });
      table.report([['Consent given by shares', consent.given.join(', ')]]);
      return;
    }
    await table.wait(`${consent.sharesGiven} of ${consent.sharesNeeded} custodians have consented`);
  }
  throw new StrongroomError(
    'ceremony.stopped',
    `Too few custodians have given consent ${id}; resume when they have`,
  );
}

export function askForConsent(table: CeremonyDeps['table'], ids: readonly string[]): void {
  const command = `strongroom operator consent ${ids.join(' ')}`;
  table.report([
    ['Dual control', 'The custodians of the current shares must consent to this change'],
    ['Each on their own machine', `${command} --identity FILE`],
    ['With a share as text', `${command} --one-share`],
  ]);
}

async function findConsent(call: Call, id: string) {
  try {
    return await call('consent.get', { id });
  } catch (error) {
    if (hasCode(error, 'seal.no-consent')) return undefined;
    throw error;
  }
}
