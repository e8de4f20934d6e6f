import { hasCode, SecretBytes, utf8Bytes } from '../../../lib/index.ts';
import {
  type Attendee,
  attendeeHere,
  type Card,
  type LockedIdentity,
  type Person,
  parseIdentityOrCard,
  type Role,
  remoteAttendee,
  type Seat,
  type Table,
} from '../../../seal/ceremony/index.ts';
import { usageError } from '../../errors/usage.ts';
import { isYes } from '../../input/is-yes.ts';
import { readTextFile } from '../../input/secret-text.ts';
import type { CliIo } from '../../io.ts';
import { RemoteQuestions } from './remote-questions.ts';
import { Screen } from './screen.ts';
import { stopped, unlockByPassphrase } from './typed-passphrase.ts';

/**
 * Runs a ceremony at one terminal, which everybody reads and one person types at.
 *
 * @param folder the ceremony's folder, from which files are passed to other machines.
 */
export function terminalTable(io: CliIo, folder: string, isRehearsal: boolean): Table {
  /** The identity file of each participant, by their key. */
  const known = new Map<string, string>();
  /** Keys of people who sign on their own machines. */
  const apart = new Set<string>();
  const screen = new Screen(io, isRehearsal);
  const desk = new RemoteQuestions(io, screen, folder);
  const ask = async (question: string): Promise<string> => {
    const typed = await io.ask(`  ${question}\n  > `);
    if (typed === undefined) {
      throw usageError(
        'Cannot prompt without a terminal: pass the answers in a file with --answers',
      );
    }
    const answer = typed.trim();
    if (['stop', 'quit', 'exit'].includes(answer.toLowerCase())) throw stopped();
    return answer;
  };
  const remote = (card: Card): Attendee => {
    // A card that is named by mistake must not move a seated person to another machine.
    if (!known.has(card.key)) apart.add(card.key);
    return remoteAttendee(card, (task, fault) => desk.send(task, fault));
  };
  const here = async (locked: LockedIdentity, file: string, why: string): Promise<Attendee> => {
    const identity = await unlockByPassphrase(io, locked, why, (text) => screen.line(text));
    known.set(locked.key, file);
    return attendeeHere(identity);
  };
  const seated = async (who: LockedIdentity | Card, file: string, why: string): Promise<Seat> =>
    'sealed' in who
      ? { attendee: await here(who, file, why), made: who.made }
      : { attendee: remote(who) };
  return {
    isAttended: true,
    show: (scene) => screen.scene(scene),
    report: (facts) => screen.facts(facts),
    async confirm(by) {
      for (;;) {
        const answer = await ask(
          `${titled(by)}: is it as expected? Enter for yes, "no" if not, "stop" to continue later`,
        );
        if (answer === '' || isYes(answer)) return { kind: 'as-expected' };
        if (!/^no?$/i.test(answer)) continue;
        const reason = await ask('What is different? It is recorded, and everybody signs it');
        if (reason !== '') return { kind: 'deviates', reason };
      }
    },
    async secret(by, what) {
      const typed = await io.askHidden(`  ${titled(by)}, ${what}: `);
      if (typed === undefined || typed === '') throw stopped();
      return SecretBytes.take(utf8Bytes(typed));
    },
    async file(by, what) {
      const name = await ask(`${titled(by)}: the file with ${what}. Enter if there is none`);
      return name === '' ? undefined : name;
    },
    async excuse(what) {
      screen.line(`${what}.`);
      const reason = await ask(
        'Enter stops here. To continue anyway, type the reason: everybody will sign it',
      );
      return reason === '' ? undefined : reason;
    },
    async wait(progress) {
      await ask(`${progress}. Enter checks again, "stop" continues later`);
    },
    async seat(role: Role, number: number) {
      const position = role.people === 1 ? '' : ` ${number} of ${role.people}`;
      screen.line(`${titled(role.name)}${position}: ${role.task}.`);
      for (;;) {
        const typed = await ask(
          'The file of your identity; or of your card, to sign on a machine of your own',
        );
        try {
          return await seated(whoIs(typed), typed, 'sit down');
        } catch (error) {
          if (!hasCode(error, ...UNUSABLE)) throw error;
          screen.line(`${error.message}.`);
        }
      }
    },
    async call(person: Person, why: string) {
      for (;;) {
        if (apart.has(person.key)) return remote(person);
        const file = known.get(person.key);
        try {
          const typed =
            file ??
            (await ask(
              `${person.name}: the file of your identity, or of your card. Enter if you have left`,
            ));
          if (typed === '') return undefined;
          const who = whoIs(typed);
          if (who.key === person.key) return (await seated(who, typed, why)).attendee;
          screen.line(`This is not the identity of ${person.name}.`);
          known.delete(person.key);
        } catch (error) {
          // A remembered identity file may be gone, such as with its USB stick, so the person is asked again.
          if (!hasCode(error, ...UNUSABLE)) throw error;
          screen.line(`${error.message}.`);
          known.delete(person.key);
        }
      }
    },
  };
}

/** Errors after which a participant is asked again, such as a wrong file or a forgotten passphrase. */
const UNUSABLE = ['cli.file-unreadable', 'cli.not-text', 'ceremony.identity-unusable'] as const;

/** Reads a participant's identity or card from a file, or from pasted text because a card is short. */
const whoIs = (typed: string): LockedIdentity | Card =>
  typed.startsWith('{')
    ? parseIdentityOrCard(typed, 'that was typed')
    : parseIdentityOrCard(readTextFile(typed), typed);

const titled = (word: string) => `${word[0]?.toUpperCase() ?? ''}${word.slice(1)}`;
