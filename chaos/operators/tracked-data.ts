import { errorMessage, type Random, StrongroomError } from '../../src/lib/index.ts';
import { orAbsent } from '../workloads/actor.ts';
import { ABSENT, Ledger, type Tracked } from './ledger.ts';
import type { Call, RecordKind } from './record-kinds.ts';
import { pick, Violation } from './search-run.ts';

const READS_AT_ONCE = 16;
const VALUE_MAX = 500;

interface Item extends Tracked {
  readonly kind: Pick<RecordKind, 'read' | 'isSwept'>;
  readonly id: string;
}

/** Writes random records, and checks them against the ledger. */
export class TrackedData {
  readonly ledger = new Ledger();
  readonly #items: Item[] = [];
  /** The records that no client is changing, and that none has tried to remove since they were last read. */
  readonly #free = new Set<Item>();
  #count = 0;

  /** Includes a setting in the checks. Moves record its changes in the ledger themselves. */
  trackSetting(name: string, readValue: RecordKind['read']): void {
    this.#items.push({ name, id: name, kind: { read: readValue }, isRevocable: false });
  }

  async create(call: Call, kind: RecordKind): Promise<void> {
    const name = `${kind.name}-${++this.#count}`;
    const sentAt = this.ledger.revision;
    const track = (id: string) => {
      const item = { name, kind, id, isRevocable: kind.isRevocable === true };
      this.#items.push(item);
      return { item, acknowledge: this.ledger.write(name, '1', sentAt) };
    };
    const known = kind.isIssued === true ? undefined : track(name);
    const { revision, issued = name } = await kind.create(call, name, 1);
    const { item, acknowledge } = known ?? track(issued);
    acknowledge(revision);
    this.#free.add(item);
  }

  /** Creates, updates or removes one record. */
  async change(call: Call, kind: RecordKind, random: Random): Promise<void> {
    const free = [...this.#free].filter((one) => one.kind === kind);
    const write = pick(random, [undefined, kind.update, kind.remove]);
    if (write === undefined || free.length === 0) return await this.create(call, kind);
    const item = pick(random, free);
    const isRemoval = write === kind.remove;
    const value = 2 + random.below(VALUE_MAX);
    this.#free.delete(item);
    const acknowledge = this.ledger.write(item.name, isRemoval ? ABSENT : String(value));
    acknowledge((await write(call, item.id, value)).revision);
    if (!isRemoval) this.#free.add(item);
  }

  /**
   * Reads every record from a state that should be the one of `revision`. Later checks of that revision must find the same.
   * @throws Violation
   */
  async check(call: Call, revision: number, where: string): Promise<void> {
    const waiting = [...this.#items];
    const work = async () => {
      for (let item = waiting.pop(); item !== undefined; item = waiting.pop()) {
        const found = await read(call, item, where);
        const possible = this.ledger.possible(item, revision);
        if (!possible.has(found)) {
          throw new Violation(
            `${where} has ${item.name} as ${found} at revision ${revision}, instead of ${[...possible].join(' or ')}`,
            { cause: this.ledger.describe(item.name) },
          );
        }
        const isFinal = found === ABSENT || item.kind.isSwept !== true;
        if (possible.size > 1 && isFinal) this.ledger.write(item.name, found, revision)(revision);
        if (found === ABSENT) this.#free.delete(item);
        else this.#free.add(item);
      }
    };
    await Promise.all(Array.from({ length: READS_AT_ONCE }, work));
  }
}

/** Whether an error says that data is damaged, or that the node has a bug. */
export function isDamage(error: unknown): boolean {
  return error instanceof StrongroomError && error.traits.http === 500;
}

async function read(call: Call, { kind, id, name }: Item, where: string): Promise<string> {
  try {
    return String(await orAbsent(kind.read(call, id), ABSENT));
  } catch (error) {
    const message = `${where} cannot read ${name}: ${errorMessage(error)}`;
    throw isDamage(error) ? new Violation(message) : new Error(message);
  }
}
