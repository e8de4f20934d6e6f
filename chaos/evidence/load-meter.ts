import type { VaultClient } from '../environments/environment.ts';

/**
 * Counts the requests of one injection, and the cluster's responses to them. The nodes' own counters would include other
 * clients, and a token may not be allowed to read them.
 */
export class LoadMeter {
  readonly #responses = new Map<string, number>();
  #requests = 0;
  #inFlight = 0;

  get requests(): number {
    return this.#requests;
  }

  get inFlight(): number {
    return this.#inFlight;
  }

  /** Counts only successful responses. A snapshot counts when its first bytes arrive. */
  responsesTo(operation: string): number {
    return this.#responses.get(operation) ?? 0;
  }

  /** Returns the client with its calls and snapshots counted. */
  attach(client: VaultClient): VaultClient {
    const save = client.saveSnapshot?.bind(client);
    return {
      call: async (operation, payload, options) => {
        using _request = this.#begin();
        const response = await client.call(operation, payload, options);
        this.#count(operation);
        return response;
      },
      watch: (request, options) => client.watch(request, options),
      close: () => client.close(),
      ...(save && { saveSnapshot: (options) => this.#download(save(options)) }),
    };
  }

  async *#download(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    using _request = this.#begin();
    let isFirst = true;
    for await (const chunk of chunks) {
      if (isFirst) this.#count('cluster.saveSnapshot');
      isFirst = false;
      yield chunk;
    }
  }

  #begin(): Disposable {
    this.#requests += 1;
    this.#inFlight += 1;
    return {
      [Symbol.dispose]: () => {
        this.#inFlight -= 1;
      },
    };
  }

  #count(operation: string): void {
    this.#responses.set(operation, this.responsesTo(operation) + 1);
  }
}
