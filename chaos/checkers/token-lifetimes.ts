import type { Entry } from '../history/history.ts';
import type { Checker, Judgement } from './checker.ts';
import {
  checkerOfEach,
  groupBy,
  isAnswered,
  isBefore,
  mayPrecede,
  type Violation,
  violation,
} from './entries.ts';

/** Operations on tokens, which are identified by name. A history never contains a token. */
export type TokenInput =
  | {
      readonly kind: 'create';
      readonly token: string;
      readonly parent: string | undefined;
      readonly ttlMs: number;
      /** How often the token may be used; 0: unlimited. */
      readonly uses: number;
    }
  | { readonly kind: 'revoke'; readonly token: string }
  | {
      readonly kind: 'use';
      readonly token: string;
      readonly node: string;
      /** `stale`: the node answers from its own state, if that state already contains the token. */
      readonly wants: 'linearizable' | 'stale';
    }
  /** An operation that none of the token's policies allows. */
  | { readonly kind: 'trespass'; readonly token: string; readonly node: string };

export interface TokenOutput {
  /** `gone`: there was nothing left to revoke, possibly because an earlier attempt of the same call did it. */
  readonly kind: 'made' | 'revoked' | 'gone' | 'used' | 'denied' | 'trespassed';
}

/** Tolerances of a run, from the workload's parameters. */
export interface TokenBounds {
  /** A node may honour a revoked token for this long if the client accepts stale answers. */
  readonly staleness: number;
  /** Largest difference between the nodes' clocks and this one. */
  readonly slack: number;
}

type TokenEntry = Entry<TokenInput, TokenOutput>;
type Creation = Entry<Extract<TokenInput, { readonly kind: 'create' }>, TokenOutput>;
type Use = Entry<Extract<TokenInput, { readonly kind: 'use' }>, TokenOutput>;

interface ItemHistory {
  readonly create: Creation;
  readonly revokes: readonly TokenEntry[];
  readonly uses: readonly Use[];
}

/** Shortest delay before a client retries, so an answer that came faster took a single attempt. */
const RETRY_MS = 10;

export const tokenLifetimes: Checker = checkerOfEach<TokenInput, TokenOutput>({
  name: 'token-lifetimes',
  summary:
    'tokens work on every node until they end, on none after that, and only for what they may',
  judges: 'tokens',
  judge(entries, { parameters }) {
    const bounds = parameters as TokenBounds;
    const lives = historiesOf(entries);
    const trespass = entries.find((entry) => entry.output?.kind === 'trespassed');
    if (trespass !== undefined) return judgeTrespass(trespass, lives);
    for (const life of lives.values()) {
      const family = [life, ...ancestorsOf(life, lives)];
      const found =
        judgeUses(family, bounds) ??
        judgeDenials(family, bounds) ??
        judgeOrder(life) ??
        judgeCount(life);
      if (found !== undefined) return found;
    }
    return about(entries, lives.size);
  },
});

function about(entries: readonly TokenEntry[], tokens: number): Judgement {
  const count = (kind: TokenOutput['kind']) =>
    entries.filter((entry) => entry.output?.kind === kind).length;
  const [used, denied] = [count('used'), count('denied')];
  if (used === 0) return { kind: 'undecided', because: 'no token was ever used' };
  return {
    kind: 'ok',
    about: `${tokens} tokens, ${count('revoked')} revoked, ${used} uses, ${denied} refused`,
  };
}

function judgeTrespass(entry: TokenEntry, lives: ReadonlyMap<string, ItemHistory>): Violation {
  const { input } = entry;
  const at = input.kind === 'trespass' ? input.node : 'a node';
  return violation(
    `${input.token} was allowed at ${at} to do what its policies forbid`,
    lives.get(input.token)?.create,
    entry,
  );
}

function historiesOf(entries: readonly TokenEntry[]): ReadonlyMap<string, ItemHistory> {
  const lives = new Map<string, ItemHistory>();
  for (const [name, own] of groupBy(entries, (entry) => entry.input.token)) {
    const create = own.find((entry): entry is Creation => entry.input.kind === 'create');
    if (create === undefined || !isAnswered(create)) continue;
    lives.set(name, {
      create,
      revokes: own.filter((entry) => entry.input.kind === 'revoke'),
      uses: own.filter((entry): entry is Use => entry.input.kind === 'use'),
    });
  }
  return lives;
}

function ancestorsOf(
  { create }: ItemHistory,
  lives: ReadonlyMap<string, ItemHistory>,
): readonly ItemHistory[] {
  const { parent } = create.input;
  const life = parent === undefined ? undefined : lives.get(parent);
  return life === undefined ? [] : [life, ...ancestorsOf(life, lives)];
}

const usesThat = ({ uses }: ItemHistory, kind: 'used' | 'denied') =>
  uses.filter((use) => use.output?.kind === kind);

/** A token must not work after its expiry, or after the acknowledged revocation of itself or an ancestor. */
function judgeUses(family: readonly ItemHistory[], bounds: TokenBounds): Violation | undefined {
  const [life] = family;
  for (const use of life === undefined ? [] : usesThat(life, 'used')) {
    const lateMs = use.input.wants === 'stale' ? bounds.staleness : 0;
    for (const { create, revokes } of family) {
      const revoked = revokes.find(
        (one) => one.output?.kind === 'revoked' && one.returnedAt + lateMs < use.calledAt,
      );
      const name = use.input.token;
      if (revoked !== undefined)
        return violation(
          create.input.token === name
            ? `${name} was used at ${use.input.node} after it was revoked`
            : `${name} was used at ${use.input.node} after its ancestor ${create.input.token} was revoked`,
          life?.create,
          revoked,
          use,
        );
      if (use.calledAt > create.returnedAt + create.input.ttlMs + bounds.slack)
        return violation(`${name} was used after its time`, create, use);
    }
  }
  return undefined;
}

/** A token must not be refused before its end. */
function judgeDenials(family: readonly ItemHistory[], bounds: TokenBounds): Violation | undefined {
  const [life] = family;
  for (const denial of life === undefined ? [] : usesThat(life, 'denied')) {
    const mayBeOver = family.some(
      ({ create, revokes }) =>
        revokes.some((revoke) => mayPrecede(revoke, denial)) ||
        denial.returnedAt >= create.calledAt + create.input.ttlMs - bounds.slack,
    );
    if (mayBeOver || life === undefined || mayBeUsedUp(life, denial)) continue;
    return violation(
      `${denial.input.token} was refused at ${denial.input.node} before its end`,
      life.create,
      denial,
    );
  }
  return undefined;
}

/**
 * Whether other attempts, and earlier attempts of this call, can have consumed all uses. For a call that was refused in
 * the end, only the last attempt certainly consumed none.
 */
function mayBeUsedUp({ create, uses }: ItemHistory, denial: Use): boolean {
  if (create.input.uses === 0) return false;
  let taken = 0;
  for (const use of uses) {
    if (use !== denial && !mayPrecede(use, denial)) continue;
    const tries = 1 + Math.floor((use.returnedAt - use.calledAt) / RETRY_MS);
    taken += use.output?.kind === 'denied' ? tries - 1 : tries;
  }
  return taken >= create.input.uses;
}

/** Once a quorum has refused a token, the token must stay refused. */
function judgeOrder(life: ItemHistory): Violation | undefined {
  const linearizable = life.uses
    .filter((use) => use.input.wants === 'linearizable' && isAnswered(use))
    .sort((a, b) => a.returnedAt - b.returnedAt);
  const denial = linearizable.find((use) => use.output?.kind === 'denied');
  if (denial === undefined) return undefined;
  const after = linearizable.find((use) => use.output?.kind === 'used' && isBefore(denial, use));
  if (after === undefined) return undefined;
  return violation(`${denial.input.token} was refused and then honoured`, denial, after);
}

function judgeCount(life: ItemHistory): Violation | undefined {
  const { uses } = life.create.input;
  const used = usesThat(life, 'used');
  if (uses === 0 || used.length <= uses) return undefined;
  return violation(
    `${life.create.input.token} has ${uses} uses and was used ${used.length} times`,
    life.create,
    ...used.slice(0, uses + 1),
  );
}
