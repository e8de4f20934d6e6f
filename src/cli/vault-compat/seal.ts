import type { http } from '../../lib/wire/index.ts';
import type { VaultCall } from './form.ts';
import { hiddenArgument } from './hidden-argument.ts';
import { pgpKeyIn, pgpKeysIn } from './pgp-keys.ts';
import { keyValues } from './printer.ts';

type InitFlag =
  | 'status'
  | `key-${'shares' | 'threshold'}`
  | `recovery-${'shares' | 'threshold' | 'pgp-keys'}`
  | 'pgp-keys'
  | 'root-token-pgp-key';

interface Leader {
  readonly ha_enabled?: boolean;
  readonly is_self?: boolean;
  readonly leader_address?: string;
  readonly leader_cluster_address?: string;
  readonly active_time?: string;
  readonly performance_standby?: boolean;
  readonly raft_committed_index?: number;
  readonly raft_applied_index?: number;
}

interface Initialized {
  readonly keys?: readonly string[];
  readonly keys_base64?: readonly string[];
  readonly recovery_keys?: readonly string[];
  readonly recovery_keys_base64?: readonly string[];
  readonly root_token: string;
}

/** Prints the seal's state. Returns 0 if the server serves, 2 if it is sealed, and otherwise 1. Scripts wait for that. */
export async function vaultStatus(c: VaultCall): Promise<number> {
  const seal = await c.api.fetch<http.SealStatus>('GET', 'sys/seal-status');
  const leader = seal.sealed ? await leaderIfKnown(c) : await c.api.get<Leader>('sys/leader');
  await printSeal(c, seal, leader);
  if (seal.sealed) return 2;
  return seal.refusal === undefined ? 0 : 1;
}

/** A server that is sealed, or has only just been unsealed, may refuse this request. */
async function leaderIfKnown(c: VaultCall): Promise<Leader | undefined> {
  return await c.api.get<Leader>('sys/leader').catch(() => undefined);
}

async function printSeal(c: VaultCall, seal: http.SealStatus, leader: Leader = {}): Promise<void> {
  const { ha_enabled: isCluster, raft_committed_index: committed } = leader;
  const progress = seal.sealed
    ? { 'Unseal Progress': `${seal.progress}/${seal.t}`, 'Unseal Nonce': seal.nonce }
    : {};
  if (await c.out.field(seal)) return;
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
      ...(isCluster && !seal.sealed ? leaderRows(leader) : {}),
      ...(committed
        ? { 'Raft Committed Index': committed, 'Raft Applied Index': leader.raft_applied_index }
        : {}),
      ...(seal.warnings ? { Warnings: seal.warnings.join('; ') } : {}),
    }),
  );
}

function leaderRows(leader: Leader): object {
  const cluster = { 'HA Cluster': leader.leader_cluster_address };
  if (leader.is_self)
    return { ...cluster, 'HA Mode': 'active', 'Active Since': leader.active_time };
  return {
    ...cluster,
    'HA Mode': 'standby',
    'Active Node Address': leader.leader_address || '<none>',
    ...(leader.performance_standby && { 'Performance Standby Node': true }),
  };
}

export async function vaultInit(c: VaultCall<InitFlag>): Promise<number | void> {
  const { options, api, out } = c;
  if (options.flag('status')) {
    const { initialized } = await api.fetch<http.SealStatus>('GET', 'sys/init');
    await out.print({ Initialized: initialized }, () =>
      initialized ? 'Vault is initialized\n' : 'Vault is not initialized\n',
    );
    return initialized ? 0 : 2;
  }
  const owner = options.text('root-token-pgp-key');
  const isRecovery = options.has('recovery-shares') || options.has('recovery-threshold');
  const body = await api.fetch<Initialized>('PUT', 'sys/init', {
    secret_shares: options.number('key-shares') ?? (isRecovery ? undefined : 5),
    secret_threshold: options.number('key-threshold') ?? (isRecovery ? undefined : 3),
    recovery_shares: options.number('recovery-shares'),
    recovery_threshold: options.number('recovery-threshold'),
    pgp_keys: pgpKeysIn(options.list('pgp-keys')),
    recovery_pgp_keys: pgpKeysIn(options.list('recovery-pgp-keys')),
    root_token_pgp_key: owner === undefined ? undefined : pgpKeyIn(owner),
  });
  const { keys = [], keys_base64: shares = [], root_token: root } = body;
  const threshold = options.number('key-threshold') ?? 3;
  const recovery = body.recovery_keys_base64 ?? [];
  const document = {
    unseal_keys_b64: shares,
    unseal_keys_hex: keys,
    unseal_shares: shares.length,
    unseal_threshold: threshold,
    recovery_keys_b64: recovery,
    recovery_keys_hex: body.recovery_keys ?? [],
    recovery_keys_shares: recovery.length,
    recovery_keys_threshold: options.number('recovery-threshold') ?? 0,
    root_token: root,
  };
  await out.print(document, () => {
    const lines = (name: string, all: readonly string[]) =>
      all.map((share, at) => `${name} Key ${at + 1}: ${share}\n`).join('');
    return `${lines('Unseal', shares)}${lines('Recovery', recovery)}\nInitial Root Token: ${root}\n`;
  });
}

export async function vaultUnseal(c: VaultCall<'reset'>): Promise<void> {
  const reset = c.options.flag('reset');
  const body = reset ? { reset } : { key: (await hiddenArgument(c, 'Unseal Key')).trim() };
  const seal = await c.api.fetch<http.SealStatus>('PUT', 'sys/unseal', body);
  await printSeal(c, seal, await leaderIfKnown(c));
}
