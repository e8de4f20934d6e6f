import type { http } from '../../wire/index.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { required } from './api.ts';
import { type CommandCall, command, type VaultCommands } from './command.ts';
import { count, duration, isSwitch, list, pairs, printed, text } from './flags.ts';
import { duration as shownDuration } from './printer.ts';

const settingFlags = {
  description: text('a description for people'),
  'default-lease-ttl': duration(
    'the default lifetime of its tokens and leases; "system": that of the server',
  ),
  'max-lease-ttl': duration('their maximum lifetime'),
  'listing-visibility': text('unauth: list it on the login page', {
    choices: ['unauth', 'hidden'],
  }),
  'audit-non-hmac-request-keys': list('a field of requests that the audit log shows in clear'),
  'audit-non-hmac-response-keys': list('a field of responses that the audit log shows in clear'),
  'passthrough-request-headers': list('a request header that is passed to it'),
  'allowed-response-headers': list('a response header that it may set'),
  options: pairs('an option of the engine or method'),
  version: count('the version of kv; 2 keeps versions of each secret'),
};
const tokenType = {
  'token-type': text('the type of tokens that it issues', {
    choices: ['default-service', 'default-batch', 'service', 'batch'],
  }),
};
const PLUGINS = 'engines and auth methods come with the server, each in one version';
const pluginVersion = { 'plugin-version': text('which version of it', { refused: PLUGINS }) };
const lockoutFlags = {
  'user-lockout-threshold': count('the number of wrong passwords that lock a user'),
  'user-lockout-duration': duration('how long the lock lasts'),
  'user-lockout-counter-reset-duration': duration(
    'the time after which wrong passwords no longer count',
  ),
  'user-lockout-disable': isSwitch('never lock users'),
};
const newMountFlags = {
  'plugin-name': text('what it is made of', { refused: PLUGINS }),
  'external-entropy-access': isSwitch('use an external source of randomness', {
    refused: 'every engine uses the random numbers of the server',
  }),
  path: text('the mount path; default: the type'),
  local: isSwitch('do not replicate it to other regions'),
  'seal-wrap': isSwitch('encrypt its data once more, with the seal'),
  'force-no-cache': isSwitch('read from storage each time'),
};

/** Commands for mounting and configuring engines and auth methods. */
export const mountCommands: VaultCommands = {
  ...commandsOf('secrets', 'sys/mounts', 'secrets engine'),
  ...commandsOf('auth', 'sys/auth', 'auth method'),
  'secrets tune': command({
    about: 'change the settings of a secrets engine',
    args: ['path'],
    flags: { ...settingFlags, ...tokenType, ...pluginVersion },
    request: (c, path) => ['POST', `sys/mounts/${path}/tune`, { ...settingsOf(c), ...configOf(c) }],
    done: (path) => `Success! Tuned the secrets engine at: ${path}/`,
  }),
  'auth tune': command({
    about: 'change the settings of an auth method',
    args: ['path'],
    flags: { ...settingFlags, ...tokenType, ...pluginVersion, ...lockoutFlags },
    request(c, path) {
      const settings = { ...settingsOf(c), ...configOf(c), user_lockout_config: lockoutOf(c) };
      return ['POST', `sys/auth/${path}/tune`, settings];
    },
    done: (path) => `Success! Tuned the auth method at: ${path}/`,
  }),
};

function commandsOf(group: 'secrets' | 'auth', base: string, what: string): VaultCommands {
  const one = group === 'auth' ? `an ${what}` : `a ${what}`;
  const whole = (path: string) => (group === 'auth' ? `auth/${path.replace(/^auth\//, '')}` : path);
  return {
    [`${group} list`]: command({
      about: `list each ${what} with its path`,
      flags: { format: printed.format, detailed: isSwitch('include ids and default lifetimes') },
      request: () => ['GET', base],
      async print(c, { data }: http.Envelope<Readonly<Record<string, http.Mount>>>) {
        const entries = Object.entries(required(data)).sort(([a], [b]) => (a < b ? -1 : 1));
        const isDetailed = c.flags.flag('detailed') === true;
        const rows = entries.map(([path, { type, accessor, description, uuid, config }]) => {
          const more = isDetailed ? [uuid, shownDuration(config?.default_lease_ttl ?? 0)] : [];
          return [path, type, accessor, description || 'n/a', ...more];
        });
        const more = isDetailed ? ['UUID', 'Default TTL'] : [];
        await c.out.rows(data, ['Path', 'Type', 'Accessor', 'Description', ...more], rows);
      },
    }),
    [`${group} enable`]: command({
      about: `enable a new ${what}`,
      args: ['type'],
      flags: { ...settingFlags, ...newMountFlags, ...tokenType, ...pluginVersion },
      async run(c, type) {
        const path = trimSlashes(c.flags.text('path') || type);
        await c.api.send('POST', `${base}/${path}`, {
          type,
          ...settingsOf(c),
          local: c.flags.flag('local'),
          seal_wrap: c.flags.flag('seal-wrap'),
          config: unlessEmpty({ ...configOf(c), force_no_cache: c.flags.flag('force-no-cache') }),
        });
        const enabled = group === 'auth' ? `${type} ${what}` : `the ${type} ${what}`;
        c.out.line(`Success! Enabled ${enabled} at: ${path}/`);
      },
    }),
    [`${group} disable`]: command({
      about: `remove ${one} and all its data`,
      args: ['path'],
      request: (_, path) => ['DELETE', `${base}/${path}`],
      done: (path) => `Success! Disabled the ${what} (if it existed) at: ${path}/`,
    }),
    [`${group} move`]: command({
      about: `move ${one} with all its data`,
      args: ['source', 'destination'],
      request: (_, from, to) => ['POST', 'sys/remount', { from: whole(from), to: whole(to) }],
      done: (from, to) => `Success! Finished moving ${what} ${from}/ to ${to}/`,
    }),
  };
}

type Settings = CommandCall<keyof typeof settingFlags | keyof typeof tokenType>;

function settingsOf({ flags }: Settings): object {
  const version = flags.text('version');
  const options = { ...flags.pairs('options'), ...(version === undefined ? {} : { version }) };
  return { description: flags.text('description'), options: unlessEmpty(options) };
}

function lockoutOf({ flags }: CommandCall<keyof typeof lockoutFlags>): object | undefined {
  return unlessEmpty({
    lockout_threshold: flags.text('user-lockout-threshold'),
    lockout_duration: flags.text('user-lockout-duration'),
    lockout_counter_reset_duration: flags.text('user-lockout-counter-reset-duration'),
    lockout_disable: flags.flag('user-lockout-disable'),
  });
}

function configOf({ flags }: Settings): object {
  return {
    default_lease_ttl: flags.text('default-lease-ttl'),
    max_lease_ttl: flags.text('max-lease-ttl'),
    listing_visibility: flags.text('listing-visibility'),
    token_type: flags.text('token-type'),
    audit_non_hmac_request_keys: flags.all('audit-non-hmac-request-keys'),
    audit_non_hmac_response_keys: flags.all('audit-non-hmac-response-keys'),
    passthrough_request_headers: flags.all('passthrough-request-headers'),
    allowed_response_headers: flags.all('allowed-response-headers'),
  };
}

/** Returns undefined for an object without any value, so that the request leaves it out. */
function unlessEmpty(fields: object): object | undefined {
  return Object.values(fields).some((value) => value !== undefined) ? fields : undefined;
}
