import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { homePath, randomLetters, SystemRandom } from '../../lib/index.ts';
import type { http } from '../../wire/index.ts';
import { unreadable } from '../errors/file-trouble.ts';
import { usageError } from '../errors/usage.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { newDestination, writeTo } from '../output/write-file.ts';
import { required } from './api.ts';
import { type CommandCall, command, type VaultCommands } from './command.ts';
import { count, duration, isSwitch, printed, text } from './flags.ts';
import { hiddenArgument } from './hidden-argument.ts';
import { pgpKey, pgpKeyIn, pgpKeys, pgpKeysIn } from './pgp-keys.ts';
import { keyValues } from './printer.ts';

const RAFT = 'sys/storage/raft';
const OTP_LENGTH = 28;

const nonce = text('the nonce of the attempt');
const rootFlags = {
  ...printed,
  init: isSwitch('start an attempt'),
  status: isSwitch('show the progress'),
  cancel: isSwitch('cancel the attempt'),
  'generate-otp': isSwitch('make a one-time password'),
  decode: text('decode a token with its one-time password'),
  otp: text('the one-time password'),
  'pgp-key': pgpKey,
  'recovery-token': isSwitch('a token for a server in recovery mode', {
    refused: 'no server has such a mode: see "strongroom operator recover"',
  }),
  nonce,
};
const rekeyFlags = {
  ...printed,
  init: isSwitch('start an attempt'),
  status: isSwitch('show the progress'),
  cancel: isSwitch('cancel the attempt'),
  'key-shares': count('the number of new shares; default: 5', { short: 'n' }),
  'key-threshold': count('the number of shares needed to unseal; default: 3', { short: 't' }),
  verify: isSwitch('the new shares take effect only after their holders have entered them'),
  target: text('which key shares: those that unseal the vault, or those in addition to an HSM', {
    choices: ['barrier', 'recovery', 'hsm'],
  }),
  'pgp-keys': pgpKeys,
  backup: isSwitch('store a backup of the encrypted shares on the server'),
  'backup-retrieve': isSwitch('show that backup'),
  'backup-delete': isSwitch('delete that backup'),
  nonce,
};

const newShares = command({
  about: 'create new key shares, with enough of the old ones',
  args: ['[share]'],
  flags: rekeyFlags,
  modes: {
    init: ['key-shares', 'key-threshold', 'verify', 'pgp-keys', 'backup', 'target'],
    status: ['verify', 'target'],
    cancel: ['nonce', 'verify', 'target'],
    'backup-retrieve': ['target'],
    'backup-delete': ['target'],
    '': ['nonce', 'verify', 'target'],
  },
  run: rekey,
});

/** Commands for nodes, snapshots, audit devices, and the ceremonies that need key shares. */
export const clusterCommands: VaultCommands = {
  'operator raft list-peers': command({
    about: 'list the nodes',
    flags: { format: printed.format },
    request: () => ['GET', `${RAFT}/configuration`],
    async print(c, body: http.Envelope<http.RaftConfiguration>) {
      const rows = required(body.data).config.servers.map((one) => [
        one.node_id,
        one.address,
        one.leader ? 'leader' : 'follower',
        String(one.voter),
      ]);
      await c.out.rows(body, ['Node', 'Address', 'State', 'Voter'], rows);
    },
  }),
  'operator raft remove-peer': memberCommand(
    'remove-peer',
    'remove a node permanently',
    'Peer removed',
  ),
  'operator raft promote': memberCommand('promote', 'make a node a voter', 'Server promoted'),
  'operator raft demote': memberCommand('demote', 'make a node a non-voter', 'Server demoted'),
  'operator raft autopilot set-config': command({
    about: 'change the autopilot settings; nodes are never removed automatically',
    flags: {
      format: printed.format,
      'cleanup-dead-servers': isSwitch('remove dead nodes'),
      'last-contact-threshold': duration(
        'the time without contact after which a node is unhealthy',
      ),
      'dead-server-last-contact-threshold': duration(
        'the time without contact after which a node is dead',
      ),
      'max-trailing-logs': count('the number of log entries that a healthy node may lag'),
      'min-quorum': count('the minimum number of nodes'),
      'server-stabilization-time': duration('how long a new node is watched'),
    },
    async run(c) {
      const { flags } = c;
      const request = {
        cleanup_dead_servers: flags.flag('cleanup-dead-servers'),
        last_contact_threshold: flags.text('last-contact-threshold'),
        dead_server_last_contact_threshold: flags.text('dead-server-last-contact-threshold'),
        max_trailing_logs: flags.count('max-trailing-logs'),
        min_quorum: flags.count('min-quorum'),
        server_stabilization_time: flags.text('server-stabilization-time'),
      };
      const { body } = await c.api.send('POST', `${RAFT}/autopilot/configuration`, request);
      if (body !== undefined) await c.out.envelope(body);
    },
  }),
  'operator raft autopilot state': command({
    about: 'show the health of the nodes',
    flags: printed,
    request: () => ['GET', `${RAFT}/autopilot/state`],
  }),
  'operator raft autopilot get-config': command({
    about: 'show when nodes count as healthy',
    flags: printed,
    request: () => ['GET', `${RAFT}/autopilot/configuration`],
  }),
  'operator raft snapshot save': command({
    about: 'save the whole state to a file, encrypted',
    args: ['file'],
    async run(c) {
      const [file = ''] = c.args;
      const to = newDestination(file);
      await writeTo(c.io, to, await c.api.download(`${RAFT}/snapshot`));
    },
  }),
  'operator raft snapshot restore': command({
    about: 'replace the whole state with that of a file',
    args: ['file'],
    flags: {
      force: isSwitch('accept a snapshot of another vault, or with other keys', { short: 'f' }),
    },
    async run(c) {
      const [file = ''] = c.args;
      const isForced = c.flags.flag('force') === true;
      // The file is checked first, so that the server doesn't wait for one that does not exist.
      await requireReadable(file);
      // Reads the file again for each server, because a node that does not lead may have received a part before it
      // redirects.
      await c.api.upload(`${RAFT}/snapshot${isForced ? '-force' : ''}`, file, (sent) =>
        pipeline(createReadStream(homePath(file)), sent),
      );
    },
  }),
  'operator members': command({
    about: 'list the nodes with their addresses',
    flags: { format: printed.format },
    request: () => ['GET', 'sys/ha-status'],
    async print(c, body: http.Envelope<http.HaStatus>) {
      const rows = required(body.data).nodes.map((one) => [
        one.hostname,
        one.api_address,
        one.cluster_address,
        String(one.active_node),
        one.version,
      ]);
      const head = ['Host Name', 'API Address', 'Cluster Address', 'Active Node', 'Version'];
      await c.out.rows(body, head, rows);
    },
  }),
  'operator generate-root': command({
    about: 'create a root token, with enough key shares',
    args: ['[share]'],
    flags: rootFlags,
    modes: {
      init: ['otp', 'pgp-key'],
      status: [],
      cancel: ['nonce'],
      decode: ['otp'],
      'generate-otp': [],
      '': ['nonce'],
    },
    run: generateRoot,
  }),
  'operator rekey': newShares,
  // Newer versions of OpenBao call `operator rekey` by this name.
  'operator rotate-keys': newShares,
  'audit list': command({
    about: 'list the audit devices',
    flags: { format: printed.format, detailed: isSwitch('include the options of each') },
    request: () => ['GET', 'sys/audit'],
    async print(c, { data }: http.Envelope<Readonly<Record<string, http.Mount>>>) {
      const isDetailed = c.flags.flag('detailed') === true;
      const rows = Object.entries(required(data)).map(([path, { type, description, options }]) => {
        const more = isDetailed ? [JSON.stringify(options)] : [];
        return [path, type, description || 'n/a', ...more];
      });
      const more = isDetailed ? ['Options'] : [];
      await c.out.rows(data, ['Path', 'Type', 'Description', ...more], rows);
    },
  }),
  'audit enable': command({
    about: 'enable an audit device',
    args: ['type', 'data...'],
    flags: {
      path: text('its name; default: the type'),
      description: text('a description for people'),
      local: isSwitch('not on the nodes of other regions'),
    },
    async run(c) {
      const [type = '', ...pairs] = c.args;
      const path = trimSlashes(c.flags.text('path') || type);
      const options = Object.fromEntries(
        pairs.map((pair) => [pair.split('=')[0], pair.slice(pair.indexOf('=') + 1)]),
      );
      const [description, local] = [c.flags.text('description') ?? '', c.flags.flag('local')];
      await c.api.send('PUT', `sys/audit/${path}`, { type, description, options, local });
      c.out.line(`Success! Enabled the ${type} audit device at: ${path}/`);
    },
  }),
  'audit disable': command({
    about: 'disable an audit device',
    args: ['path'],
    request: (_, path) => ['DELETE', `sys/audit/${path}`],
    done: (path) => `Success! Disabled audit device (if it was enabled) at: ${path}/`,
  }),
  monitor: command({
    about: 'show the log of the server until Ctrl-C',
    flags: {
      'log-format': text('the log format', { choices: ['standard', 'json'] }),
      'log-level': text('the lowest level to show; default: info', {
        choices: ['trace', 'debug', 'info', 'warn', 'error'],
      }),
    },
    async run(c) {
      const level = c.flags.text('log-level') ?? 'info';
      const format = c.flags.text('log-format');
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

function memberCommand(action: string, about: string, done: string) {
  return command({
    about,
    args: ['node'],
    flags: { format: printed.format },
    request: (_, server_id) => ['POST', `${RAFT}/${action}`, { server_id }],
    done: () => `${done} successfully!`,
  });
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

/**
 * Starts the creation of a root token and submits shares until there are enough. The person with the last share gets
 * the token, encrypted with the OTP.
 */
async function generateRoot(c: CommandCall<keyof typeof rootFlags>): Promise<void> {
  const { flags, api, out } = c;
  const at = 'sys/generate-root';
  if (flags.flag('generate-otp') === true) {
    const otp = randomLetters(new SystemRandom(), OTP_LENGTH);
    return await out.print({ otp, otp_length: OTP_LENGTH }, () => `${otp}\n`);
  }
  const encoded = flags.text('decode');
  if (encoded !== undefined) {
    const token = uncovered(encoded, flags.text('otp') ?? '');
    return await out.print({ token }, () => `${token}\n`);
  }
  if (flags.flag('cancel') === true) {
    await api.send('DELETE', `${at}/attempt`, { nonce: flags.text('nonce') });
    return out.done('Success! Root token generation canceled (if it was started)');
  }
  const isBegun = flags.flag('init') === true;
  if (isBegun || flags.flag('status') === true) {
    const holder = flags.text('pgp-key');
    const pgp_key = holder === undefined ? undefined : pgpKeyIn(holder);
    const request = isBegun ? { otp: flags.text('otp'), pgp_key } : undefined;
    return showRoot(c, await api.fetch(isBegun ? 'PUT' : 'GET', `${at}/attempt`, request));
  }
  await showRoot(c, await api.fetch('PUT', `${at}/update`, await share(c, `${at}/attempt`)));
}

async function showRoot(c: CommandCall<never>, status: http.Ceremony): Promise<void> {
  if (await c.out.field(status)) return;
  await c.out.print(status, () =>
    keyValues({
      Nonce: status.nonce,
      Started: status.started,
      Progress: `${status.progress}/${status.required}`,
      Complete: status.complete,
      ...(status.encoded_token ? { 'Encoded Token': status.encoded_token } : {}),
      ...(status.otp ? { OTP: status.otp } : {}),
      'OTP Length': status.otp_length,
    }),
  );
}

/** Runs `operator rekey`, which starts the creation of new key shares and submits old ones until there are enough. */
async function rekey(c: CommandCall<keyof typeof rekeyFlags>): Promise<void> {
  const { flags, api, out } = c;
  const isBeside = ['recovery', 'hsm'].includes(flags.text('target') ?? '');
  const at = isBeside ? 'sys/rekey-recovery-key' : 'sys/rekey';
  const backup = isBeside ? 'sys/rekey/recovery-key-backup' : 'sys/rekey/backup';
  if (flags.flag('backup-retrieve') === true)
    return await out.envelope(await api.fetch('GET', backup));
  if (flags.flag('backup-delete') === true) {
    await api.send('DELETE', backup);
    return out.done('Success! Delete backup keys (if they existed)');
  }
  const nonce = flags.text('nonce');
  const isProof = flags.flag('verify') === true;
  if (flags.flag('cancel') === true) {
    await api.send('DELETE', `${at}/${isProof ? 'verify' : 'init'}`, { nonce });
    return out.done('Success! Canceled rekeying (if it was started)');
  }
  if (flags.flag('init') === true) {
    const request = {
      secret_shares: flags.count('key-shares') || 5,
      secret_threshold: flags.count('key-threshold') || 3,
      require_verification: isProof,
      pgp_keys: pgpKeysIn(flags.all('pgp-keys')),
      backup: flags.flag('backup'),
    };
    return showRekey(c, await api.fetch('PUT', `${at}/init`, request));
  }
  const status = `${at}/${isProof ? 'verify' : 'init'}`;
  if (flags.flag('status') === true) return showRekey(c, await api.fetch('GET', status));
  const path = `${at}/${isProof ? 'verify' : 'update'}`;
  await showRekey(c, await api.fetch('PUT', path, await share(c, status)));
}

async function showRekey(c: CommandCall<never>, status: http.Ceremony): Promise<void> {
  if (await c.out.field(status)) return;
  await c.out.print(status, () => {
    const keys = status.keys_base64 ?? [];
    if (keys.length > 0) return keys.map((key, at) => `Key ${at + 1}: ${key}\n`).join('');
    return keyValues({
      Nonce: status.nonce,
      Started: status.started,
      Complete: status.complete ?? false,
      'Rekey Progress': `${status.progress}/${status.required ?? status.t}`,
      'New Shares': status.n,
      'New Threshold': status.t,
    });
  });
}

/** Reads a share, and the nonce of the operation that it belongs to. */
async function share(c: CommandCall<'nonce'>, status: string): Promise<object> {
  const nonce = c.flags.text('nonce') ?? required(await c.api.get<http.Ceremony>(status)).nonce;
  return { key: (await hiddenArgument(c, 'Unseal Key')).trim(), nonce };
}

function uncovered(encoded: string, otp: string): string {
  const bytes = Buffer.from(encoded, 'base64');
  if (otp === '' || bytes.length !== Buffer.byteLength(otp))
    throw usageError('Error xoring token: the OTP has another length');
  const mask = Buffer.from(otp);
  return bytes.map((byte, at) => byte ^ (mask[at] ?? 0)).toString();
}
