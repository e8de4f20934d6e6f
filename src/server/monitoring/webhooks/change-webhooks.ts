import {
  backoffMs,
  type Cancellation,
  CancelSource,
  type Clock,
  hasCode,
  StrongroomError,
  sleep,
  utf8Bytes,
  utf8Text,
} from '../../../lib/index.ts';
import { runTask } from '../../../lib/jobs/index.ts';
import type { Counter, Logger } from '../../../lib/telemetry/index.ts';
import { type ReceiverAddress, sendByPost } from '../../../plugins/audit-sinks/index.ts';
import type { Store } from '../../../store/index.ts';
import type { watchForNode } from '../../../vault/index.ts';
import { addressOf } from '../../audit/audit-targets.ts';
import type { Needs } from '../../cluster/needs.ts';
import type { SystemRecords } from '../../cluster/records/system-records.ts';
import type { NodeConfig } from '../../config/index.ts';
import { signatureOf, signingKeyOf } from './signed-webhooks.ts';

type Webhook = NodeConfig['changes']['webhooks'][number];

/** Prefix of the records with the revision up to which each receiver has all changes, for the next leader. */
const MARKS = 'changes/told/';
const EVENTS_MAX = 100;
const PAUSE = { minMs: 250, maxMs: 30_000 };
/** Without changes to send, the revision is recorded this often, so that it stays within even a small node's window. */
const QUIET_REVISIONS = 500;
const WRITE_MS = 15_000;

interface Parts {
  readonly records: SystemRecords;
  readonly changes: (
    request: Parameters<typeof watchForNode>[2],
  ) => ReturnType<typeof watchForNode>;
  readonly clock: Clock;
  readonly log: Logger;
  readonly posts: Counter;
}

/**
 * Notifies the configured receivers that a secret has changed, without its value. The leader does this, in order. It
 * sends a message again until the receiver accepts it. So does the next leader, so a message may arrive twice.
 */
export async function openChangeWebhooks(
  {
    config,
    participation,
    store,
    records,
    clock,
    log,
    metrics,
  }: Needs<'store' | 'records' | 'participation'>,
  changes: Parts['changes'],
): Promise<AsyncDisposable> {
  const posts = metrics.counter({
    name: 'strongroom_change_webhook_posts_total',
    help: 'Messages to webhooks about changed secrets, by whether they were accepted.',
    labels: ['outcome'],
  });
  const parts: Parts = { records, changes, clock, log, posts };
  const hooks: { readonly hook: Webhook; readonly address: ReceiverAddress }[] = [];
  for (const hook of config.changes.webhooks) {
    await signingKeyOf(hook);
    hooks.push({
      hook,
      address: { ...(await addressOf(hook)), signature: signatureOf(hook, clock) },
    });
  }
  const holds = hooks.map(({ hook }) => holdUnsent(store, records, hook.name));
  let lead = new CancelSource();
  let senders: readonly Promise<void>[] = [];
  const stop = () => lead.abort(new StrongroomError('raft.not-leader', 'Another node sends them'));
  const begin = () => {
    stop();
    const mine = new CancelSource();
    lead = mine;
    const previous = senders;
    senders = hooks.map(async ({ hook, address }) => {
      await Promise.all(previous);
      await runWebhook(parts, hook, address, mine);
    });
  };
  const unlisten = participation.onLeading((leads) => (leads ? begin() : stop()));
  if (participation.isLeader()) begin();
  return {
    async [Symbol.asyncDispose]() {
      unlisten();
      stop();
      for (const release of holds) release();
      await Promise.all(senders);
    },
  };
}

/**
 * Retains the changes after a receiver's mark, because no watch runs between two attempts or on the node that leads next.
 * @returns a function that ends this.
 */
function holdUnsent(store: Store, records: SystemRecords, name: string): () => void {
  let mark = markOf(records, name);
  const unlisten = records.onChange(MARKS + name, () => {
    mark = markOf(records, name);
  });
  const held = new AbortController();
  store.holdChanges(() => mark || store.revision, held.signal);
  return () => {
    unlisten();
    held.abort();
  };
}

/** Sends changes to one receiver until the signal aborts. Never fails. */
async function runWebhook(
  parts: Parts,
  hook: Webhook,
  address: ReceiverAddress,
  signal: Cancellation,
): Promise<void> {
  const { clock, log } = parts;
  for (let failures = 1; !signal.aborted; failures++) {
    try {
      await runTask(() =>
        sendChanges(parts, hook, address, signal, () => {
          failures = 0;
        }),
      );
    } catch (error) {
      if (signal.aborted) return;
      if (hasCode(error, 'store.compacted'))
        await runTask(() => reportGap(parts, hook, address, signal));
      else if (failures === 1 && !hasCode(error, 'seal.sealed', 'raft.not-leader'))
        log.warn({ webhook: hook.name, error: String(error) }, 'Cannot report changed secrets yet');
    }
    await sleep(clock, backoffMs(PAUSE, Math.max(1, failures)), signal);
  }
}

async function sendChanges(
  parts: Parts,
  hook: Webhook,
  address: ReceiverAddress,
  signal: Cancellation,
  onSent: () => void,
): Promise<void> {
  const { namespace, path, name } = hook;
  let noted = markOf(parts.records, name);
  const watch = parts.changes({ namespace, path, afterRevision: noted, signal });
  for await (const { events, revision } of watch) {
    if (signal.aborted) return;
    for (let at = 0; at < events.length; at += EVENTS_MAX) {
      const changes = events
        .slice(at, at + EVENTS_MAX)
        .map(({ kind, ...event }) => ({ event: kind, ...event }));
      await post(parts, address, { webhook: name, namespace, below: path, changes });
    }
    if (events.length > 0) onSent();
    // A new receiver starts at the current revision, because it does not need earlier changes.
    const isDue = events.length > 0 || noted === 0 || revision - noted >= QUIET_REVISIONS;
    if (!isDue || revision <= noted) continue;
    await note(parts.records, name, revision);
    noted = revision;
  }
}

/**
 * Notifies a receiver that it has missed changes, so it has to read all secrets that it needs. The revision is found
 * first, because changes during that time are sent afterwards.
 */
async function reportGap(
  parts: Parts,
  hook: Webhook,
  address: ReceiverAddress,
  signal: Cancellation,
): Promise<void> {
  const { name, namespace, path } = hook;
  try {
    const revision = await revisionNow(parts, hook, signal);
    // The revision makes the ids of such messages unique. Receivers use the ids to recognize repeated messages.
    const changes = [{ event: 'missed', path: '', version: 0, revision }];
    await post(parts, address, { webhook: name, namespace, below: path, changes });
    if (!signal.aborted) await note(parts.records, name, revision);
  } catch {
    // The next attempt sends the message.
  }
}

async function revisionNow(
  { changes }: Parts,
  { namespace, path }: Webhook,
  signal: Cancellation,
): Promise<number> {
  // A watch reports its starting revision at once.
  for await (const { revision } of changes({ namespace, path, afterRevision: 0, signal }))
    return revision;
  return 0;
}

async function post({ posts }: Parts, address: ReceiverAddress, message: object): Promise<void> {
  try {
    await sendByPost(address, 'application/json', utf8Bytes(JSON.stringify(message)));
    posts.add(1, { outcome: 'taken' });
  } catch (error) {
    posts.add(1, { outcome: 'failed' });
    throw error;
  }
}

function markOf(records: SystemRecords, name: string): number {
  const record = records.get(MARKS + name);
  return record === undefined ? 0 : Number(utf8Text(record.value));
}

async function note(records: SystemRecords, name: string, revision: number): Promise<void> {
  const value = utf8Bytes(String(revision));
  await records.update(new Map([[MARKS + name, value]]), AbortSignal.timeout(WRITE_MS));
}
