import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Difference } from './observations.ts';

/** A text that is valid in nearly every field, and is looked for in both audit logs, also in base64. */
export function marked(name: string): string {
  return `marked0${name.toLowerCase().replace(/[^a-z]/g, '')}0`;
}

const MARKED = /marked0([a-z]*)0/i;
/** "marked" in base64. */
const ENCODED = 'bWFya2Vk';
/** The parts of a value that JSON, paths and PEM leave in one piece. */
const WORDS = /[\w+-]{8,}/g;

/** The secrets that one server has generated. Each is recognised by its longest word. */
export class Marks {
  readonly #names = new Map<string, string>();

  add(name: string, value: string): void {
    const [longest] = (value.match(WORDS) ?? []).toSorted((a, b) => b.length - a.length);
    if (longest !== undefined) this.#names.set(longest, name);
  }

  /** Returns the name of each marked value that the log has in clear, with the first record that has it. */
  async findIn(files: readonly string[]): Promise<ReadonlyMap<string, string>> {
    const found = new Map<string, string>();
    for (const file of files)
      for await (const line of createInterface({ input: createReadStream(file) }))
        for (const word of line.replace(/\\./g, ' ').match(WORDS) ?? []) {
          const text = word.startsWith(ENCODED) ? Buffer.from(word, 'base64').toString() : word;
          const name = this.#names.get(word) ?? MARKED.exec(text)?.[1]?.toLowerCase();
          if (name !== undefined && !found.has(name)) found.set(name, line);
        }
    return found;
  }
}

/** A value that only Vault shows is no fault, because a keyed hash still lets an auditor find it. */
export function auditDifferences(
  ours: ReadonlyMap<string, string>,
  vault: ReadonlyMap<string, string>,
): Difference[] {
  const results = {
    direction: 'other result',
    ours: 'in clear',
    vault: 'hashed or absent',
  } as const;
  return [...ours]
    .filter(([name]) => !vault.has(name))
    .map(([at, about]) => ({
      label: 'audit log',
      at,
      ...results,
      message: '',
      vaultMessage: '',
      about,
      sent: 0,
    }));
}
