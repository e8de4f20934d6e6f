import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { homePath, isStoreAddress } from '../../../lib/index.ts';
import type { Cli } from '../../cli.ts';
import type { CommandTable } from '../../command-table.ts';
import { unreadable } from '../../errors/file-trouble.ts';
import { usageError } from '../../errors/usage.ts';
import { flag } from '../../input/flag.ts';
import type { CliIo } from '../../io.ts';
import { type Destination, destinationOf } from '../../output/destination.ts';
import {
  renderKeyValues,
  renderSection,
  renderTable,
  safeForTerminal,
} from '../../output/table.ts';
import { timeText } from '../../output/times.ts';
import { writeTo } from '../../output/write-file.ts';
import { printed } from '../../vault-compat/flags.ts';
import { vaultForm } from '../../vault-compat/form.ts';
import { afterRestoreCommands, restore, restoreFlags } from './whole-restore.ts';

const CHUNK_BYTES = 256 * 1024;
/** The help text for the argument that names a snapshot. */
export const SOURCE =
  'a file, "-" for standard input, or a directory or s3://BUCKET/FOLDER (also gs://, az://): the last verified backup there';

/** Loads the code that reads snapshots. Only a few commands need it. */
export const snapshotTools = () => import('../../../server/index.ts');

const toArg = {
  '<file>':
    '"-" for standard output; an existing file is replaced only when the new one is complete',
};

const saveOverHttp = vaultForm({
  flags: { format: printed.format },
  async run(c) {
    const [file = ''] = c.args;
    const to = destinationOf(file);
    const { checkArchive } = await import('../../migration/index.ts');
    const body = await c.api.download('sys/storage/raft/snapshot');
    await writeTo(c.io, to, body, (saved) => checkArchive(saved, c.io.signal));
  },
});

const restoreOverHttp = vaultForm({
  about: 'replace all data with a snapshot file',
  flags: {
    format: printed.format,
    force: flag.switch('accept a snapshot of another vault, or with other keys', { short: 'f' }),
  },
  async run(c) {
    const [file = ''] = c.args;
    const isForced = c.options.flag('force');
    // The file is checked first, so that the server doesn't wait for one that does not exist.
    await requireReadable(file);
    // Reads the file again for each server, because a node that does not lead may have received a part before it
    // redirects.
    await c.api.upload(`sys/storage/raft/snapshot${isForced ? '-force' : ''}`, file, (sent) =>
      pipeline(createReadStream(homePath(file)), sent),
    );
  },
});

/** Vault also counts the keys by their prefixes, which are encrypted here. */
const inspectLikeVault = vaultForm({
  about: 'check a snapshot file, and show its index and term',
  flags: { format: printed.format, details: flag.switch('also count its records; default: true') },
  async run({ args: [file = ''], io, options, out }) {
    const { describeSnapshot } = await snapshotTools();
    const { header, bytes, records, format } = await describeSnapshot(snapshotAt(io, file));
    const Meta = {
      ID: header.clusterId,
      Size: bytes,
      Index: header.index,
      Term: header.term,
      Version: format,
    };
    const details = options.value('details') === false ? {} : { TotalCountKV: records };
    await out.print({ Meta, ...details }, () =>
      Object.entries({ ...Meta, ...details })
        .map(([name, value]) => safeForTerminal(` ${name.padEnd(13)}${value}\n`))
        .join(''),
    );
  },
});

/** Commands for snapshots, the encrypted copies of the whole state. `vault` has them below `operator raft`. */
export const snapshotCommands = (group: 'operator' | 'operator raft'): CommandTable => ({
  [`${group} snapshot`]: { about: 'save, restore and inspect snapshots' },
  [`${group} snapshot save`]: {
    about: 'save all data to an encrypted file',
    args: toArg,
    run: save,
    vault: group === 'operator raft' ? saveOverHttp : undefined,
  },
  [`${group} snapshot restore`]: {
    about: 'replace all data with a snapshot',
    args: { '<file>': SOURCE },
    flags: {
      ...restoreFlags,
      '--foreign': 'accept a snapshot of another cluster that the leader can decrypt',
      '--rehearsal': 'with --foreign: that cluster still runs, so contact none of its servers',
      '--shares-from <@file...>': 'key shares from the time of the snapshot, one per file',
    },
    run: (cli: Cli, file: string) => restore(cli, file, () => snapshotAt(cli.io, file)),
    vault: group === 'operator raft' ? restoreOverHttp : undefined,
  },
  ...(group === 'operator' && afterRestoreCommands),
  [`${group} snapshot inspect`]: {
    about: 'check a snapshot, and show its contents and what can decrypt it; needs no server',
    args: { '<file>': SOURCE },
    isLocal: true,
    run: inspect,
    vault: group === 'operator raft' ? inspectLikeVault : undefined,
  },
  [`${group} snapshot copy`]: {
    about: 'copy a backup into a single file; needs no server',
    args: { '<from>': SOURCE, ...toArg },
    run: copy,
  },
});

async function save(cli: Cli, path: string): Promise<void> {
  const to = fileOrPipe(cli, path);
  const client = await cli.client();
  await saveTo(cli, client.saveSnapshot(cli.io.signal), path, to);
}

/** Copies a snapshot and checks it on the way, because its recipient has nothing to compare it with. */
async function copy(cli: Cli, from: string, path: string): Promise<void> {
  const to = fileOrPipe(cli, path);
  const { checkedSnapshot } = await snapshotTools();
  await saveTo(cli, checkedSnapshot(snapshotAt(cli.io, from)), path, to);
}

function fileOrPipe({ io }: Cli, path: string): Destination {
  const to = destinationOf(path);
  if (to.kind !== 'standard-output' || !io.isTerminal) return to;
  throw usageError(
    'Cannot write a snapshot to the terminal: specify a file, or redirect the output',
  );
}

async function saveTo(
  cli: Cli,
  snapshot: AsyncIterable<Uint8Array>,
  path: string,
  to: Destination,
): Promise<void> {
  const { io } = cli;
  const bytes = await writeTo(io, to, snapshot);
  if (to.kind === 'standard-output') {
    io.err(`Saved ${bytes} bytes\n`);
    return;
  }
  cli.printDone(`Saved ${bytes} bytes to ${path}`, { file: path, bytes });
  const before = to.kind === 'file' ? to.before : undefined;
  if (before !== undefined) {
    io.err(
      `Replaced the previous file (${before.size} bytes, written ${timeText(before.mtimeMs)})\n`,
    );
  }
}

async function inspect(cli: Cli, path: string): Promise<void> {
  const { describeSnapshot } = await snapshotTools();
  const found = await describeSnapshot(snapshotAt(cli.io, path));
  const { header, slots, ...facts } = found;
  cli.print({
    document: { ...header, ...facts, slots },
    table: () =>
      [
        renderKeyValues({
          cluster_id: header.clusterId,
          taken_at: timeText(header.takenAtMs),
          revision: header.index,
          term: header.term,
          voters: header.membership.voters,
          learners: header.membership.learners,
          release: facts.releases,
          format: facts.format,
          records: facts.records,
          bytes: facts.bytes,
          root_id: facts.rootId ?? '',
          mac:
            header.authentication === undefined ? 'none' : 'present; only a restore can check it',
        }),
        renderSection(
          'Opened by any one of',
          renderTable(
            ['Slot', 'Kind', 'Generation', 'KEK', 'Key or shares'],
            slots.map(({ name, kind, kekGeneration, kekFingerprint, key, shares }) => [
              name,
              kind,
              String(kekGeneration),
              kekFingerprint.slice(0, 16),
              shares === undefined
                ? key
                : `${shares.threshold} of ${shares.total} shares of set ${shares.set}`,
            ]),
          ),
        ),
      ].join('\n'),
  });
}

/** Reads a snapshot from any source that the command line can name. */
export async function* snapshotAt(io: CliIo, path: string): AsyncIterable<Uint8Array> {
  if (path === '-') {
    yield* io.readStdinBytes();
    return;
  }
  const isFolder = (await stat(path).catch(() => undefined))?.isDirectory() === true;
  if (isFolder || isStoreAddress(path)) {
    const { findBackup } = await snapshotTools();
    const { name, bytes } = await findBackup(path, io.env, io.signal, (warning) =>
      io.err(`Warning: ${safeForTerminal(warning)}\n`),
    );
    if (name !== path) io.err(`Using ${name}\n`);
    yield* bytes;
    return;
  }
  const { asOneFile } = await snapshotTools();
  // A backup in pieces is a list of files in the same folder.
  yield* asOneFile(fileAt(path), (name) => fileAt(join(dirname(path), name)));
}

async function* fileAt(path: string): AsyncGenerator<Uint8Array> {
  try {
    for await (const chunk of createReadStream(path, { highWaterMark: CHUNK_BYTES })) {
      yield new Uint8Array(chunk as Buffer);
    }
  } catch (error) {
    throw unreadable(path, error);
  }
}

/** Checks that a file can be read. Opening it isn't enough, because that also works for a folder. */
async function requireReadable(file: string): Promise<void> {
  const bytes = createReadStream(homePath(file));
  try {
    await once(bytes, 'readable');
  } catch (error) {
    throw unreadable(file, error);
  } finally {
    bytes.destroy();
  }
}
