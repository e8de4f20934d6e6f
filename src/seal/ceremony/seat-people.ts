import { type Clock, StrongroomError } from '../../lib/index.ts';
import type { Attendee } from './attendee.ts';
import { describeDuties } from './shares.ts';
import type { Table } from './table.ts';
import type { Person, Role, Script, Signature } from './transcript/index.ts';
import type { TranscriptWriter } from './transcript-writer.ts';

const MINUTE_MS = 60_000;

interface Seated {
  readonly attendee: Attendee;
  readonly person: Person;
}

/** Registers the participants. Each one has one role, shows their own identity, and signs that they are present. */
export async function seatPeople(
  writer: TranscriptWriter,
  script: Script,
  table: Table,
  clock: Clock,
): Promise<void> {
  if (writer.records.some((record) => record.kind === 'signed')) return;
  const seated: Seated[] = [];
  try {
    for (const role of script.roles) {
      if (role.name === 'custodian') table.report(describeDuties(writer.records));
      for (let number = 1; number <= role.people; number++) {
        seated.push(await seatOne(role, number, seated, writer.people, table, clock));
      }
    }
    const people = seated.map(({ person }) => person);
    // If the process ended during the signatures, the record exists already and the same people have to come.
    if (writer.people.length === 0) writer.write({ kind: 'seated', people });
    const { head: over } = writer;
    const matter = writer.matter(script, 'seated');
    const signatures: Signature[] = [];
    for (const { attendee, person } of seated) {
      const signature = await attendee.sign(matter);
      if (signature === undefined) {
        throw new StrongroomError(
          'ceremony.stopped',
          `${person.name} left before everybody had signed in; resume when they are present`,
        );
      }
      signatures.push(signature);
    }
    writer.write({ kind: 'signed', purpose: 'seated', over, signatures });
  } finally {
    for (const { attendee } of seated) attendee[Symbol.dispose]();
  }
}

/** Asks until the seat is taken by somebody who may take it. A file of answers would only repeat its mistake. */
async function seatOne(
  role: Role,
  number: number,
  seated: readonly Seated[],
  recorded: readonly Person[],
  table: Table,
  clock: Clock,
): Promise<Seated> {
  for (;;) {
    const { attendee, made } = await table.seat(role, number);
    const { name, key, box } = attendee.card;
    const person = { name, key, box, role: role.name };
    try {
      if (made !== undefined) requireClock(made, name, clock);
    } catch (error) {
      attendee[Symbol.dispose]();
      throw error;
    }
    const fault = faultOfSeat(person, seated, recorded);
    if (fault === undefined) return { attendee, person };
    attendee[Symbol.dispose]();
    if (!table.isAttended) throw new StrongroomError('ceremony.stopped', fault);
    table.report([['Not accepted', fault]]);
  }
}

/** Rejects a clock that is behind an identity's creation date, because every record needs the correct time. */
function requireClock(createdAt: string, name: string, clock: Clock): void {
  const now = clock.wallMs();
  if (Date.parse(createdAt) <= now + MINUTE_MS) return;
  throw new StrongroomError(
    'ceremony.stopped',
    `The clock of this machine is wrong: it shows ${new Date(now).toISOString()}, and the identity of ${name} was created at ${createdAt}; correct it and begin again`,
  );
}

function faultOfSeat(
  { name, key, role }: Person,
  seated: readonly Seated[],
  recorded: readonly Person[],
): string | undefined {
  const other = seated.find(({ person }) => person.key === key || person.name === name);
  if (other !== undefined)
    return `${name} already takes part as ${other.person.role}: a person can have only one role`;
  if (
    recorded.length === 0 ||
    recorded.some((person) => person.key === key && person.role === role)
  )
    return undefined;
  return `${name} did not take part before as ${role}: start over in another folder to change the participants`;
}
