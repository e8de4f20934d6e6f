import { setTimeout as pause } from 'node:timers/promises';
import { StrongroomError } from '../../lib/index.ts';
import { type Attendee, attendeeHere } from './attendee.ts';
import { type Card, type LockedIdentity, unlockIdentity } from './identity.ts';
import { takeWhole } from './remote/code-text.ts';
import { remoteAttendee } from './remote/remote-attendee.ts';
import type { Table } from './table.ts';
import type { RoleName } from './transcript/index.ts';

const POLL_MS = 1_000;

/** A participant who answers automatically, for rehearsals in CI and for tests. */
export interface Player {
  readonly role: RoleName;
  readonly locked: LockedIdentity;
  readonly passphrase: () => Promise<string>;
}

/** A participant whose identity is on another machine. */
export interface RemotePlayer {
  readonly role: RoleName;
  readonly card: Card;
  /** Sends the question to that machine. @returns the output of its command. */
  readonly answer: (document: string) => Promise<string>;
}

/**
 * Runs a ceremony without people: identities sign from files, every result is accepted, and the transcript says that
 * nobody was asked.
 *
 * @param excuse the reason to continue in spite of a deviation. Without one, the ceremony stops.
 */
export function answeringTable(
  players: readonly (Player | RemotePlayer)[],
  excuse: string | undefined,
  print: (text: string) => void,
  signal?: AbortSignal,
): Table {
  return {
    isAttended: false,
    show: ({ place, title }) => print(`${place}: ${title}\n`),
    report: (facts) => {
      for (const [label, text] of facts) print(`  ${label}: ${text}\n`);
    },
    confirm: async () => ({ kind: 'as-expected' }),
    secret: async (_by, what) => {
      throw new StrongroomError(
        'ceremony.stopped',
        `Cannot prompt for ${what}: run this ceremony in a terminal`,
      );
    },
    // The script has to name the file, because nobody can be asked.
    file: async () => undefined,
    excuse: async () => excuse,
    wait: () => pause(POLL_MS, undefined, { signal }),
    async seat({ name }, number) {
      const player = players.filter((candidate) => candidate.role === name)[number - 1];
      if (player === undefined) {
        throw new StrongroomError(
          'ceremony.stopped',
          `The answers name ${number - 1} people as ${name}, and the script requires more`,
        );
      }
      const attendee = await attendeeOf(player);
      return 'locked' in player ? { attendee, made: player.locked.made } : { attendee };
    },
    async call({ key }) {
      const player = players.find((candidate) => cardOf(candidate).key === key);
      return player === undefined ? undefined : attendeeOf(player);
    },
  };
}

const cardOf = (player: Player | RemotePlayer): Card =>
  'locked' in player ? player.locked : player.card;

async function attendeeOf(player: Player | RemotePlayer): Promise<Attendee> {
  if ('locked' in player) {
    return attendeeHere(await unlockIdentity(player.locked, await player.passphrase()));
  }
  const { card, answer } = player;
  return remoteAttendee(card, async ({ document }, fault) => {
    // A second try would give the same answer.
    const why = fault ?? 'its answer cannot be read';
    const taken = fault === undefined ? takeWhole(await answer(document)) : undefined;
    if (taken?.kind === 'whole') return taken.bytes;
    throw new StrongroomError(
      'ceremony.stopped',
      `Cannot continue without ${card.name}, who signs elsewhere: ${why}`,
    );
  });
}
