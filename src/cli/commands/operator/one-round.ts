import { hasCode, StrongroomError } from '../../../lib/index.ts';

/**
 * Runs a request for each item. All that need consent ask for it now, so that the custodians are needed only once.
 * @throws StrongroomError `seal.consent-needed`, with one command for all of them.
 */
export async function inOneRound<Item>(
  items: readonly Item[],
  request: (item: Item) => Promise<unknown>,
): Promise<void> {
  const refusals: StrongroomError[] = [];
  for (const item of items) {
    await request(item).catch((error: unknown) => {
      if (!hasCode(error, 'seal.consent-needed')) throw error;
      refusals.push(error);
    });
  }
  const [first] = refusals;
  if (first === undefined) return;
  if (refusals.length === 1) throw first;
  const ids = refusals.map(({ details }) => String(details['id'])).join(' ');
  throw new StrongroomError(
    'seal.consent-needed',
    `Cannot run ${refusals.length} requests yet: dual control needs the consent of ${String(first.details['needed'])} custodians. Each runs "strongroom operator consent ${ids} --identity FILE" on their own machine, or with --one-share if they hold their share as text. Then repeat the same command with the same token, within a day`,
    { details: { ...first.details, ids } },
  );
}
