import { exactDurationText, type Payload } from '../../lib/index.ts';
import type { messages, ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { parseDuration } from '../input/durations.ts';
import { flag } from '../input/flag.ts';
import { renderKeyValues, renderSection, renderTable } from '../output/table.ts';
import { timeText } from '../output/times.ts';
import { printed } from '../vault-compat/flags.ts';
import { vaultForm } from '../vault-compat/form.ts';
import {
  getMetadata,
  locate,
  metadataFlags,
  mounted,
  pathIn,
  writeMetadata,
} from '../vault-compat/kv.ts';
import {
  mountFlag,
  printDeletion,
  secretArg,
  secretOf,
  secretToDelete,
  secretToWrite,
} from './kv-path.ts';

const limitFlags = {
  '--max-versions <count>': flag.count('number of versions to keep; 0: the default'),
  '--cas-required <true|false>': {
    about: 'require check-and-set: every write must specify the current version',
    parse: parseBoolean,
  },
  '--delete-version-after <duration>': flag.duration(
    'delete new versions after this time, such as 30d; 0: never',
  ),
  '--offline-ttl <duration>': {
    about:
      'how long programs may use a cached value while the vault is unreachable; 0: never; "default": 24h, in memory only',
    parse: parseOfflineTtl,
  },
};
const changingFlags = {
  ...mountFlag,
  '--custom-metadata <key=value>': flag.pairs('a tag, not secret; can be repeated'),
  ...limitFlags,
};

/** Commands for the metadata of a secret, and for the defaults of a whole mount. */
export const kvMetadataCommands: CommandTable = {
  'kv metadata': { about: "a secret's versions, limits and custom metadata" },
  'kv metadata get': {
    about: 'show metadata, settings and versions of a secret',
    args: secretArg,
    flags: mountFlag,
    operation: 'kv.getMetadata',
    request: secretOf,
    print: printMetadata,
    vault: vaultForm({
      about: 'show the versions and metadata of a secret',
      flags: { ...mounted, ...printed },
      run: getMetadata,
      failure: 'reading PATH',
    }),
  },
  'kv metadata put': {
    about: 'set metadata and settings; replaces all custom metadata except environment_fields',
    args: secretArg,
    flags: changingFlags,
    operation: 'kv.putMetadata',
    request: changedMetadata,
    done: () => 'Metadata written',
    vault: vaultForm({
      about: 'set the settings and metadata of a secret',
      flags: { ...mounted, ...metadataFlags, format: printed.format },
      run: (c) => writeMetadata(c, 'PUT'),
      failure: 'writing data to PATH',
    }),
  },
  'kv metadata patch': {
    about: 'change some metadata and settings',
    args: secretArg,
    flags: {
      ...changingFlags,
      '--remove-custom-metadata <key>': flag.list('a key to remove'),
    },
    operation: 'kv.patchMetadata',
    request: changedMetadata,
    done: () => 'Metadata written',
    vault: vaultForm({
      about: 'change some settings and metadata of a secret',
      flags: {
        ...mounted,
        ...metadataFlags,
        format: printed.format,
        'remove-custom-metadata': flag.list('a key of the custom metadata to remove'),
      },
      run: (c) => writeMetadata(c, 'PATCH', c.options.list('remove-custom-metadata')),
    }),
  },
  'kv metadata delete': {
    about: 'erase the secret and all its versions permanently',
    args: secretArg,
    flags: mountFlag,
    operation: 'kv.deleteMetadata',
    request: secretToDelete,
    print: (cli, response, path) =>
      printDeletion(cli, secretOf(cli, path), response, 'Removed with all versions'),
    vault: vaultForm({
      about: 'erase a secret with all its versions permanently',
      flags: mounted,
      async run(c) {
        const at = pathIn(await locate(c), 'metadata');
        await c.api.send('DELETE', at);
        c.out.done(`Success! Data deleted (if it existed) at: ${at}`);
      },
    }),
  },
  'kv config': { about: 'defaults of a mount' },
  'kv config get': {
    about: 'show the defaults of a mount',
    args: { '<mount>': '' },
    operation: 'kv.getConfig',
    request: (_, mount) => ({ mount: mount.replace(/\/$/, '') }),
    print: (cli, response) => cli.printResponse(response, limitFields(response)),
  },
  'kv config put': {
    about: 'set the defaults of a mount',
    args: { '<mount>': '' },
    flags: limitFlags,
    operation: 'kv.putConfig',
    request: (cli, mount) => ({ mount: mount.replace(/\/$/, ''), ...limits(cli) }),
    done: () => 'Settings written',
  },
};

const AS_DEFAULT = -1;

/** @throws StrongroomError `cli.usage` */
function parseOfflineTtl(text: string): number {
  return text === 'default' ? AS_DEFAULT : parseDuration(text);
}

/** @throws StrongroomError `cli.usage` */
function parseBoolean(text: string): boolean {
  if (text === 'true' || text === 'false') return text === 'true';
  throw usageError(`Invalid value ${JSON.stringify(text)}: use true or false`);
}

function limits(cli: Cli) {
  const { options } = cli;
  const maxVersions = options.number('max-versions');
  const deleteVersionAfterMs = options.number('delete-version-after');
  const offlineTtlMs = options.number('offline-ttl');
  const offline = offlineTtlMs === AS_DEFAULT ? { resetOfflineTtl: true } : { offlineTtlMs };
  return {
    ...(maxVersions === undefined ? {} : { maxVersions }),
    ...(options.has('cas-required') ? { casRequired: options.flag('cas-required') } : {}),
    ...(deleteVersionAfterMs === undefined ? {} : { deleteVersionAfterMs }),
    ...(offlineTtlMs === undefined ? {} : offline),
  };
}

function changedMetadata(cli: Cli, path: string) {
  const { options } = cli;
  const hasCustom = options.has('custom-metadata') || options.has('remove-custom-metadata');
  const customMetadata = {
    entries: options.pairs('custom-metadata'),
    remove: options.list('remove-custom-metadata'),
  };
  return {
    ...secretToWrite(cli, path),
    ...limits(cli),
    ...(hasCustom ? { customMetadata } : {}),
  };
}

function limitFields(response: messages.KvSettings): Payload {
  const { deleteVersionAfterMs: after, offlineTtlMs } = response;
  return {
    cas_required: response.casRequired,
    delete_version_after: exactDurationText(typeof after === 'number' ? after : 0),
    max_versions: response.maxVersions,
    ...(typeof offlineTtlMs === 'number' ? { offline_ttl: exactDurationText(offlineTtlMs) } : {}),
  };
}

/** Shows the settings in force, including those of the mount. */
function settingsInForce(response: ResponseOf<'kv.getMetadata'>): Payload {
  const own = limitFields(response);
  const { inForce } = response;
  if (inForce === undefined) return own;
  return Object.fromEntries(
    Object.entries(limitFields(inForce)).map(([name, value]) => [
      name,
      value === own[name] ? value : `${String(value)} (of the mount)`,
    ]),
  );
}

/** Formats a secret's versions. A deletion time in the future has its own column, because that version still exists. */
function versionTable(versions: readonly messages.KvVersion[], nowMs: number): string {
  const isDue = ({ deletedAtMs }: messages.KvVersion) => deletedAtMs > nowMs;
  const hasDue = versions.some(isDue);
  return renderTable(
    [
      'Version',
      'Created',
      'Deleted',
      'Destroyed',
      ...(hasDue ? ['Due for deletion'] : []),
      'Author',
    ],
    versions.map((version) => [
      String(version.version),
      timeText(version.createdAtMs),
      timeText(isDue(version) ? 0 : version.deletedAtMs),
      String(version.destroyed),
      ...(hasDue ? [timeText(isDue(version) ? version.deletedAtMs : 0)] : []),
      version.writtenBy || 'n/a',
    ]),
  );
}

function printMetadata(cli: Cli, response: ResponseOf<'kv.getMetadata'>): void {
  const { versions, customMetadata: custom } = response;
  cli.print({
    document: response,
    table: () =>
      [
        renderSection(
          'Metadata',
          renderKeyValues({
            ...settingsInForce(response),
            created_time: timeText(response.createdAtMs),
            updated_time: timeText(response.updatedAtMs),
            current_version: response.currentVersion,
            oldest_version: response.oldestVersion,
            custom_metadata: Object.keys(custom).length === 0 ? '' : custom,
          }),
        ),
        renderSection('Versions', versionTable(versions, cli.io.nowMs())),
      ].join('\n'),
  });
}
