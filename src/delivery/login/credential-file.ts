import { readFile, realpath, rm } from 'node:fs/promises';
import { encodingFault, plainLines, StrongroomError, savedText } from '../../lib/index.ts';

export interface CredentialFileOptions {
  readonly path: string;
  /** The credential's name in errors, such as "secret id". */
  readonly what: string;
  /** Removes the file once the server has accepted the credential. */
  readonly isRemoved?: boolean | undefined;
  /** Whether the target is removed if the file is a link. */
  readonly followsLink?: boolean | undefined;
}

/** A file with a credential. The last credential is still used if the file disappears. */
export class CredentialFile {
  readonly #options: CredentialFileOptions;
  #known = '';

  constructor(options: CredentialFileOptions) {
    this.#options = options;
  }

  get path(): string {
    return this.#options.path;
  }

  /** @throws StrongroomError if there is no credential. */
  async read(): Promise<string> {
    const { path, what } = this.#options;
    let why = 'it is empty';
    try {
      const bytes = await readFile(path);
      const saved = savedText(bytes);
      if (saved === undefined) why = encodingFault(bytes);
      const text = plainLines(saved ?? '').trim();
      if (text !== '') {
        this.#known = text;
        return text;
      }
    } catch (error) {
      why = error instanceof Error ? error.message.replace(/,.*$/, '') : 'it is unreadable';
    }
    if (this.#known !== '') return this.#known;
    throw new StrongroomError('cli.file-unreadable', `Cannot read the ${what} in ${path}: ${why}`);
  }

  /** Called when the server has accepted the credential. */
  async remove(): Promise<void> {
    const { path, isRemoved, followsLink } = this.#options;
    if (isRemoved !== true) return;
    const target = followsLink === true ? await realpath(path).catch(() => path) : path;
    await rm(target, { force: true });
  }
}
