import { ANY_CODE, RESTORING_REFUSAL, rethrowUnless } from '../../lib/index.ts';
import type { messages, ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { flag } from '../input/flag.ts';
import { renderKeyValues, renderSection, renderTable } from '../output/table.ts';
import { durationText, timeText } from '../output/times.ts';
import { printed } from '../vault-compat/flags.ts';
import { vaultForm, vaultOnly } from '../vault-compat/form.ts';
import { vaultStatus } from '../vault-compat/seal.ts';

/** Prints the state of the seal. Exit status: 0 if the node serves, 2 if it is sealed or does not, another if no node answers. */
export const statusCommand: CommandTable = {
  status: {
    about: 'show whether a node serves (exit status 0), or is sealed or unhealthy (2)',
    run: status,
    vault: vaultForm({
      flags: printed,
      run: vaultStatus,
      failure: 'checking seal status',
    }),
  },
  monitor: vaultOnly({
    about: 'show the log of the server until Ctrl-C',
    flags: {
      'log-format': flag.text('the log format', { choices: ['standard', 'json'] }),
      'log-level': flag.text('the lowest level to show; default: info', {
        choices: ['trace', 'debug', 'info', 'warn', 'error'],
      }),
    },
    async run(c) {
      const level = c.options.text('log-level') ?? 'info';
      const format = c.options.text('log-format');
      const query = new URLSearchParams({
        log_level: level,
        ...(format === undefined ? {} : { log_format: format }),
      });
      try {
        const lines = await c.api.download(`sys/monitor?${query.toString()}`);
        for await (const piece of lines) c.io.out(Buffer.from(piece).toString());
      } catch (error) {
        // Ctrl-C is the normal end of `monitor`, so it is no failure.
        if (!c.io.signal.aborted) throw error;
      }
    },
  }),
};

async function status(cli: Cli): Promise<number> {
  const client = await cli.client();
  // A request with a token would wait for the end of a restore.
  const brief = await client.call('seal.status', {}, { token: '', signal: cli.io.signal });
  const response = brief.refusal === RESTORING_REFUSAL ? brief : await cli.call('seal.status', {});
  const isServing = response.initialized && !response.sealed && !response.refusal;
  const backups = isServing && !response.outage ? await backupsOf(cli) : undefined;
  printSealStatus(cli, backups === undefined ? response : { ...response, backups });
  return isServing ? exitStatus.ok : exitStatus.server;
}

const BACKUPS_MS = 5_000;

/**
 * Returns the state of the backups. Undefined if no node makes backups, if the caller may not read their state, or if
 * the cluster's release has no backups.
 */
async function backupsOf(cli: Cli): Promise<ResponseOf<'cluster.backups'> | undefined> {
  const client = await cli.client();
  try {
    const options = { signal: cli.io.signal, timeoutMs: BACKUPS_MS };
    const response = await client.call('cluster.backups', {}, options);
    return response.isConfigured || (response.last?.result ?? '') !== '' ? response : undefined;
  } catch (error) {
    // The status is needed most when other requests fail.
    rethrowUnless(error, ANY_CODE);
    return undefined;
  }
}

function backupTable(backups: ResponseOf<'cluster.backups'>): string {
  const { last, proved, makingNode } = backups;
  return renderKeyValues({
    last_proved:
      proved === undefined || proved.result === ''
        ? 'never'
        : `${timeText(proved.takenAtMs)}, by node ${proved.node}: ${proved.name}`,
    ...(proved?.notDecrypted ? { not_decrypted: proved.notDecrypted } : {}),
    ...(backups.isOverdue ? { overdue: 'the last verified backup is too old' } : {}),
    ...(last?.result === 'failed' || last?.result === 'unproved'
      ? {
          [last.result]: `${timeText(last.endedAtMs)}, by node ${last.node}: ${last.reason}`,
        }
      : {}),
    ...(makingNode > 0
      ? { in_the_making: `by node ${makingNode}, since ${timeText(backups.makingSinceMs)}` }
      : {}),
  });
}

type SealStatus = ResponseOf<'seal.status'> & {
  readonly backups?: ResponseOf<'cluster.backups'>;
};

const CA_KEY_LOST =
  'lost: no node can join, and certificates will expire; run "strongroom operator rotate ca"';

export function printSealStatus(cli: Cli, response: SealStatus): void {
  cli.print({ document: response, table: () => sealTables(response).join('\n') });
}

function sealTables(response: SealStatus): string[] {
  const { slots, nodes, backups, sharesNeeded: needed } = response;
  const age =
    typeof response.stateAgeMs === 'number' ? durationText(response.stateAgeMs) : 'unknown';
  const parts = [
    renderKeyValues({
      initialized: response.initialized,
      sealed: response.sealed,
      state: response.state,
      ...(response.reason === '' ? {} : { reason: response.reason }),
      ...(response.refusal ? { not_serving: response.refusal } : {}),
      ...(response.warnings.length > 0 ? { warnings: response.warnings.join('; ') } : {}),
      ...(response.outage && response.warnings.length === 0
        ? { outage: `cut off or catching up; the age of its state is ${age}` }
        : {}),
      ...(response.manuallySealed ? { sealed_by_hand: true } : {}),
      ...(needed > 0 ? { unseal_progress: `${response.sharesGiven}/${needed}` } : {}),
      ...(response.sharesMadeAtMs > 0
        ? {
            shares: `of set ${response.shareSet}, created ${timeText(response.sharesMadeAtMs)}; earlier shares are invalid`,
          }
        : {}),
      cluster_id: response.clusterId,
      node: response.node,
      keyring_epoch: response.keyringEpoch,
      ...(response.caKey === 'lost' ? { ca_key: CA_KEY_LOST } : {}),
      version: response.version,
      ...(response.dataFormat > 0 ? { data_format: `up to ${response.dataFormat}` } : {}),
      ...(response.pendingDataFormat > 0
        ? {
            upgrade: `not finished: data format ${response.pendingDataFormat} waits for "strongroom operator finish-upgrade"`,
          }
        : {}),
    }),
  ];
  if (slots.length > 0) parts.push(renderSection('Seal slots', slotTable(slots)));
  if (nodes.length > 0) {
    const rows = nodes.map((node) => [
      String(node.node),
      node.state,
      node.restartReady ? 'yes' : 'no',
      timeText(node.lastProofAtMs),
      node.name,
      node.region,
      node.reason,
    ]);
    parts.push(
      renderSection(
        'Nodes',
        renderTable(
          ['Node', 'State', 'Restart-ready', 'Verified at', 'Name', 'Region', 'Reason'],
          rows,
        ),
      ),
    );
  }
  if (backups !== undefined) parts.push(renderSection('Backups', backupTable(backups)));
  return parts;
}

export function slotTable(slots: readonly messages.SealSlotStatus[]): string {
  return renderTable(
    ['Slot', 'Kind', 'Health', 'Generation', 'KEK', 'Reason'],
    slots.map((slot) => [
      slot.name,
      slot.kind,
      slot.health,
      String(slot.kekGeneration),
      slot.kekFingerprint.slice(0, 16),
      slot.reason,
    ]),
  );
}
