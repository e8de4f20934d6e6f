import type { Entry } from '../history/history.ts';
import type { Checker, Judgement } from './checker.ts';
import {
  checkerOfEach,
  groupBy,
  isAnswered,
  isBefore,
  type Violation,
  violation,
} from './entries.ts';

/**
 * Messages that the vault encrypts and signs. A message's name is its content, so the expected result is always known.
 */
export type MessageInput =
  | { readonly kind: 'encrypt' | 'sign'; readonly key: string; readonly message: string }
  /** Decrypts or verifies a message whose ciphertext or signature was returned. */
  | { readonly kind: 'open' | 'verify'; readonly key: string; readonly message: string }
  | { readonly kind: 'rotate'; readonly key: string };

export type MessageOutput =
  /** The version of the key that was used. */
  | { readonly kind: 'made'; readonly version: number }
  | { readonly kind: 'told'; readonly isRight: boolean }
  /** Refused for a reason that is the same on every node and at any later time. */
  | { readonly kind: 'refused'; readonly code: string }
  | { readonly kind: 'rotated'; readonly version: number };

type MessageEntry = Entry<MessageInput, MessageOutput>;

/** Checks that ciphertexts still decrypt and signatures still verify. Linear, except for the search in rotations. */
export const messagesOpen: Checker = checkerOfEach<MessageInput, MessageOutput>({
  name: 'messages-open',
  summary:
    'what transit has encrypted it opens, and what it has signed it verifies, however often keys are rotated',
  judges: 'transit',
  judge(entries) {
    for (const own of groupBy(entries, ({ input }) => input.key).values()) {
      const found = unexpectedResult(own) ?? rotationLost(own);
      if (found !== undefined) return found;
    }
    return about(entries);
  },
});

function about(entries: readonly MessageEntry[]): Judgement {
  const made = entries.filter(({ output }) => output?.kind === 'made');
  const answered = entries.filter(({ output }) => output?.kind === 'told');
  const versions = new Set(
    made.map(({ input, output }) => `${input.key} ${output?.kind === 'made' ? output.version : 0}`),
  );
  if (answered.length === 0)
    return { kind: 'undecided', because: 'nothing was opened or verified' };
  return {
    kind: 'ok',
    about: `${made.length} messages under ${versions.size} versions of keys, opened and verified ${answered.length} times`,
  };
}

function unexpectedResult(entries: readonly MessageEntry[]): Violation | undefined {
  for (const read of entries) {
    const { input, output } = read;
    if (input.kind !== 'open' && input.kind !== 'verify') continue;
    const isWrong = output?.kind === 'refused' || (output?.kind === 'told' && !output.isRight);
    if (!isWrong) continue;
    const make = entries.find(
      (one) =>
        one.output?.kind === 'made' &&
        'message' in one.input &&
        one.input.message === input.message,
    );
    const what =
      input.kind === 'open'
        ? 'was encrypted, and does not open'
        : 'was signed, and does not verify';
    const why = output.kind === 'refused' ? ` (${output.code})` : '';
    return violation(`${input.message} ${what}${why}`, make, read);
  }
  return undefined;
}

/** Each rotation makes a new version, and every later call uses that version or a newer one. */
function rotationLost(entries: readonly MessageEntry[]): Violation | undefined {
  const rotations = entries.filter(isAnswered).filter(({ output }) => output.kind === 'rotated');
  const byVersion = new Map<number, MessageEntry>();
  for (const rotation of rotations) {
    const { version } = rotation.output as { readonly version: number };
    const twin = byVersion.get(version);
    if (twin !== undefined)
      return violation(
        `two rotations of ${rotation.input.key} made version ${version}`,
        twin,
        rotation,
      );
    byVersion.set(version, rotation);
  }
  for (const make of entries) {
    if (make.output?.kind !== 'made') continue;
    const { version } = make.output;
    const missed = rotations.find(
      (rotation) =>
        isBefore(rotation, make) &&
        (rotation.output as { readonly version: number }).version > version,
    );
    if (missed !== undefined)
      return violation(
        `${make.input.key} was rotated, and version ${version} was used after that`,
        missed,
        make,
      );
  }
  return undefined;
}
