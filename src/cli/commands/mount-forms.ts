import type { http } from '../../lib/wire/index.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../input/flag.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { printed, type VaultFlags } from '../vault-compat/flags.ts';
import { type VaultCall, vaultForm } from '../vault-compat/form.ts';
import { onDemand } from '../vault-compat/on-demand.ts';

const settingFlags = {
  description: flag.text('a human-readable description'),
  'default-lease-ttl': flag.duration(
    `the default TTL of its tokens and leases; "system": the server's default`,
  ),
  'max-lease-ttl': flag.duration('their maximum TTL'),
  'listing-visibility': flag.text('unauth: list it on the login page', {
    choices: ['unauth', 'hidden'],
  }),
  'audit-non-hmac-request-keys': flag.list('a request field that the audit log does not hash'),
  'audit-non-hmac-response-keys': flag.list('a response field that the audit log does not hash'),
  'passthrough-request-headers': flag.list('a request header that is passed to it'),
  'allowed-response-headers': flag.list('a response header that it may set'),
  'allowed-managed-keys': flag.list('a managed key that it may use'),
  options: flag.pairs('an option of the engine or method'),
  version: flag.count('the version of kv; 2 keeps versions of each secret'),
};
const tokenType = {
  'token-type': flag.text('the type of tokens that it issues', {
    choices: ['default-service', 'default-batch', 'service', 'batch'],
  }),
};
const pluginVersion = { 'plugin-version': flag.text('the version of an external plug-in') };
const lockoutFlags = {
  'user-lockout-threshold': flag.count('the number of failed logins that lock a user out'),
  'user-lockout-duration': flag.duration('how long the lockout lasts'),
  'user-lockout-counter-reset-duration': flag.duration(
    'the time after which the count of failed logins is reset',
  ),
  'user-lockout-disable': flag.switch('disable user lockout'),
};
const newMountFlags = {
  'plugin-name': flag.text('the name of an external plug-in, if the type is "plugin"'),
  'external-entropy-access': flag.switch('use an external source of randomness', {
    refused: 'every engine uses the random numbers of the server',
  }),
  path: flag.text('the mount path; default: the type'),
  local: flag.switch('do not replicate it to other regions'),
  'seal-wrap': flag.switch('seal-wrap its data: encrypt it again with the seal'),
  'force-no-cache': flag.switch('disable caching'),
};

/** The forms of `vault secrets` or `vault auth`, which differ only in their paths and words. */
export function mountForms(group: 'secrets' | 'auth') {
  const [base, what] =
    group === 'auth' ? ['sys/auth', 'auth method'] : ['sys/mounts', 'secrets engine'];
  const one = group === 'auth' ? `an ${what}` : `a ${what}`;
  const lockout = group === 'auth' ? lockoutFlags : {};
  const tuneFlags: VaultFlags = { ...settingFlags, ...tokenType, ...pluginVersion, ...lockout };
  const whole = (path: string) => (group === 'auth' ? `auth/${path.replace(/^auth\//, '')}` : path);
  return {
    list: vaultForm({
      about: `list each ${what} with its path`,
      flags: { format: printed.format, detailed: flag.switch('include all settings') },
      failure: group === 'auth' ? 'listing enabled authentications' : 'listing secrets engines',
      run: onDemand(group === 'auth' ? 'listAuthMethods' : 'listEngines'),
    }),
    enable: vaultForm({
      about: `enable a new ${what}`,
      flags: { ...settingFlags, ...newMountFlags, ...tokenType, ...pluginVersion },
      failure: group === 'auth' ? 'enabling $1 auth' : 'enabling',
      async run(c, given) {
        const type = c.options.text('plugin-name') || given;
        if (given !== 'plugin' && given !== type)
          throw usageError(`The flag -plugin-name needs the type "plugin", not "${given}"`);
        const path = trimSlashes(c.options.text('path') || type);
        await c.api.send('POST', `${base}/${path}`, {
          type,
          ...settingsOf(c),
          local: c.options.value('local'),
          seal_wrap: c.options.value('seal-wrap'),
          config: unlessEmpty({
            ...configOf(c),
            force_no_cache: c.options.value('force-no-cache'),
          }),
        });
        const enabled = group === 'auth' ? `${type} ${what}` : `the ${type} ${what}`;
        c.out.line(`Success! Enabled ${enabled} at: ${path}/`);
      },
    }),
    disable: vaultForm({
      about: `remove ${one} and all its data`,
      failure: `disabling ${what} at $1`,
      request: (_, path) => ['DELETE', `${base}/${path}`],
      done: (path) => `Success! Disabled the ${what} (if it existed) at: ${path}/`,
    }),
    move: vaultForm({
      about: `move ${one} with all its data`,
      args: ['<source>', '<destination>'],
      failure: group === 'auth' ? undefined : 'moving secrets engine $1 to $2',
      request: (_, from, to) => ['POST', 'sys/remount', { from: whole(from), to: whole(to) }],
      async print({ args, out }, { data }: http.Envelope<{ readonly migration_id: string }>) {
        const [from, to] = args.map(trimSlashes);
        const named = `moving ${what} ${from}/ to ${to}/, with migration ID ${data?.migration_id}`;
        out.line(`Started ${named}\nSuccess! Finished ${named}`);
      },
    }),
    tune: vaultForm({
      about: `change the settings of ${one}`,
      args: ['<path>'],
      flags: tuneFlags,
      failure: `tuning ${what} $1`,
      request: (c, path) => [
        'POST',
        `${base}/${path}/tune`,
        { ...settingsOf(c), ...configOf(c), user_lockout_config: lockoutOf(c) },
      ],
      done: (path) => `Success! Tuned the ${what} at: ${path}/`,
    }),
  };
}

type Settings = VaultCall<
  keyof typeof settingFlags | keyof typeof tokenType | keyof typeof pluginVersion
>;

function settingsOf({ options }: Settings): object {
  const version = options.text('version');
  const all = { ...options.pairs('options'), ...(version === undefined ? {} : { version }) };
  return { description: options.text('description'), options: unlessEmpty(all) };
}

function lockoutOf({ options }: VaultCall<keyof typeof lockoutFlags>): object | undefined {
  return unlessEmpty({
    lockout_threshold: options.text('user-lockout-threshold'),
    lockout_duration: options.text('user-lockout-duration'),
    lockout_counter_reset_duration: options.text('user-lockout-counter-reset-duration'),
    lockout_disable: options.value('user-lockout-disable'),
  });
}

function configOf({ options }: Settings): object {
  return {
    default_lease_ttl: options.text('default-lease-ttl'),
    max_lease_ttl: options.text('max-lease-ttl'),
    listing_visibility: options.text('listing-visibility'),
    plugin_version: options.text('plugin-version'),
    token_type: options.text('token-type'),
    audit_non_hmac_request_keys: options.value('audit-non-hmac-request-keys'),
    audit_non_hmac_response_keys: options.value('audit-non-hmac-response-keys'),
    passthrough_request_headers: options.value('passthrough-request-headers'),
    allowed_managed_keys: options.value('allowed-managed-keys'),
    allowed_response_headers: options.value('allowed-response-headers'),
  };
}

/** Returns undefined for an object without any value, so that the request leaves it out. */
function unlessEmpty(fields: object): object | undefined {
  return Object.values(fields).some((value) => value !== undefined) ? fields : undefined;
}
