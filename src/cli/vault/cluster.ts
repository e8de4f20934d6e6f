import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { homePath, randomLetters, SystemRandom } from '../../lib/index.ts';
import type { http } from '../../wire/index.ts';
import { unreadable } from '../errors/file-trouble.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { newDestination, writeTo } from '../output/write-file.ts';
import { required } from './api.ts';
import { type CommandCall, command, type VaultCommands } from './command.ts';
import { CommandEnd } from './command-end.ts';
import { count, duration, isSwitch, printed, text } from './flags.ts';
import { hiddenArgument } from './hidden-argument.ts';
import { pgpKey, pgpKeyIn, pgpKeys, pgpKeysIn } from './pgp-keys.ts';
import { keyValues } from './printer.ts';

const RAFT = 'sys/storage/raft';
const OTP_LENGTH = 28;

const nonce = text('which attempt it is for');
const rootFlags = {
  ...printed,
  init: isSwitch('begin'),
  status: isSwitch('say how far it is'),
  cancel: isSwitch('give it up'),
  'generate-otp': isSwitch('make a one-time password'),
  decode: text('uncover a token that came covered by one'),
  otp: text('that password'),
  'pgp-key': pgpKey,
  'recovery-token': isSwitch('a token for a server in recovery mode', {
    refused: 'no server has such a mode: see "strongroom operator recover"',
  }),
  nonce,
};
const rekeyFlags = {
  ...printed,
  init: isSwitch('begin'),
  status: isSwitch('say how far it is'),
  cancel: isSwitch('give it up'),
  'key-shares': count('into how many shares; 5', { short: 'n' }),
  'key-threshold': count('how many of them open the vault; 3', { short: 't' }),
  verify: isSwitch('the new shares count once they have been given, as a proof'),
  target: text('which key shares: those that unseal the vault, or those in addition to an HSM', {
    choices: ['barrier', 'recovery', 'hsm'],
  }),
  'pgp-keys': pgpKeys,
  backup: isSwitch('keep the encrypted shares with the server, too'),
  'backup-retrieve': isSwitch('show what is kept'),
  'backup-delete': isSwitch('delete what is kept'),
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
  'operator raft promote': memberCommand('promote', 'have a node vote', 'Server promoted'),
  'operator raft demote': memberCommand('demote', 'make a node a non-voter', 'Server demoted'),
  'operator raft autopilot set-config': command({
    about: 'change this; nodes are never removed automatically',
    flags: {
      format: printed.format,
      'cleanup-dead-servers': isSwitch('take out nodes that are gone'),
      'last-contact-threshold': duration('after which silence a node is not well'),
      'dead-server-last-contact-threshold': duration('after which silence it is gone'),
      'max-trailing-logs': count('how far behind a node that is well may be'),
      'min-quorum': count('how many nodes stay at least'),
      'server-stabilization-time': duration('how long a new node is watched'),
    },
    async run(c) {
      const { flags } = c;
      const asked = {
        cleanup_dead_servers: flags.flag('cleanup-dead-servers'),
        last_contact_threshold: flags.text('last-contact-threshold'),
        dead_server_last_contact_threshold: flags.text('dead-server-last-contact-threshold'),
        max_trailing_logs: flags.count('max-trailing-logs'),
        min_quorum: flags.count('min-quorum'),
        server_stabilization_time: flags.text('server-stabilization-time'),
      };
      const { body } = await c.api.send('POST', `${RAFT}/autopilot/configuration`, asked);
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
    flags: { force: isSwitch('also that of another vault, or with other keys', { short: 'f' }) },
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
    flags: { format: printed.format, detailed: isSwitch('with how each is set') },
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
    about: 'write the audit log to another place',
    args: ['type', 'data...'],
    flags: {
      path: text('its name; the type when absent'),
      description: text('what it is for'),
      local: isSwitch('not on the nodes of other regions'),
    },
    async run(c) {
      const [type = '', ...given] = c.args;
      const path = trimSlashes(c.flags.text('path') || type);
      const options = Object.fromEntries(
        given.map((pair) => [pair.split('=')[0], pair.slice(pair.indexOf('=') + 1)]),
      );
      const [description, local] = [c.flags.text('description') ?? '', c.flags.flag('local')];
      await c.api.send('PUT', `sys/audit/${path}`, { type, description, options, local });
      c.out.line(`Success! Enabled the ${type} audit device at: ${path}/`);
    },
  }),
  'audit disable': command({
    about: 'end an audit device',
    args: ['path'],
    request: (_, path) => ['DELETE', `sys/audit/${path}`],
    done: (path) => `Success! Disabled audit device (if it was enabled) at: ${path}/`,
  }),
  monitor: command({
    about: 'show the log of the server until Ctrl-C',
    flags: {
      'log-format': text('how a line looks', { choices: ['standard', 'json'] }),
      'log-level': text('from which level on; info', {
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
    const asked = isBegun ? { otp: flags.text('otp'), pgp_key } : undefined;
    return showRoot(c, await api.fetch(isBegun ? 'PUT' : 'GET', `${at}/attempt`, asked));
  }
  await showRoot(c, await api.fetch('PUT', `${at}/update`, await share(c, `${at}/attempt`)));
}

async function showRoot(c: CommandCall<never>, shown: http.Ceremony): Promise<void> {
  if (await c.out.field(shown)) return;
  await c.out.print(shown, () =>
    keyValues({
      Nonce: shown.nonce,
      Started: shown.started,
      Progress: `${shown.progress}/${shown.required}`,
      Complete: shown.complete,
      ...(shown.encoded_token ? { 'Encoded Token': shown.encoded_token } : {}),
      ...(shown.otp ? { OTP: shown.otp } : {}),
      'OTP Length': shown.otp_length,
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
    const asked = {
      secret_shares: flags.count('key-shares') || 5,
      secret_threshold: flags.count('key-threshold') || 3,
      require_verification: isProof,
      pgp_keys: pgpKeysIn(flags.all('pgp-keys')),
      backup: flags.flag('backup'),
    };
    return showRekey(c, await api.fetch('PUT', `${at}/init`, asked));
  }
  const status = `${at}/${isProof ? 'verify' : 'init'}`;
  if (flags.flag('status') === true) return showRekey(c, await api.fetch('GET', status));
  const place = `${at}/${isProof ? 'verify' : 'update'}`;
  await showRekey(c, await api.fetch('PUT', place, await share(c, status)));
}

async function showRekey(c: CommandCall<never>, shown: http.Ceremony): Promise<void> {
  if (await c.out.field(shown)) return;
  await c.out.print(shown, () => {
    const keys = shown.keys_base64 ?? [];
    if (keys.length > 0) return keys.map((key, at) => `Key ${at + 1}: ${key}\n`).join('');
    return keyValues({
      Nonce: shown.nonce,
      Started: shown.started,
      Complete: shown.complete ?? false,
      'Rekey Progress': `${shown.progress}/${shown.required ?? shown.t}`,
      'New Shares': shown.n,
      'New Threshold': shown.t,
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
    throw new CommandEnd(1, 'Error xoring token: the OTP has another length');
  const mask = Buffer.from(otp);
  return bytes.map((byte, at) => byte ^ (mask[at] ?? 0)).toString();
}
