import { type Cancellation, utf8Bytes } from '../../lib/index.ts';
import { BackgroundJob } from '../../lib/jobs/index.ts';
import { type ReceiverAddress, sendByPost } from '../../plugins/audit-sinks/index.ts';
import {
  type Ahead,
  type EndingSoon,
  type Inventory,
  quantileOf,
  secretAges,
} from '../../plugins/features/index.ts';
import { addressOf } from '../audit/audit-targets.ts';
import type { Needs } from '../cluster/needs.ts';
import type { NodeConfig } from '../config/index.ts';
import type { KeyringKeeper } from '../keys/keyring-keeper.ts';
import { leaderGauge } from './leader-gauge.ts';
import { signatureOf, signingKeyOf } from './webhooks/signed-webhooks.ts';

const LOOK_MS = 60_000;
/** The pause after an inventory, as a multiple of its duration, because each run reads the names of all secrets. */
const LOOK_REST_FACTOR = 99;
const ENDINGS_IN_MESSAGE = 100;
const KINDS = ['secret', 'certificate', 'kmip-certificate', 'secret-id', 'token'] as const;
const WITHIN = ['2d', '14d'] as const;
const QUANTILES = [0.5, 0.9, 1] as const;

/** The leader regularly checks how old secrets are, how many of them people can read, and what expires soon. */
export async function takeInventory(
  parts: Needs<'participation'>,
  keyring: Pick<KeyringKeeper, 'barrier'>,
  inventory: Inventory,
): Promise<BackgroundJob> {
  const check = await inventoryRun(parts, keyring, inventory);
  return new BackgroundJob(parts, {
    name: 'inventory',
    everyMs: LOOK_MS,
    restFactor: LOOK_REST_FACTOR,
    run: check,
  });
}

/** @returns a function that takes the inventory once, for Prometheus and, in signed messages, for the webhooks. */
export async function inventoryRun(
  parts: Needs<'participation'>,
  keyring: Pick<KeyringKeeper, 'barrier'>,
  inventory: Inventory,
): Promise<(signal: Cancellation) => Promise<void>> {
  const { config, participation, clock, log, metrics } = parts;
  const gauges = gaugesOf(parts);
  const posts = metrics.counter({
    name: 'strongroom_ending_webhook_posts_total',
    help: 'Messages to webhooks about items that expire soon, by whether they were accepted.',
    labels: ['outcome'],
  });
  const hooks: { readonly hook: Webhook; readonly address: ReceiverAddress }[] = [];
  for (const hook of config.inventory.webhooks) {
    await signingKeyOf(hook);
    const address = { ...(await addressOf(hook)), signature: signatureOf(hook, clock) };
    hooks.push({ hook, address });
  }
  return async (signal) => {
    if (!participation.isLeader() || keyring.barrier() === undefined) {
      gauges.clear();
      return;
    }
    const ahead = await inventory.lookAhead(signal);
    if (ahead === undefined) return;
    gauges.update(ahead);
    for (const { hook, address } of hooks) {
      try {
        await warn(hook, address, ahead.endings, signal);
      } catch (error) {
        // The next run sends the warning again, and the other receivers get theirs anyway.
        posts.add(1, { outcome: 'failed' });
        log.warn({ webhook: hook.name, error: String(error) }, 'Cannot send expiry warnings yet');
      }
    }
  };

  async function warn(
    { name, namespace }: Webhook,
    address: ReceiverAddress,
    all: readonly EndingSoon[],
    signal: Cancellation,
  ): Promise<void> {
    const theirs = all.filter(
      (endingSoon) => namespace === '' || `${endingSoon.namespace}/`.startsWith(`${namespace}/`),
    );
    const unsent = await inventory.unsent(name, theirs);
    for (let at = 0; at < unsent.length; at += ENDINGS_IN_MESSAGE) {
      const some = unsent.slice(at, at + ENDINGS_IN_MESSAGE);
      const endings = some.map(describeEnding);
      const message = utf8Bytes(JSON.stringify({ webhook: name, event: 'ending', endings }));
      await sendByPost(address, 'application/json', message);
      posts.add(1, { outcome: 'taken' });
      await inventory.noteSent(name, some, theirs, signal);
    }
  }
}

/** The fields that a receiver gets. */
function describeEnding({ kind, namespace, path, name, owner, endsAtMs, within }: EndingSoon) {
  return { kind, namespace, path, name, owner, endsAtMs, within };
}

type Webhook = NodeConfig['inventory']['webhooks'][number];

/** Creates the inventory's gauges. All series exist from the start, so that an alert notices the first expiry. */
function gaugesOf(parts: Needs<'participation'>) {
  const secrets = leaderGauge(parts, {
    name: 'strongroom_secrets',
    help: 'Secrets by the age of their value: up to 30 days, 90 days, a year, or older. The leader counts them.',
    labels: ['age'],
  });
  const ending = leaderGauge(parts, {
    name: 'strongroom_ending_soon',
    help: 'Items that expire within 2 or 14 days (KMIP certificates: also 30) and that no program renews, by kind. The leader counts them.',
    labels: ['kind', 'within'],
  });
  const reach = leaderGauge(parts, {
    name: 'strongroom_reach_secrets',
    help: 'Number of secrets that an identity can read, by quantile, as estimated by the leader.',
    labels: ['quantile'],
  });
  return {
    clear() {
      for (const gauge of [secrets, ending, reach]) gauge.clear();
    },
    update(ahead: Ahead) {
      for (const age of secretAges) secrets.set(ahead.ages.get(age) ?? 0, { age });
      for (const kind of KINDS)
        for (const within of kind === 'kmip-certificate' ? [...WITHIN, '30d'] : WITHIN) {
          const found = ahead.ending.filter((item) => item.kind === kind && item.within === within);
          ending.set(found.length, { kind, within });
        }
      for (const quantile of QUANTILES)
        reach.set(quantileOf(ahead.reach, quantile), { quantile: String(quantile) });
    },
  };
}
