import { jsonOf, membersOf, type StoredSecret } from '../../formats/secret-files/index.ts';
import { hasCode, StrongroomError, utf8Bytes, utf8Text } from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import { folderPath } from '../input/secret-path.ts';

const PAGE = 1000;

/** The secret or folder that an import or export names, in either KV engine. Paths are relative to it. */
export class StoredSecrets {
  readonly #cli: Cli;
  readonly #mount: string;
  readonly #inside: string;
  readonly hasVersions: boolean;
  readonly isFolder: boolean;

  private constructor(cli: Cli, mount: string, inside: string, hasVersions: boolean) {
    this.#cli = cli;
    this.#mount = mount;
    this.#inside = inside;
    this.hasVersions = hasVersions;
    this.isFolder = inside === '' || inside.endsWith('/');
  }

  /** @param typed a folder ends with "/". */
  static async open(cli: Cli, typed: string): Promise<StoredSecrets> {
    const { mount, path } = folderPath(typed, cli.options.text('mount'));
    const whole = `${mount}/${path}`;
    const found = await cli.call(
      'namespace.findMount',
      { path: whole.replace(/\/$/, '') },
      { path: mount, type: 'kv' },
    );
    const at = found.path.replace(/\/$/, '');
    return new StoredSecrets(cli, at, whole.slice(at.length + 1), found.type !== 'kv1');
  }

  /** The whole path, as people type it. */
  nameOf(path: string): string {
    return `${this.#mount}/${this.#inside}${path}`;
  }

  list(folder: string, after: string) {
    const request = { ...this.#at(folder), after, limit: PAGE };
    // `--show-policy` pretends that the folder has a secret "*", so that its rule covers all of them.
    const assumed = { names: ['*'] };
    return this.hasVersions
      ? this.#cli.call('kv.list', request, assumed)
      : this.#cli.call('kv1.list', request, assumed);
  }

  /** Reads all fields of the current version. A token that may read only some is refused. */
  async read(path: string): Promise<StoredSecret> {
    try {
      if (!this.hasVersions) {
        const { data } = await this.#cli.call('kv1.get', this.#at(path));
        return { fields: membersOf(utf8Text(data)), version: 0 };
      }
      const { data, version } = await this.#cli.call(
        'kv.get',
        { ...this.#at(path), version: 0, allFields: true },
        { data: utf8Bytes('{}') },
      );
      return { fields: data && membersOf(utf8Text(data)), version: version?.version ?? 0 };
    } catch (error) {
      if (hasCode(error, 'kv.not-found')) return { fields: undefined, version: 0 };
      throw named(error, `Cannot read all fields of ${this.nameOf(path)}`);
    }
  }

  /**
   * Writes a secret, unless it has changed since it was read.
   * @returns the new version; 0 without versions.
   * @throws StrongroomError `kv.check-and-set-mismatch`
   */
  async write(path: string, json: string, before: StoredSecret): Promise<number> {
    const request = { ...this.#at(path), data: utf8Bytes(json) };
    const failed = (error: unknown) => {
      throw named(error, `Cannot write ${this.nameOf(path)}`);
    };
    if (this.hasVersions) {
      const { version, warnings } = await this.#cli
        .call('kv.put', { ...request, cas: before.version })
        .catch(failed);
      this.#cli.warn({ warnings }, this.nameOf(path));
      return version?.version ?? 0;
    }
    // This engine has no check-and-set. Reading again at least notices a change while the preview was shown.
    const { fields } = await this.read(path);
    if (jsonOf(fields ?? []) !== jsonOf(before.fields ?? []))
      throw new StrongroomError('kv.check-and-set-mismatch', 'The secret has changed');
    await this.#cli.call('kv1.put', request).catch(failed);
    return 0;
  }

  #at(path: string) {
    return { mount: this.#mount, path: this.#inside + path };
  }
}

/** Says which secret a refusal is about, because the vault doesn't, and a folder has many. */
function named(cause: unknown, failure: string): unknown {
  if (!(cause instanceof StrongroomError) || cause.code !== 'auth.permission-denied') return cause;
  const { code, message, details, traits } = cause;
  return new StrongroomError(code, `${failure}: ${message}`, { details, traits, cause });
}
