/** The connections to the one server of a cluster that accepts writes. They follow a failover. */
export class PrimaryPool<Pool extends { end(): Promise<void> }> implements AsyncDisposable {
  readonly #open: () => Promise<Pool>;
  #pool: Promise<Pool> | undefined;
  #isDisposed = false;

  /** @param open looks for the writable server. */
  constructor(open: () => Promise<Pool>) {
    this.#open = open;
  }

  /**
   * Runs `work`, which calls `leave` if the server is no longer the primary. If it then fails, it runs once more at the
   * new one. So it must not call `leave` after a statement whose outcome is unknown.
   * @param isRepeatable whether the statements that have succeeded may run again.
   */
  async use<T>(
    work: (pool: Pool, leave: () => void) => Promise<T>,
    isRepeatable = () => true,
  ): Promise<T> {
    let hasLeft = false;
    const attempt = async () => {
      const pool = this.#opened();
      return await work(await pool, () => {
        hasLeft = true;
        this.#close(pool);
      });
    };
    try {
      return await attempt();
    } catch (error) {
      if (!hasLeft || this.#isDisposed || !isRepeatable()) throw error;
      return await attempt();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isDisposed = true;
    // Errors are ignored, because nothing uses the pool afterwards.
    await this.#pool?.then((pool) => pool.end()).catch(() => {});
  }

  #opened(): Promise<Pool> {
    // A pool that could not be opened is forgotten, so that the next request tries again.
    this.#pool ??= this.#open().catch((error: unknown) => {
      this.#pool = undefined;
      throw error;
    });
    return this.#pool;
  }

  #close(pool: Promise<Pool>): void {
    if (this.#pool !== pool) return;
    this.#pool = undefined;
    pool.then((connections) => connections.end()).catch(() => {});
  }
}
