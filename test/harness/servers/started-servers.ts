/** Servers that are stopped together. */
export class StartedServers implements AsyncDisposable {
  readonly #started: AsyncDisposable[] = [];

  use<Server extends AsyncDisposable>(server: Server): Server {
    this.#started.push(server);
    return server;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#started.map((server) => server[Symbol.asyncDispose]()));
  }
}
