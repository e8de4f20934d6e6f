import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { errorMessage, writeAtomically } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';

const signedSchema = z.object({ notice: z.string(), signature: z.string() });
export type SignedNotice = Readonly<z.infer<typeof signedSchema>>;

/**
 * Stores the notice of a recovery until the recovered state has arrived, so that a replica also refuses the old history
 * after a restart. The notice is checked again like one from the network. If the file is lost, the replica asks for it.
 */
export class NoticeFile implements AsyncDisposable {
  readonly #path: string;
  readonly #log: Logger;
  #written = Promise.resolve();

  constructor(dataDir: string, log: Logger) {
    this.#path = join(dataDir, 'recovery-notice.json');
    this.#log = log;
  }

  async read(): Promise<SignedNotice | undefined> {
    try {
      return signedSchema.parse(JSON.parse(await readFile(this.#path, 'utf8')));
    } catch {
      return undefined;
    }
  }

  /** Replaces or deletes the file in the background, in the order of the calls. */
  write(signed: SignedNotice | undefined): void {
    const change = () =>
      signed === undefined
        ? rm(this.#path, { force: true })
        : writeAtomically(this.#path, JSON.stringify(signed), 0o600);
    this.#written = this.#written.then(change).catch((error: unknown) => {
      this.#log.warn({ error: errorMessage(error) }, 'Cannot store the notice of a recovery');
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#written;
  }
}
