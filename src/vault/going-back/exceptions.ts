import { type CarryTarget, type Difference, pathIn } from './difference.ts';

/** The paths at and below which an operator wants removals and restrictions to go back. */
export class Exceptions {
  readonly #paths: readonly string[];
  readonly #used = new Set<string>();
  readonly #overruled = new Set<string>();

  /** @param paths as in the root namespace's policies. */
  constructor(paths: readonly string[]) {
    this.#paths = paths.map((path) => path.replace(/^\/|\/\*?$/g, ''));
  }

  /** No exception loses a newer key or password, sends a password to another server, or revives a token. */
  async covers(difference: Difference, into: CarryTarget): Promise<boolean> {
    const { meaning, isAutomatic, namespace, path } = difference;
    if (meaning !== 'revocation' || isAutomatic) return false;
    // People name a mount or namespace by its path, and not by that of its entry.
    const spellings = [path, path.replace(/^sys\/(?:mounts\/|namespaces\/|(?=auth\/))/, '')];
    const wholes = spellings.map((one) => `${pathIn({ path: namespace }, one)}/`);
    const found = this.#paths.filter((one) => wholes.some((whole) => whole.startsWith(`${one}/`)));
    if (found.length === 0) return false;
    const isBound = (await difference.isBound?.(into)) === true;
    for (const one of found) (isBound ? this.#overruled : this.#used).add(one);
    return !isBound;
  }

  /** @param hasSeenAll whether `covers` was called for every difference. An unused path may then be mistyped. */
  warnings(hasSeenAll: boolean): string[] {
    return this.#paths.flatMap((path) => {
      if (this.#overruled.has(path))
        return `--except ${path} does not apply to what the report lists as carried forward there, because a password never goes to another server than its own`;
      const isUnused = hasSeenAll && !this.#used.has(path);
      return isUnused ? `--except ${path} matches no removal or restriction` : [];
    });
  }
}
