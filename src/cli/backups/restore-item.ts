import { StrongroomError } from '../../lib/index.ts';
import type { messages, RequestOf, ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { readShares } from '../input/secret-text.ts';
import type { ApiClient } from '../io.ts';
import { safeForTerminal } from '../output/table.ts';
import { timeText } from '../output/times.ts';

const CHUNK_BYTES = 512 * 1024;
/** An HSM may need a minute to open the backup. */
const CALL_MS = 120_000;
const CLOSE_MS = 5_000;
const OF_ITEMS = {
  open: 'restore.open',
  upload: 'restore.upload',
  close: 'restore.close',
} as const;
const OF_KV = {
  open: 'restore.kvOpen',
  upload: 'restore.kvUpload',
  close: 'restore.kvClose',
} as const;
/** Formats for programs are one document, which is built in memory. */
const DOCUMENT_ITEMS_MAX = 10_000;
/** After these errors, everything that was written is known. */
const REFUSALS = /^(auth\.|mount\.|namespace\.|request\.invalid|restore\.(refused|not-found))/;
const IN_PLACE =
  '--revive-revoked affects only copies, so revocations in the original stay. "strongroom restore setting" brings a role or user back';

/** A file, or the name of one of the cluster's own sources. */
type Source = AsyncIterable<Uint8Array> | string;
type Item = Omit<RequestOf<'restore.begin'>, 'session' | 'namespace'>;
type Steps = AsyncIterable<ResponseOf<'restore.step'>>;
type Backup = ResponseOf<'restore.upload'>;

interface Session {
  readonly client: ApiClient;
  readonly session: string;
  readonly how: Parameters<ApiClient['call']>[2];
}

/** Lists the cluster's replaced states and configured backups, the newest first. */
export function restoreSources(cli: Cli): Promise<ResponseOf<'restore.listSources'>> {
  return cli.at('').call('restore.listSources', {});
}

/** Restores or previews an item, and prints nothing. */
export function restoreFromSource(cli: Cli, source: Source, item: Item) {
  return inItemSession(cli, source, {}, async ({ takenAtMs, warnings }, begin) => {
    const items = warnings.map((detail) => ({ result: 'warning', path: 'backup', detail }));
    let unchanged = 0;
    for await (const step of await begin(item)) {
      items.push(...step.items);
      unchanged += step.unchanged;
    }
    return { takenAtMs, items, unchanged };
  });
}

/** Restores or previews an item as the flags say, and prints the results. @returns the exit status. */
export async function restoreItem(cli: Cli, item: Item, source: Source): Promise<number> {
  const { io, options } = cli;
  const shares = await readShares(io, options.list('shares-from'));
  const version = options.number('version') ?? 0;
  const opening = { foreign: options.flag('foreign'), shares };
  return await inItemSession(cli, source, opening, async (backup, begin) => {
    cli.warn(backup);
    if (options.flag('revive-revoked') && !options.text('as') && item.kind !== 'setting')
      cli.warn({ warnings: [IN_PLACE] });
    const steps = await begin({
      ...item,
      to: options.text('as') ?? '',
      write: options.flag('yes'),
      reviveRevoked: options.flag('revive-revoked'),
      reviveDestroyed: options.flag('revive-destroyed'),
      sameServer: options.flag('same-server'),
      ...(version !== 0 && { kind: 'version', version }),
    });
    return await new Report(cli, backup.takenAtMs).follow(steps);
  });
}

/** Restores or previews secrets for `kv restore`, and passes on each step's results. @returns the backup's facts. */
export function restoreKvSecrets(
  cli: Cli,
  file: AsyncIterable<Uint8Array>,
  opening: RequestOf<'restore.kvOpen'>,
  wanted: Omit<RequestOf<'restore.kvBegin'>, 'session' | 'namespace'>,
  onStep: (secrets: readonly messages.RestoredSecret[]) => void,
): Promise<Backup> {
  return inSession(cli, OF_KV, file, opening, async ({ client, session, how, backup }) => {
    await client.call('restore.kvBegin', { ...wanted, namespace: cli.namespace, session }, how);
    const step = (number: number) => client.call('restore.kvStep', { session, number }, how);
    for await (const { secrets } of stepsOf(step)) onStep(secrets);
    return backup;
  });
}

function inItemSession<T>(
  cli: Cli,
  source: Source,
  opening: RequestOf<'restore.open'>,
  run: (backup: Backup, begin: (item: Item) => Promise<Steps>) => Promise<T>,
): Promise<T> {
  const request = typeof source === 'string' ? { ...opening, source } : opening;
  return inSession(cli, OF_ITEMS, source, request, ({ client, session, how, backup }) =>
    run(backup, async (item) => {
      await client.call('restore.begin', { ...item, namespace: cli.namespace, session }, how);
      return stepsOf((number) => client.call('restore.step', { session, number }, how));
    }),
  );
}

async function inSession<T>(
  cli: Cli,
  operations: typeof OF_ITEMS | typeof OF_KV,
  source: Source,
  opening: RequestOf<'restore.open'>,
  run: (session: Session & { readonly backup: Backup }) => Promise<T>,
): Promise<T> {
  const client = await cli.client();
  // The right to restore belongs to the root namespace, wherever the item is.
  const how = { namespace: '', signal: cli.io.signal, timeoutMs: CALL_MS };
  const { session } = await client.call(operations.open, opening, how);
  try {
    const backup = await upload({ client, session, how }, operations.upload, source);
    return await run({ client, session, how, backup });
  } finally {
    // The leader also ends an idle session by itself.
    await client
      .call(operations.close, { session }, { namespace: '', timeoutMs: CLOSE_MS })
      .catch(() => {});
  }
}

async function* stepsOf<Step extends { readonly isDone: boolean }>(
  run: (number: number) => Promise<Step>,
): AsyncGenerator<Step> {
  for (let number = 1; ; number++) {
    const step = await run(number);
    yield step;
    if (step.isDone) return;
  }
}

async function upload(
  { client, session, how }: Session,
  operation: 'restore.upload' | 'restore.kvUpload',
  source: Source,
): Promise<Backup> {
  let offset = 0;
  let pending: Uint8Array = new Uint8Array();
  const send = async () => {
    const chunk = pending.subarray(0, CHUNK_BYTES);
    const response = await client.call(operation, { session, offset, chunk }, how);
    offset += chunk.length;
    pending = pending.subarray(chunk.length);
    return response;
  };
  for await (const bytes of typeof source === 'string' ? [] : source) {
    pending = Buffer.concat([pending, bytes]);
    while (pending.length >= CHUNK_BYTES) await send();
  }
  if (pending.length > 0) await send();
  let backup = await send();
  while (backup.isReading) backup = await send();
  return backup;
}

/** Prints results as they arrive, so that an interruption hides none, and they take no memory. */
class Report {
  readonly #cli: Cli;
  readonly #takenAtMs: number;
  readonly #counts = new Map<string, number>();
  readonly #items: messages.RestoreItem[] = [];
  #omitted = 0;

  constructor(cli: Cli, takenAtMs: number) {
    this.#cli = cli;
    this.#takenAtMs = takenAtMs;
  }

  async follow(steps: Steps): Promise<number> {
    const { io, options } = this.#cli;
    try {
      for await (const response of steps) {
        this.#count('unchanged', response.unchanged);
        for (const item of response.items) this.#add(item);
      }
    } catch (error) {
      if (this.#counts.size > 0) this.#printSummary(false);
      const isRefusal = error instanceof StrongroomError && REFUSALS.test(error.code);
      if (options.flag('yes') && (!isRefusal || this.#counts.size > 0))
        io.err(
          `The restore stopped; run the command again to finish it. Items listed as restored were written${isRefusal ? '' : ', and its last step may have written more'}\n`,
        );
      throw error;
    }
    this.#printSummary(true);
    if (this.#counts.has('planned')) io.err('Nothing was changed: add --yes to restore\n');
    return this.#counts.has('skipped') ? exitStatus.server : exitStatus.ok;
  }

  #add(item: messages.RestoreItem): void {
    const { result, path, detail } = item;
    const cli = this.#cli;
    if (result !== 'warning') this.#count(result, 1);
    if (cli.format !== 'table') {
      if (this.#items.length < DOCUMENT_ITEMS_MAX) this.#items.push(item);
      else this.#omitted++;
    } else if (result === 'warning') cli.warn({ warnings: [detail] }, path);
    else
      cli.io.out(
        `${result.padEnd(10)}${safeForTerminal(detail === '' ? path : `${path}: ${detail}`)}\n`,
      );
  }

  #count(result: string, more: number): void {
    if (more > 0) this.#counts.set(result, (this.#counts.get(result) ?? 0) + more);
  }

  #printSummary(isComplete: boolean): void {
    const counts = [...this.#counts].sort(([a], [b]) => a.localeCompare(b));
    const summary = counts.map(([result, count]) => `${count} ${result}`).join(', ');
    this.#cli.printDone(
      `Backup of ${timeText(this.#takenAtMs)}: ${summary || 'nothing to restore'}`,
      {
        takenAtMs: this.#takenAtMs,
        isComplete,
        counts: Object.fromEntries(counts),
        items: this.#items,
        omitted: this.#omitted,
      },
    );
  }
}
