import { programVersion, utf8Bytes, VAULT_SPOKEN } from '../../lib/index.ts';
import type { http } from '../../wire/index.ts';
import { readTextFile } from '../input/secret-text.ts';
import { destinationOf } from '../output/destination.ts';
import { writeTo } from '../output/write-file.ts';
import { type CommandCall, command, type VaultCommands } from './command.ts';
import { CommandFailure } from './command-end.ts';
import { count, isSwitch, printed } from './flags.ts';
import { hiddenArgument } from './hidden-argument.ts';
import { pgpKey, pgpKeyIn, pgpKeys, pgpKeysIn } from './pgp-keys.ts';
import { keyValues } from './printer.ts';

const initFlags = {
  format: printed.format,
  status: isSwitch('only check whether the vault is initialised (exit status 2: not yet)'),
  'key-shares': count('the number of key shares; default: 5', { short: 'n' }),
  'key-threshold': count('the number of shares needed to unseal; default: 3', { short: 't' }),
  'recovery-shares': count('the number of recovery shares, for a vault that an HSM unseals'),
  'recovery-threshold': count('the number of recovery shares needed'),
  'pgp-keys': pgpKeys,
  'recovery-pgp-keys': pgpKeys,
  'root-token-pgp-key': pgpKey,
};

/** Commands for policies, versions, the seal and its keys. */
export const systemCommands: VaultCommands = {
  status: command({
    about: 'show the seal (exit status 0: unsealed, 2: sealed)',
    flags: printed,
    run: status,
  }),
  'policy list': command({
    about: 'list the policies',
    flags: { format: printed.format },
    request: () => ['GET', 'sys/policy'],
    print: (c, { policies }: { readonly policies: readonly string[] }) =>
      c.out.print(policies, () => `${policies.join('\n')}\n`),
  }),
  'policy read': command({
    about: 'show a policy',
    args: ['name'],
    flags: { format: printed.format },
    async run(c, name) {
      const path = `sys/policies/acl/${name}`;
      const { body } = await c.api.send<http.Envelope<{ readonly policy: string }>>('GET', path);
      if (!body?.data) throw new CommandFailure(`No policy named: ${name}`);
      const { policy } = body.data;
      await c.out.print({ policy }, () => `${policy.trim()}\n`);
    },
  }),
  'policy write': command({
    about: 'write a policy from a file, or "-" for standard input',
    args: ['name', 'file'],
    async run(c, name) {
      const [, file = ''] = c.args;
      const policy = file === '-' ? await c.io.readStdin() : readTextFile(file);
      const { body } = await c.api.send('PUT', `sys/policies/acl/${name}`, { policy });
      c.out.line(`Success! Uploaded policy: ${name}`);
      c.out.warn(body?.warnings);
    },
  }),
  'policy fmt': command({
    about: 'format a policy file',
    args: ['file'],
    isLocal: true,
    async run(c) {
      const [file = ''] = c.args;
      const { formatPolicy } = await import('../../vault/index.ts');
      const before = readTextFile(file);
      const after = formatPolicy(before);
      if (after !== before) await writeTo(c.io, destinationOf(file), [utf8Bytes(after)]);
      c.out.line(`Success! Formatted policy: ${file}`);
    },
  }),
  'policy delete': command({
    about: 'remove a policy',
    args: ['name'],
    request: (_, name) => ['DELETE', `sys/policies/acl/${name}`],
    done: (name) => `Success! Deleted policy: ${name}`,
  }),
  'version-history': command({
    about: 'list the versions that this vault has run',
    flags: { format: printed.format },
    request: () => ['GET', 'sys/version-history?list=true'],
    async print(c, body: http.Envelope<http.List<{ readonly timestamp_installed: string }>>) {
      const { keys, key_info: info } = body.data ?? {};
      if (keys === undefined) throw new CommandFailure('No version has been noted yet');
      const rows = keys.map((version) => [version, String(info?.[version]?.timestamp_installed)]);
      await c.out.rows(body, ['Version', 'Installation Time'], rows);
    },
  }),
  version: command({
    about: 'print the version of this program',
    isLocal: true,
    run: async (c) => c.out.line(`Vault v${VAULT_SPOKEN} (Strongroom ${programVersion()})`),
  }),
  'operator init': command({
    about: 'initialise a new vault; shows the root token and the key shares once',
    flags: initFlags,
    modes: { status: [] },
    run: init,
  }),
  'operator unseal': command({
    about: 'enter one key share; without it, the terminal asks',
    args: ['[share]'],
    flags: {
      ...printed,
      reset: isSwitch('discard the shares entered so far'),
      migrate: isSwitch('migrate to another seal', {
        refused: 'what opens the vault is changed with "strongroom operator slot"',
      }),
    },
    run: unseal,
  }),
  'operator seal': command({
    about: 'seal the server; it refuses all requests until it is unsealed',
    request: () => ['PUT', 'sys/seal'],
    done: () => 'Success! Vault is sealed.',
  }),
  'operator step-down': command({
    about: 'hand the leadership to another node',
    async run(c) {
      await c.api.send('PUT', 'sys/step-down');
      c.out.line(`Success! Stepped down: ${c.api.address.origin}`);
    },
  }),
  'operator key-status': command({
    about: 'show which encryption key is in use, and since when',
    flags: printed,
    request: () => ['GET', 'sys/key-status'],
  }),
  'operator rotate': command({
    about: 'create a new encryption key for new data',
    flags: { format: printed.format },
    request: () => ['PUT', 'sys/rotate'],
    done: () => 'Success! Rotated key',
  }),
};

interface Leader {
  readonly ha_enabled?: boolean;
  readonly is_self?: boolean;
  readonly leader_address?: string;
}

interface Initialized {
  readonly keys?: readonly string[];
  readonly keys_base64?: readonly string[];
  readonly recovery_keys?: readonly string[];
  readonly recovery_keys_base64?: readonly string[];
  readonly root_token: string;
}

/** Prints the seal's state. Returns 0 if the server is unsealed and 2 if it is sealed. Scripts wait for that. */
async function status(c: CommandCall<never>): Promise<number> {
  const seal = await c.api.fetch<http.SealStatus>('GET', 'sys/seal-status');
  const leader = seal.sealed ? {} : await c.api.fetch<Leader>('GET', 'sys/leader');
  return await showSeal(c, seal, leader);
}

async function showSeal(
  c: CommandCall<never>,
  seal: http.SealStatus,
  leader: Leader = {},
): Promise<number> {
  const { ha_enabled: isCluster, is_self: isActive, leader_address: address } = leader;
  const progress = seal.sealed
    ? { 'Unseal Progress': `${seal.progress}/${seal.t}`, 'Unseal Nonce': seal.nonce }
    : {};
  const cluster = isCluster
    ? { 'HA Mode': isActive ? 'active' : 'standby', 'Active Node Address': address }
    : {};
  if (await c.out.field(seal)) return seal.sealed ? 2 : 0;
  await c.out.print({ ...seal, ...leader }, () =>
    keyValues({
      'Seal Type': seal.type,
      Initialized: seal.initialized,
      Sealed: seal.sealed,
      'Total Shares': seal.n,
      Threshold: seal.t,
      ...progress,
      Version: seal.version,
      'Build Date': seal.build_date,
      'Storage Type': seal.storage_type,
      ...(seal.cluster_name ? { 'Cluster Name': seal.cluster_name } : {}),
      ...(seal.cluster_id ? { 'Cluster ID': seal.cluster_id } : {}),
      'HA Enabled': isCluster ?? false,
      ...cluster,
    }),
  );
  return seal.sealed ? 2 : 0;
}

async function init(c: CommandCall<keyof typeof initFlags>): Promise<number | void> {
  const { flags, api, out } = c;
  if (flags.flag('status') === true) {
    const { initialized } = await api.fetch<http.SealStatus>('GET', 'sys/init');
    await out.print({ initialized }, () =>
      initialized ? 'Vault is initialized\n' : 'Vault is not initialized\n',
    );
    return initialized ? 0 : 2;
  }
  const owner = flags.text('root-token-pgp-key');
  const isRecovery = flags.has('recovery-shares') || flags.has('recovery-threshold');
  const body = await api.fetch<Initialized>('PUT', 'sys/init', {
    secret_shares: flags.count('key-shares') ?? (isRecovery ? undefined : 5),
    secret_threshold: flags.count('key-threshold') ?? (isRecovery ? undefined : 3),
    recovery_shares: flags.count('recovery-shares'),
    recovery_threshold: flags.count('recovery-threshold'),
    pgp_keys: pgpKeysIn(flags.all('pgp-keys')),
    recovery_pgp_keys: pgpKeysIn(flags.all('recovery-pgp-keys')),
    root_token_pgp_key: owner === undefined ? undefined : pgpKeyIn(owner),
  });
  const { keys = [], keys_base64: shares = [], root_token: root } = body;
  const threshold = flags.count('key-threshold') ?? 3;
  const recovery = body.recovery_keys_base64 ?? [];
  const document = {
    unseal_keys_b64: shares,
    unseal_keys_hex: keys,
    unseal_shares: shares.length,
    unseal_threshold: threshold,
    recovery_keys_b64: recovery,
    recovery_keys_hex: body.recovery_keys ?? [],
    recovery_keys_shares: recovery.length,
    recovery_keys_threshold: flags.count('recovery-threshold') ?? 0,
    root_token: root,
  };
  await out.print(document, () => {
    const lines = (name: string, all: readonly string[]) =>
      all.map((share, at) => `${name} Key ${at + 1}: ${share}\n`).join('');
    return `${lines('Unseal', shares)}${lines('Recovery', recovery)}\nInitial Root Token: ${root}\n`;
  });
}

async function unseal(c: CommandCall<'reset'>): Promise<number> {
  const reset = c.flags.flag('reset') === true;
  const body = reset ? { reset } : { key: (await hiddenArgument(c, 'Unseal Key')).trim() };
  const status = await showSeal(c, await c.api.fetch<http.SealStatus>('PUT', 'sys/unseal', body));
  // An accepted share is a success, even if the server is still sealed.
  return reset ? status : 0;
}
