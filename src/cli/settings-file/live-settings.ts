import { hasCode, type Payload, StrongroomError } from '../../lib/index.ts';
import {
  fieldsFor,
  isEmpty,
  listedSettings,
  mountField,
  nameField,
  type SettingKind,
  valuesOf,
  withoutDefaults,
} from '../../vault/index.ts';
import type { Cli } from '../cli.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { eachAtOnce } from '../migration/index.ts';
import {
  CATALOGUE,
  type Entry,
  foldersOf,
  isMount,
  keyOf,
  kinds,
  kindsAt,
  type Located,
  locate,
  mountKeyOf,
  nameOf,
  parentOf,
} from './kinds.ts';
import { liveMount, mountsIn } from './mount-types.ts';
import { GeneratedIds } from './references.ts';

export const READS_AT_ONCE = 32;

export interface Target extends Located {
  /** The request that reads it. */
  readonly target: Payload;
}

interface ReadSetting extends Target {
  /** The values as the cluster has them, with generated ids. */
  readonly stored: Payload;
}

export type LiveEntry = Entry & ReadSetting;

/** A setting or folder about which nothing is known. */
export interface Unchecked {
  readonly path: string;
  readonly reason: string;
}

/** The settings of a namespace, as far as the token may list and read them. */
export class LiveSettings {
  readonly ids = new GeneratedIds();
  readonly mounts = new Map<string, string>();
  readonly isRoot: boolean;
  /** The names of the registered plug-ins, if they were read. */
  plugins: readonly string[] | undefined;
  readonly #cli: Cli;
  readonly #withKeys: boolean;
  readonly #found = new Map<string, ReadSetting>();
  readonly #unread = new Map<string, string>();
  /** The kinds of which some settings may have been missed, with the reason. */
  readonly #incomplete = new Map<SettingKind, string>();

  /** @param withKeys also lists the configurations of keys and issuers. */
  constructor(cli: Cli, { withKeys = false } = {}) {
    this.#cli = cli;
    this.#withKeys = withKeys;
    this.isRoot = cli.namespace === '';
  }

  get unchecked(): readonly Unchecked[] {
    const all = [...this.#unread].map(([path, reason]) => ({ path, reason }));
    return all.sort((a, b) => (a.path < b.path ? -1 : 1));
  }

  /** @param paths of settings whose mounts are needed, also if the token may not list mounts. */
  async readAll(paths: readonly string[] = []): Promise<void> {
    const own = kinds.filter(({ put }) => !put.engine && (this.isRoot || !put.rootNamespaceOnly));
    await this.#readFolders(own.map((kind) => ({ kind, naming: {} })));
    const found = [...this.#found.values()].map((one) => ({ ...one, values: one.stored }));
    for (const [path, type] of mountsIn(found)) this.mounts.set(path, type);
    if ([...this.#incomplete.keys()].some(isMount)) await this.#findMounts(paths);
    const folders = [...this.mounts.keys()].flatMap((mount) =>
      kindsAt(mount, this.mounts).map((kind) => ({ kind, naming: mountField(mount) })),
    );
    await this.#readFolders(folders);
  }

  /** Reads those of the settings that the lists may have missed. */
  async readNamed(settings: readonly Located[]): Promise<void> {
    const missed = settings.filter(
      ({ kind, naming }) =>
        (kind.declared.isOfKeys || this.#incomplete.has(kind) || !kind.list) &&
        !kind.declared.identifiedBy &&
        (!kind.put.engine || this.mounts.has(kind.put.mountPath(naming))),
    );
    await eachAtOnce(missed, READS_AT_ONCE, ({ kind, naming }) =>
      this.#add({ kind, naming, target: fieldsFor(kind.get, naming) }),
    );
  }

  /** Why it is unknown whether a setting that was not found exists. */
  whyUnknown({ kind, naming }: Located): string | undefined {
    if (kind.declared.identifiedBy) return this.#incomplete.get(kind);
    const isMountKnown = !kind.put.engine || this.mounts.has(kind.put.mountPath(naming));
    const key = isMountKnown ? keyOf({ kind, naming }) : mountKeyOf({ kind, naming });
    return this.#unread.get(key ?? '');
  }

  entries(): ReadonlyMap<string, LiveEntry> {
    const entries = [...this.#found.values()].map((setting): [string, LiveEntry] => {
      const values = this.ids.named(setting, setting.stored);
      const key = keyOf(setting, values);
      return [key, { ...setting, key, values }];
    });
    return new Map(entries);
  }

  /** Reads one setting, and remembers its id. Undefined if it doesn't exist. @throws StrongroomError */
  async read({ kind, naming, target }: Target): Promise<Payload | undefined> {
    const response = await this.#cli.call<string>(kind.get.name, target).catch(unlessAbsent);
    if (response === undefined) return undefined;
    const shown = valuesOf(kind, response);
    const values = isMount(kind) ? liveMount(kind, shown, response) : shown;
    const entry = { kind, naming, values, key: keyOf({ kind, naming }, values) };
    // On the wire, the empty response for a missing configuration looks like one with everything switched off.
    const isBlank = !nameField(kind) && Object.values(values).every(isEmpty);
    if (isBlank && !isEmpty(withoutDefaults(entry))) {
      const { version } = await this.history({ kind, naming, target });
      if (version === 0) return undefined;
    }
    if (nameOf(entry) !== '') this.ids.add(entry, response);
    return values;
  }

  history({ kind, target }: Target) {
    const { version } = target;
    const pluginVersion = kind === CATALOGUE && typeof version === 'string' ? version : '';
    return this.#cli.call('config.history', { path: kind.get.policyPath(target), pluginVersion });
  }

  async readPlugins(): Promise<void> {
    const list = await this.#cli.call('namespace.listPlugins', {}).catch(refusalOf);
    if (list instanceof StrongroomError) return;
    this.plugins = list.plugins.filter(({ sha256 }) => sha256).map(({ type }) => type);
  }

  async #readFolders(folders: readonly Located[]): Promise<void> {
    const targets: (readonly Target[])[] = [];
    const exported = folders.filter(({ kind }) => this.#withKeys || !kind.declared.isOfKeys);
    await eachAtOnce(exported, READS_AT_ONCE, async (folder) => {
      const { kind, naming } = folder;
      try {
        targets.push(await this.#targetsIn(folder));
      } catch (error) {
        if (hasCode(error, 'namespace.not-found')) throw error;
        const request = { ...naming, [nameField(kind) ?? '']: '', byName: true };
        this.#note(kind, (kind.list ?? kind.get).policyPath(request), refusalOf(error).message);
      }
    });
    await eachAtOnce(targets.flat(), READS_AT_ONCE, (target) => this.#add(target));
  }

  async #add(setting: Target): Promise<void> {
    const { kind, target } = setting;
    const { identifiedBy } = kind.declared;
    const path = identifiedBy ? kind.get.policyPath(target) : keyOf(setting, target);
    if (this.#found.has(path) || this.#unread.has(path)) return;
    try {
      const stored = await this.read(setting);
      if (stored === undefined) return;
      if (identifiedBy?.some((field) => !stored[field]))
        this.#unread.set(path, 'It needs a name before a file can describe it');
      else this.#found.set(path, { ...setting, stored });
    } catch (error) {
      this.#note(kind, path, refusalOf(error).message);
    }
  }

  #note(kind: SettingKind, path: string, reason: string): void {
    this.#unread.set(path, reason);
    this.#incomplete.set(kind, reason);
  }

  async #targetsIn({ kind, naming }: Located): Promise<readonly Target[]> {
    const field = nameField(kind);
    if (field === undefined) return [{ kind, naming, target: naming }];
    if (kind.list === undefined)
      throw new StrongroomError('request.unknown-operation', 'These settings have no list');
    const parent = parentOf(kind);
    const folders = parent ? await this.#targetsIn({ kind: parent, naming }) : [{ naming }];
    const targets = [];
    const send = (operation: string, request: Payload) =>
      this.#cli.call<string>(operation, request);
    for (const folder of folders)
      for await (const target of listedSettings(send, kind, folder.naming)) targets.push(target);
    return targets;
  }

  async #findMounts(paths: readonly string[]): Promise<void> {
    for (const path of paths) {
      if (locate(path, this.mounts) || foldersOf(path).some((one) => this.mounts.has(one)))
        continue;
      const mount = await this.#cli.call('namespace.findMount', { path }).catch(refusalOf);
      if (!(mount instanceof StrongroomError)) this.mounts.set(trimSlashes(mount.path), mount.type);
    }
  }
}

/** Returns the refusal of one request. @throws any failure that further requests would have too. */
export function refusalOf(error: unknown): StrongroomError {
  if (!(error instanceof StrongroomError)) throw error;
  const isGeneral =
    /^(?:client\.|cli\.|raft\.|namespace\.(?:locked|mov))/.test(error.code) ||
    error.traits.grpc === 'CANCELLED';
  if (isGeneral || hasCode(error, 'seal.sealed', 'auth.bad-token')) throw error;
  return error;
}

/** Some reads report a missing record with status 400, as Vault does. */
function unlessAbsent(error: unknown): undefined {
  const { traits, code } = refusalOf(error);
  if (traits.grpc === 'NOT_FOUND' || code === 'request.invalid') return undefined;
  throw error;
}
