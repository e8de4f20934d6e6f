import { invalidRequest, type Payload } from '../../../../lib/index.ts';
import { eachAtOnce } from '../../each-at-once.ts';
import type { Tally } from '../../findings.ts';
import { differingFields } from '../../settings/same-settings.ts';
import { AT_ONCE, type ExportedNamespace } from '../exported-namespace.ts';
import type { Target } from './target.ts';

/**
 * The order of writing. Contents are replaced before anybody gets access to their paths, and whatever restricts a login
 * precedes it, so a failed or interrupted export is safe, too.
 */
export const STAGES = [
  'mount',
  'key',
  'configuration',
  'content',
  'policy',
  'guard',
  'entity',
  'group',
  'login',
  'dependent',
] as const;
export type Stage = (typeof STAGES)[number];

export interface Difference {
  /** `behind`: writing only adds to the target's item. `different`: writing changes or deletes something. */
  readonly kind: 'missing' | 'behind' | 'different';
  readonly why: string;
  /** What still differs after the write. */
  readonly remaining?: Difference | undefined;
}

export interface Reason {
  readonly why: string;
  readonly next?: string;
}

/** Something that can be exported. It can compare and write itself, but only `rules.ts` decides whether it is written. */
export interface Item {
  readonly path: string;
  /** Its key in the plan, if another item can have the same path in the report. */
  readonly key?: string;
  /** Reads the target. @returns undefined if it has the same. */
  compare(): Promise<Difference | undefined>;
  write(isNew: boolean): Promise<void>;
  /** Why the target can't have it. */
  readonly obstacle?: Reason | undefined;
  /** The paths of the items that must arrive first. */
  readonly needs?: readonly string[];
  /** The paths at which clients use it, with the wildcards of policies. */
  readonly usedAt?: readonly string[];
  /** Whether a new mount has it with default values. */
  readonly isBuiltIn?: boolean;
  /** Whether it has a secret that can't be read back, so that `--overwrite` always writes it. */
  readonly isWriteOnly?: boolean;
  /** Whether the target stores it unchanged or not at all, so that it needn't be read back. */
  readonly isExact?: boolean;
}

/** An item that the target lacks, or has in another form. */
export interface Step {
  readonly item: Item;
  readonly stage: Stage;
  readonly tally: Tally;
  /** Undefined if only its write-only secret may differ. */
  difference: Difference | undefined;
  state: 'planned' | 'written' | 'left';
}

/** The steps that export one namespace. Planning only reads, and retains no secret. */
export class Plan {
  readonly source: ExportedNamespace;
  readonly target: Target;
  readonly overwrites: boolean;
  /** By the paths of their items. */
  readonly steps = new Map<string, Step>();
  /** The items and lists that could not be read or compared. */
  readonly unknown = new Set<string>();
  /** The keys of the items that were compared with the target. */
  readonly compared = new Set<string>();
  readonly #unread: Item[] = [];
  /** The items that are the same on both sides, but work through another one. */
  readonly #dependents: Item[] = [];
  readonly #wants: (item: Item) => boolean;

  constructor(
    source: ExportedNamespace,
    target: Target,
    overwrites: boolean,
    wants: (item: Item) => boolean = () => true,
  ) {
    this.#wants = wants;
    this.source = source;
    this.target = target;
    this.overwrites = overwrites;
  }

  /** Compares the items of one row of the report. The failure of one is reported, and doesn't stop the others. */
  async add<Name>(
    row: { readonly what: string; readonly stage: Stage; pathOf(name: Name): string },
    names: AsyncIterable<Name> | Iterable<Name>,
    itemOf: (name: Name) => Promise<Item | undefined> | Item | undefined,
  ): Promise<void> {
    const { source } = this;
    const { what, stage } = row;
    const tally = source.options.findings.tally(source.fullPath(what));
    const fail = (path: string, error: unknown) => {
      source.failed(path, error);
      this.unknown.add(path);
    };
    await eachAtOnce(names, AT_ONCE, async (name) => {
      try {
        const item = await itemOf(name);
        if (item === undefined || !this.#wants(item)) return;
        const difference = await this.#compare(item);
        if (difference === undefined && !(item.isWriteOnly && this.overwrites)) tally.same++;
        else
          this.steps.set(item.key ?? item.path, {
            item,
            stage,
            tally,
            difference,
            state: 'planned',
          });
      } catch (error) {
        fail(row.pathOf(name), error);
        tally.left++;
      }
      tally.found++;
    }).catch((error: unknown) => fail(what, error));
  }

  addOne(
    stage: Stage,
    path: string,
    itemOf: () => Promise<Item | undefined> | Item,
  ): Promise<void> {
    return this.add({ what: path, stage, pathOf: () => path }, [path], itemOf);
  }

  /** Gives up a step, and reports why. */
  leave(step: Step, { why, next }: Reason): void {
    step.state = 'left';
    step.tally.left++;
    this.source.fault(step.item.path, why, next);
  }

  /** Whether the target lacked an item when it was planned. */
  isNew(path: string): boolean {
    return this.steps.get(path)?.difference?.kind === 'missing';
  }

  /** The items whose names stand for something else in the target, or may do so, even if the planned steps succeed. */
  conflicts(): readonly Item[] {
    const stays = (step?: Step) => step?.state === 'left' && step.difference?.kind === 'different';
    const isForeign = (key: string) => this.unknown.has(key) || stays(this.steps.get(key));
    return [
      ...[...this.steps.values()].filter(stays).map(({ item }) => item),
      ...this.#unread,
      ...this.#dependents.filter(({ needs }) => needs?.some(isForeign)),
    ];
  }

  async #compare(item: Item): Promise<Difference | undefined> {
    try {
      const difference = await item.compare();
      this.compared.add(item.key ?? item.path);
      if (difference === undefined && item.needs !== undefined) this.#dependents.push(item);
      return difference;
    } catch (error) {
      this.#unread.push(item);
      throw error;
    }
  }
}

export const MISSING: Difference = { kind: 'missing', why: 'it is missing there' };

export function different(why: string): Difference {
  return { kind: 'different', why };
}

export function differenceOf(inSource: Payload, inTarget?: Payload): Difference | undefined {
  if (inTarget === undefined) return MISSING;
  const fields = differingFields(inSource, inTarget);
  return fields.length === 0
    ? undefined
    : different(`it is different there (${fields.join(', ')})`);
}

/** @throws StrongroomError `request.invalid` with the reason why a key can't leave. */
export function required(part: Payload | string | undefined): Payload {
  if (typeof part === 'string') throw invalidRequest(part);
  return part ?? {};
}

export function text(value: unknown): string {
  return typeof value === 'string' ? value.trim() : '';
}

/** Reads a field that is a list, or text with commas. */
export function texts(value: unknown): readonly string[] {
  const all: readonly unknown[] = Array.isArray(value) ? value : text(value).split(',');
  return all.map(text).filter((one) => one !== '');
}
