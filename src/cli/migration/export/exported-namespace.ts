import { setMaxListeners } from 'node:events';
import type { VaultHttp } from '../../../client/vault-http/index.ts';
import {
  invalidRequest,
  type Payload,
  parseExactly,
  RequestPace,
  utf8Text,
  waitingClock,
} from '../../../lib/index.ts';
import type { CallOperation, ResponseOf } from '../../../lib/wire/index.ts';
import { eachAtOnce } from '../each-at-once.ts';
import type { Findings, Tally } from '../findings.ts';
import { isItemFailure } from '../item-failure.ts';
import { type Mounted, mountsThere } from '../settings/mounts.ts';
import { SourceVault } from '../source-vault.ts';
import { SourceWindow } from '../source-window.ts';

export const AT_ONCE = 16;

/** Calls operations of a cluster. */
export interface Calls {
  readonly call: CallOperation<[]>;
}

/** An export that reads through ordinary operations, so that policies and the audit log apply to each item. */
export interface ExportOptions {
  /** The HTTP API of this cluster. */
  readonly source: VaultHttp;
  /** Calls operations of this cluster in a namespace. */
  callsIn(namespace: string): Calls;
  readonly scope: Pick<ResponseOf<'export.begin'>, 'namespace' | 'mount' | 'folder' | 'type'>;
  /** The namespace of the caller's token. */
  readonly home: string;
  /** The id of the custodians' consent. Without it, no protected key leaves. */
  readonly consent: string | undefined;
  readonly findings: Findings;
  readonly signal: AbortSignal;
}

/** What became of an item. */
export type Became = Exclude<keyof Tally, 'what' | 'found'>;

/** The part of one namespace that an export contains. */
export class ExportedNamespace {
  /** Its path below the namespace at which the export begins. */
  readonly below: string;
  readonly source: SourceVault;
  readonly calls: Calls;
  readonly options: ExportOptions;

  private constructor(options: ExportOptions, source: SourceVault, below: string) {
    this.options = options;
    this.source = source;
    this.below = below;
    this.calls = options.callsIn(source.namespace);
  }

  static top(options: ExportOptions): ExportedNamespace {
    // The signal's limit of listeners is lifted, because many parallel requests listen to it.
    setMaxListeners(0, options.signal);
    const pace = {
      window: new SourceWindow({ min: AT_ONCE / 4, max: AT_ONCE }, waitingClock),
      limit: new RequestPace({ perSecondMax: Number.POSITIVE_INFINITY, savedMs: 0 }, waitingClock),
    };
    const { source, signal, scope, home } = options;
    const vault = new SourceVault(source, pace, signal, scope.namespace, home);
    return new ExportedNamespace(options, vault, '');
  }

  inside(name: string): ExportedNamespace {
    const source = this.source.in(this.fullPath(name));
    return new ExportedNamespace(this.options, source, joined(this.below, name));
  }

  /** Whether the export has the namespace's policies, identities and inner namespaces. */
  get isWhole(): boolean {
    return this.options.scope.mount === '';
  }

  fullPath(path: string): string {
    return joined(this.source.namespace, path);
  }

  async mounts(): Promise<readonly Mounted[]> {
    const { mount, type } = this.options.scope;
    if (mount === '')
      return [
        ...(await mountsThere(this.source, 'sys/mounts')),
        ...(await mountsThere(this.source, 'sys/auth')),
      ];
    if (type === 'kv' || type === 'kv1') {
      // The reader of a folder may have no right to the table of mounts.
      const found = await this.source.read<Mounted['inSource']>(`sys/internal/ui/mounts/${mount}`);
      if (found !== undefined)
        return [
          { at: mount, type: 'kv', isVersioned: type === 'kv', accessor: '', inSource: found },
        ];
    }
    const all = await mountsThere(
      this.source,
      mount.startsWith('auth/') ? 'sys/auth' : 'sys/mounts',
    );
    const found = all.filter(({ at }) => at === mount);
    if (found.length > 0) return found;
    throw invalidRequest('Cannot export a built-in mount alone: export its namespace');
  }

  /** The names in a list; one empty name for an item that is in no list. */
  async *names(at: string, list: string | undefined): AsyncGenerator<string> {
    if (list === undefined) yield '';
    else for await (const { name } of this.source.namesIfAny(`${at}/${list}`)) yield name;
  }

  async innerNames(): Promise<readonly string[]> {
    const names: string[] = [];
    if (this.isWhole)
      for await (const name of this.names('sys', 'namespaces')) names.push(name.replace(/\/$/, ''));
    return names;
  }

  /** The paths of the exported secrets below their mount. A folder that can't be listed is reported. */
  async *secrets(mount: string, isVersioned: boolean, folder?: string): AsyncGenerator<string> {
    const top = this.options.scope.folder;
    const at = folder ?? (top === '' ? '' : `${top}/`);
    try {
      for await (const { name } of this.source.names(
        `${mount}/${isVersioned ? 'metadata/' : ''}${at}`,
      ))
        if (name.endsWith('/')) yield* this.secrets(mount, isVersioned, at + name);
        else yield at + name;
    } catch (error) {
      this.failed(`${mount}/${at}`, error);
    }
  }

  /** Reads an item that a list has named. @throws StrongroomError if the response has no data. */
  async listed<Data = Payload>(path: string): Promise<Data> {
    const data = await this.source.read<Data>(path);
    if (data !== undefined) return data;
    throw invalidRequest('it was deleted during the export, or reading it needs an approval');
  }

  /** Reads a version of a secret. A token that may read only some of its fields is refused. */
  async version(mount: string, path: string, version: number): Promise<unknown> {
    const request = { mount, path, version, allFields: true };
    const { data } = await this.calls.call('kv.get', request);
    if (data !== undefined) return parseExactly(utf8Text(data));
    throw invalidRequest(`its version ${version} was deleted during the export`);
  }

  /**
   * Reads the key or write-only secret of an item, as fields of Vault's API.
   * @returns the reason if it can't leave, and undefined if the item has none.
   */
  async protectedPart(at: string, item: string): Promise<Payload | string | undefined> {
    const { consent } = this.options;
    if (consent === undefined) return NEEDS_CONSENT;
    const { fields, withheld } = await this.calls.call('export.protectedPart', {
      consent,
      at,
      item,
    });
    if (withheld !== '') return withheld;
    return fields === '' ? undefined : (parseExactly(fields) as Payload);
  }

  /** Reads a transit key with all its versions, like `protectedPart`. A key that allows backups needs no consent. */
  async transitKey(at: string, name: string, key: Payload): Promise<Payload | string | undefined> {
    if (key['exportable'] !== true || key['allow_plaintext_backup'] !== true)
      return await this.protectedPart(at, `keys/${name}`);
    const { backup, omission } = await this.listed(`${at}/backup/${name}`);
    return typeof omission === 'string' ? omission : { backup };
  }

  /** Works through items of one kind and counts them. The failure of one is reported, and doesn't stop the others. */
  async each<Item>(
    what: string,
    items: AsyncIterable<Item> | Iterable<Item>,
    pathOf: (item: Item) => string,
    work: (item: Item) => Promise<Became | undefined>,
  ): Promise<void> {
    const tally = this.options.findings.tally(this.fullPath(what));
    await eachAtOnce(items, AT_ONCE, async (item) => {
      const became = await work(item).catch((error: unknown) => this.failed(pathOf(item), error));
      if (became === undefined) return;
      tally.found++;
      tally[became]++;
    }).catch((error: unknown) => this.failed(what, error));
  }

  /** Reports something that the export should have contained. */
  fault(path: string, why: string, next?: string): 'left' {
    const remark = { path: this.fullPath(path), why, isFault: true };
    this.options.findings.remark(next === undefined ? remark : { ...remark, next });
    return 'left';
  }

  /** Reports something that no export of this kind contains. */
  remark(path: string, why: string): void {
    this.options.findings.remark({ path: this.fullPath(path) || '/', why });
  }

  /** Reports something about the target that the operator should check. */
  warn(path: string, why: string): void {
    const warning = { path: this.fullPath(path) || '/', why, isWarning: true };
    this.options.findings.remark(warning);
  }

  /** Reports the failure of one item. @throws the error if it affects the whole export. */
  failed(path: string, error: unknown): 'left' {
    if (!isItemFailure(error) || String(error.code) === 'export.no-consent') throw error;
    return this.fault(path, error.message);
  }
}

export const NEEDS_CONSENT =
  "its key or write-only secret leaves only with the custodians' consent: use --with-keys";

export function joined(above: string, below: string): string {
  return [above, below].filter((one) => one !== '').join('/');
}

/** The path at which a mount is created. */
export function mountPath({ at }: Pick<Mounted, 'at'>): string {
  return at.startsWith('auth/') ? `sys/${at}` : `sys/mounts/${at}`;
}
