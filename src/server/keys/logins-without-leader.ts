import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import {
  jsonObjectIn,
  KeyedMutex,
  StrongroomError,
  utf8Bytes,
  utf8Text,
  writeAtomically,
} from '../../lib/index.ts';
import { decodePinState, PIN_RECORDS, REJECTED_MAX, type SealRecords } from '../../seal/index.ts';
import type { MemberStatement, PeerStatement } from '../cluster/peers/expired-callers.ts';
import type { SystemRecords } from '../cluster/records/system-records.ts';
import { externalRecords } from './open-root.ts';

type Notes = Map<string, Uint8Array | undefined>;
/** @throws StrongroomError if too few members respond. */
type AskOthers = () => Promise<readonly MemberStatement[]>;

/** A damaged file counts as empty, like a damaged record of logins. */
const fileSchema = z.record(z.string(), z.string()).catch({});
const fileIn = (dataDir: string) => join(dataDir, 'logins-without-leader.json');

/**
 * The seal's records for a node whose certificate has expired, so that it cannot write the cluster's record of logins
 * (`ClusterPinGuard`). Its own logins are in a file instead. It shows its claim to the other members before it reads
 * theirs, so of two simultaneous attempts at least one gives way, and it adopts the PINs that they know to be wrong.
 */
export class LoginsWithoutLeader {
  readonly records: SealRecords;
  readonly #file: string;
  readonly #notes: Notes;
  readonly #askOthers: AskOthers;
  /** The records of the logins in progress. An interrupted one stays in the notes, but must not block the others. */
  readonly #claimed = new Set<string>();
  /** Claims that no member has contested. They stay visible, so a slow login need not ask again. */
  readonly #granted = new Set<string>();
  readonly #mutex = new KeyedMutex();

  private constructor(
    file: string,
    notes: Notes,
    state: Pick<SystemRecords, 'get'>,
    askOthers: AskOthers,
  ) {
    this.#file = file;
    this.#notes = notes;
    this.#askOthers = askOthers;
    this.records = {
      ...externalRecords((name) => state.get(name)?.value, notes),
      write: async (changes) => {
        for (const [name, value] of changes) await this.#write(name, value);
      },
    };
  }

  static async open(dataDir: string, state: Pick<SystemRecords, 'get'>, askOthers: AskOthers) {
    const text = await readFile(fileIn(dataDir), 'utf8').catch(() => '{}');
    const stored = Object.entries(fileSchema.parse(jsonObjectIn(text)));
    const logins = stored.filter(([name]) => name.startsWith(PIN_RECORDS));
    const notes: Notes = new Map(logins.map(([name, value]) => [name, utf8Bytes(value)]));
    return new LoginsWithoutLeader(fileIn(dataDir), notes, state, askOthers);
  }

  /** This node's logins to these slots, and the refusals in its copy of the cluster's records. */
  report(slots: readonly string[]): PeerStatement['logins'] {
    const names = slots.map((slot) => `${PIN_RECORDS}${slot}`);
    return Object.fromEntries(
      names.map((name) => [
        name,
        { isClaimed: this.#claimed.has(name), rejected: [...this.#rejected(name)] },
      ]),
    );
  }

  /** Call it when no login is in progress. */
  endClaims(): void {
    this.#claimed.clear();
    this.#granted.clear();
  }

  /** Call it when the cluster's record counts again. */
  async forget(): Promise<void> {
    if (this.#notes.size === 0) return;
    this.#notes.clear();
    await this.#mutex.run('file', () => rm(this.#file, { force: true }));
  }

  async #write(name: string, value: Uint8Array | undefined): Promise<void> {
    if (!name.startsWith(PIN_RECORDS)) return;
    if (decodePinState(value).claim !== undefined) await this.#claim(name);
    await this.#store(name, value);
  }

  async #claim(name: string): Promise<void> {
    if (this.#granted.has(name)) return;
    this.#claimed.add(name);
    const statements = await this.#askOthers();
    const known = this.#rejected(name);
    const reported = new Set(statements.flatMap(({ logins }) => logins[name]?.rejected ?? []));
    const rejected = [...new Set([...known, ...reported])].slice(-REJECTED_MAX);
    if (known.length < REJECTED_MAX && rejected.length > known.length) {
      const adopted = { ...decodePinState(this.records.read(name)), rejected };
      await this.#store(name, utf8Bytes(JSON.stringify(adopted)));
      throw new StrongroomError('store.conflict', 'Another node knows of a refused PIN');
    }
    const other = statements.find(({ logins }) => logins[name]?.isClaimed === true);
    if (other === undefined) return void this.#granted.add(name);
    this.#claimed.delete(name);
    throw new StrongroomError('hsm.unavailable', `Node ${other.node} is logging in to the token`);
  }

  #rejected(name: string): readonly string[] {
    return decodePinState(this.records.read(name)).rejected;
  }

  #store(name: string, value: Uint8Array | undefined): Promise<void> {
    this.#notes.set(name, value);
    return this.#mutex.run('file', () => {
      const stored = [...this.#notes].map(([one, bytes]) => [one, bytes && utf8Text(bytes)]);
      return writeAtomically(this.#file, `${JSON.stringify(Object.fromEntries(stored))}\n`, 0o600);
    });
  }
}
