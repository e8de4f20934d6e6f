import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Stores a value for each test file between runs, under `PROJECT:PATH`. Each value is a file of its own, so a run that
 * is killed, or runs beside another, loses no other value.
 */
export class FileRecords<Value> {
  readonly #folder: string;

  constructor(name: string) {
    this.#folder = join('node_modules/.cache/tests', name);
  }

  read(): ReadonlyMap<string, Value> {
    const values = new Map<string, Value>();
    for (const name of existsSync(this.#folder) ? readdirSync(this.#folder) : []) {
      const text = readFileSync(join(this.#folder, name), 'utf8');
      // An interrupted write leaves no whole line.
      if (text.endsWith('\n')) values.set(decodeURIComponent(name), JSON.parse(text) as Value);
    }
    return values;
  }

  set(id: string, value: Value): void {
    mkdirSync(this.#folder, { recursive: true });
    writeFileSync(join(this.#folder, encodeURIComponent(id)), `${JSON.stringify(value)}\n`);
  }

  delete(id: string): void {
    rmSync(join(this.#folder, encodeURIComponent(id)), { force: true });
  }
}
