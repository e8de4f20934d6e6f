import { type Difference, pathIn } from './difference.ts';

/** The paths at and below which an operator wants removals and restrictions to go back. */
export class Exceptions {
  readonly #paths: readonly string[];
  readonly #used = new Set<string>();

  /** @param paths as in the root namespace's policies. */
  constructor(paths: readonly string[]) {
    this.#paths = paths.map((path) => path.replace(/^\/|\/\*?$/g, ''));
  }

  /** No exception loses a newer key or password, or revives a token. */
  covers({ meaning, isAutomatic, namespace, path }: Difference): boolean {
    if (meaning !== 'revocation' || isAutomatic) return false;
    // People name a mount by its path, and not by that of its entry.
    const spellings = [path, path.replace(/^sys\/(?:mounts\/|(?=auth\/))/, '')];
    const wholes = spellings.map((one) => `${pathIn({ path: namespace }, one)}/`);
    const found = this.#paths.filter((one) => wholes.some((whole) => whole.startsWith(`${one}/`)));
    for (const one of found) this.#used.add(one);
    return found.length > 0;
  }

  /** Those that have covered nothing so far, which may be mistyped. */
  unused(): string[] {
    return this.#paths.filter((path) => !this.#used.has(path));
  }
}
