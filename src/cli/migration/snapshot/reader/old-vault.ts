/** Finds the namespaces and mounts in a snapshot. */
import type { OldMount, OldNamespace } from '../converter.ts';
import type { Archive } from './archive.ts';
import { badSnapshot } from './bad-snapshot.ts';
import { OldBarrier, type OldSeal, parseJson, unseal } from './old-barrier.ts';
import { OldStorage } from './old-storage.ts';

/** The seal of the vault, or of a namespace that has its own. */
export interface SealFacts {
  /** The namespace's path; "" for the vault itself. */
  readonly namespace: string;
  /** "shamir", or the type of an auto-unseal, such as "awskms". */
  readonly type: string;
  /** For "shamir": how many shares are needed. */
  readonly threshold: number;
}

/** Gets the key of a seal from people, or from an HSM or key service. Undefined leaves a namespace out. */
export type SealSource = (facts: SealFacts) => Promise<(OldSeal & AsyncDisposable) | undefined>;

/** The stored settings of a mount. */
export interface MountEntry {
  readonly table: string;
  readonly path: string;
  readonly type: string;
  readonly description: string;
  readonly uuid: string;
  readonly backend_aware_uuid?: string;
  readonly accessor: string;
  readonly options: Readonly<Record<string, string>> | null;
  readonly seal_wrap?: boolean;
  readonly local?: boolean;
  readonly external_entropy_access?: boolean;
  readonly plugin_version?: string;
  readonly running_sha256?: string;
  readonly tainted?: boolean;
  readonly namespace_id?: string;
  readonly config: {
    /** Early releases have the type "plugin", and this name. */
    readonly plugin_name?: string;
    readonly default_lease_ttl?: number;
    readonly max_lease_ttl?: number;
    readonly force_no_cache?: boolean;
    readonly listing_visibility?: string;
    readonly token_type?: number | string;
    readonly audit_non_hmac_request_keys?: readonly string[];
    readonly audit_non_hmac_response_keys?: readonly string[];
    readonly passthrough_request_headers?: readonly string[];
    readonly allowed_response_headers?: readonly string[];
    readonly user_lockout_config?: {
      readonly lockout_threshold?: number;
      readonly lockout_duration?: number;
      readonly lockout_counter_reset?: number;
      readonly disable_lockout?: boolean;
    };
  };
}

interface NamespaceEntry {
  readonly id: string;
  readonly uuid: string;
  readonly path: string;
  readonly tainted?: boolean;
  readonly unlock_key?: string;
  readonly custom_metadata?: Readonly<Record<string, string>> | null;
}

export interface FoundMount extends OldMount {
  readonly entry: MountEntry;
}

export interface FoundNamespace extends OldNamespace {
  readonly mounts: readonly FoundMount[];
  readonly children: readonly ChildNamespace[];
}

export interface ChildNamespace {
  readonly name: string;
  readonly entry: NamespaceEntry;
  /** Undefined if it has a seal of its own that wasn't opened. */
  readonly found: FoundNamespace | undefined;
}

export interface OldVault extends Disposable {
  readonly clusterId: string;
  readonly index: number;
  readonly root: FoundNamespace;
}

/**
 * Opens all seals, and proves with the vault's own that the snapshot is unchanged.
 * @throws StrongroomError `cli.invalid-file`, and what `sealOf` throws.
 */
export async function openOldVault(archive: Archive, sealOf: SealSource): Promise<OldVault> {
  const barriers: OldBarrier[] = [];
  const close = () => {
    for (const barrier of barriers) barrier[Symbol.dispose]();
  };
  try {
    const opening = { archive, sealOf, barriers };
    const barrier = await openSeal(opening, '', '');
    if (barrier === undefined) throw badSnapshot('its seal was not opened');
    const storage = new OldStorage(archive.state, barrier, '');
    const clusterId = storage.json<{ readonly id: string }>('core/cluster/local/info')?.id;
    if (clusterId === undefined) throw badSnapshot('it has no cluster id');
    const top = { path: '', id: 'root', product: productOf(storage), parent: undefined };
    const root = await openNamespace(opening, barrier, storage, top);
    return { clusterId, index: archive.index, root, [Symbol.dispose]: close };
  } catch (error) {
    close();
    throw error;
  }
}

interface Opening {
  readonly archive: Archive;
  readonly sealOf: SealSource;
  readonly barriers: OldBarrier[];
}

/** @param above the barrier of the namespace above, which has encrypted the settings of this seal. */
async function openSeal(
  { archive, sealOf, barriers }: Opening,
  namespace: string,
  base: string,
  above?: OldBarrier,
) {
  const path = `${base}core/seal-config`;
  const config = archive.state.get(path);
  if (config === undefined) throw badSnapshot('it has no seal, so its vault was not initialized');
  const { type, secret_threshold: threshold } = parseJson<{
    readonly type?: string;
    readonly secret_threshold: number;
  }>(above?.decrypt(path, config) ?? config);
  const facts = { namespace, type: type || 'shamir', threshold };
  await using seal = await sealOf(facts);
  if (seal === undefined) return undefined;
  const barrier = await OldBarrier.open(archive.state, base, seal);
  if (barrier === undefined) {
    const what = facts.type === 'shamir' ? 'the shares do not' : 'the key does not';
    throw badSnapshot(`${what} open ${namespace === '' ? 'it' : `its namespace ${namespace}`}`);
  }
  barriers.push(barrier);
  if (base === '' && linesOf(await unseal(archive.sealedSums, seal)) !== linesOf(archive.sums))
    throw badSnapshot('its seal does not confirm its checksums, so it was changed');
  return barrier;
}

/** Sorts the lines of checksums, because each of the two lists is written in a random order. */
function linesOf(sums: Buffer | undefined): string | undefined {
  return sums?.toString().split('\n').sort().join('\n');
}

async function openNamespace(
  opening: Opening,
  barrier: OldBarrier,
  storage: OldStorage,
  facts: Pick<OldNamespace, 'path' | 'id' | 'product' | 'parent'>,
): Promise<FoundNamespace> {
  const [mounts, children]: [FoundMount[], ChildNamespace[]] = [[], []];
  const arrived = new Set<string>();
  const namespace: FoundNamespace = {
    ...facts,
    storage,
    mounts,
    children,
    arrived,
    accessorHere(accessor) {
      const mount = mounts.find((one) => one.accessor === accessor);
      if (mount === undefined || !arrived.has(mount.at)) return undefined;
      return mount.type === 'token' ? 'token_own' : accessor;
    },
  };
  mounts.push(...mountEntries(storage, facts.id).map((entry) => mountOf(namespace, entry)));
  const { state } = opening.archive;
  for (const stored of storage.entries('core/namespaces/')) {
    const entry = stored.json<NamespaceEntry>();
    if (entry.tainted === true) continue;
    const [path, base] = [entry.path.replace(/\/$/, ''), `namespaces/${entry.uuid}/`];
    const hasSeal = state.get(`${base}core/keyring`) !== undefined;
    const own = hasSeal ? await openSeal(opening, path, base, barrier) : barrier;
    const inner = { path, id: entry.id, product: facts.product, parent: namespace };
    const found =
      own && (await openNamespace(opening, own, new OldStorage(state, own, base), inner));
    children.push({ name: path.split('/').at(-1) ?? '', entry, found });
  }
  return namespace;
}

/** Reads the mount tables. Each is one entry in Vault, and one entry for each mount in OpenBao. */
function mountEntries(storage: OldStorage, namespaceId: string): readonly MountEntry[] {
  return ['mounts', 'local-mounts', 'auth', 'local-auth']
    .flatMap((table) => {
      const single = [...storage.entries(`core/${table}/`)].map((one) => one.json<MountEntry>());
      const whole = storage.json<{ readonly entries: readonly MountEntry[] | null }>(
        `core/${table}`,
      );
      return single.length > 0 ? single : (whole?.entries ?? []);
    })
    .filter((entry) => {
      if ((entry.namespace_id || 'root') === namespaceId) return entry.tainted !== true;
      throw badSnapshot('its namespaces have the layout of Vault Enterprise, which is not known');
    })
    .sort((a, b) => (a.path < b.path ? -1 : 1));
}

function mountOf(namespace: FoundNamespace, entry: MountEntry): FoundMount {
  const isMethod = entry.table === 'auth';
  const type =
    (entry.type === 'plugin' && entry.config.plugin_name) || entry.type.replace(/^ns_/, '');
  const folder = `${isMethod ? 'auth' : 'logical'}/${entry.uuid}/`;
  const builtIn = { system: 'sys/', token: 'sys/token/' }[type];
  return {
    entry,
    at: `${isMethod ? 'auth/' : ''}${entry.path.replace(/\/$/, '')}`,
    type,
    accessor: entry.accessor,
    options: entry.options ?? {},
    backendUuid: entry.backend_aware_uuid ?? '',
    storage: namespace.storage.within(builtIn ?? folder),
    namespace,
  };
}

/** Tells the products apart, because some numbers differ. OpenBao marks the versions of its built-in plug-ins. */
function productOf(storage: OldStorage): OldNamespace['product'] {
  const marks = mountEntries(storage, 'root').map((entry) =>
    'running_plugin_version' in entry ? String(entry.running_plugin_version) : '',
  );
  if (storage.has('core/root-key') || marks.some((mark) => mark.endsWith('builtin.bao')))
    return 'openbao';
  if (storage.has('core/master')) return 'vault';
  throw badSnapshot('it is not known whether Vault or OpenBao has written it');
}
