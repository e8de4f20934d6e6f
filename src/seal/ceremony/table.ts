import type { SecretBytes } from '../../lib/index.ts';
import type { Attendee } from './attendee.ts';
import type { Person, Role, RoleName } from './transcript/index.ts';

/** The current step, as shown to the participants. */
export interface Scene {
  /** The step's position, such as `Step 3 of 9`. */
  readonly place: string;
  readonly title: string;
  /** The role that has to act. */
  readonly by: RoleName | 'everybody';
  readonly say: string;
  readonly expect: string;
}

export type Answer =
  /** The result is as expected. Without people, this is assumed. */
  { readonly kind: 'as-expected' } | { readonly kind: 'deviates'; readonly reason: string };

/**
 * The interface to the participants, or to a file that answers for them. If somebody stops the ceremony, the method
 * throws `ceremony.stopped`.
 */
export interface Table {
  /** Whether there are people to ask. */
  readonly isAttended: boolean;
  show(scene: Scene): void;
  /** Shows facts to compare or to read aloud. */
  report(facts: readonly (readonly [label: string, text: string])[]): void;
  /** Asks whether the result is as expected. */
  confirm(by: RoleName, question: string): Promise<Answer>;
  /** Reads a secret that one person types, without showing it. */
  secret(by: RoleName, what: string): Promise<SecretBytes>;
  /** Asks for the path of a file. Undefined if there is none. */
  file(by: RoleName, what: string): Promise<string | undefined>;
  /** Asks for the reason to continue in spite of a deviation. Undefined to stop. */
  excuse(what: string): Promise<string | undefined>;
  /** Waits for something that happens on other machines. Returns when it is time to check again. */
  wait(progress: string): Promise<void>;
  /** Registers a person, with their identity or only their card. */
  seat(role: Role, number: number): Promise<Seat>;
  /** Asks a registered person again. Undefined if they have left. */
  call(person: Person, why: string): Promise<Attendee | undefined>;
}

export interface Seat {
  readonly attendee: Attendee;
  /** When the identity was created. A card does not say it. */
  readonly made?: string;
}
