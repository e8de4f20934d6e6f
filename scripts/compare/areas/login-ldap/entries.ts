// The people and groups of a case, in a real OpenLDAP.
import fc from 'fast-check';
import type { Client } from 'ldapts';
import { usually } from '../../logins/login-mount.ts';

export interface Person {
  name: string;
  /** A second value of `uid`, as after a change of name. */
  formerName: string;
  /** The attribute that names the entry. */
  namedBy: 'uid' | 'cn';
  /** Indexes into the groups. */
  groups: readonly number[];
}

export interface Group {
  name: string;
  /** A second value of `cn`. */
  formerName: string;
  kind: keyof typeof memberAttributes;
  /** The attributes that name the entry. */
  namedBy: 'cn' | 'ou' | 'both';
}

const memberAttributes = {
  groupOfNames: 'member',
  groupOfUniqueNames: 'uniqueMember',
  posixGroup: 'memberUid',
};
const ODD_NAMES = ['a, b', 'C++', '#ops', 'a b', 'a\\b', 'a=b', 'a*', 'a (b)', '"a"', 'a;b', '<a>'];
const ALPHABETS = ['Bär', 'ОПС', 'İpek', 'Straße', '张伟'];

export const people = fc.uniqueArray(
  fc.record<Person>({
    name: fc.oneof(
      fc.constantFrom('ana', 'Ben', 'ana.smith', "o'brien", 'ana@shop.example', '007'),
      fc.constantFrom(...ODD_NAMES, ...ALPHABETS),
    ),
    formerName: usually('', 'former'),
    namedBy: fc.constantFrom('uid', 'cn'),
    groups: fc.subarray([0, 1, 2]),
  }),
  { minLength: 1, maxLength: 3, selector: ({ name }) => name },
);

export const groups = fc.uniqueArray(
  fc.record<Group>({
    name: fc.oneof(
      fc.constantFrom('ops', 'Domain Admins', 'Temps, outside', 'a/b', 'cn=ops', 'cn=ops,ou=x'),
      fc.constantFrom(...ODD_NAMES, ...ALPHABETS),
    ),
    formerName: usually('', 'former'),
    kind: fc.constantFrom('groupOfNames', 'groupOfUniqueNames', 'posixGroup'),
    namedBy: usually('cn', 'ou', 'both'),
  }),
  { minLength: 1, maxLength: 3, selector: ({ name }) => name },
);

/** The names that have a mapping. Each grants the policy `group-INDEX`. */
export const mappedNames = (groups: readonly Group[]): readonly string[] => [
  ...new Set([...groups.map(({ name }) => name), 'ops', 'former', 'local', '1000']),
];

/** The entries of one case on one side. */
export class Entries {
  readonly #admin: Client;
  readonly #base: string;
  readonly #added: string[] = [];

  constructor(admin: Client, base: string) {
    this.#admin = admin;
    this.#base = base;
  }

  async addAll(people: readonly Person[], groups: readonly Group[], password: string) {
    for (const folder of ['', 'ou=people,', 'ou=groups,'])
      await this.#add(`${folder}${this.#base}`, { objectClass: 'organizationalUnit' });
    for (const [at, person] of people.entries())
      await this.#add(this.#personDn(person), {
        objectClass: ['inetOrgPerson', 'extensibleObject'],
        uid: [person.name, person.formerName],
        cn: `${person.name} Smith`,
        sn: 'Smith',
        mail: `Person${at}@Shop.example`,
        employeeType: at === 1 ? 'temp' : 'staff',
        userPassword: password,
        memberOf: person.groups.map((at) => (groups[at] ? this.#groupDn(groups[at]) : '')),
      });
    for (const [at, group] of groups.entries()) {
      const members = people.filter((person) => person.groups.includes(at));
      // `memberUid` holds only ASCII, and the other kinds need at least one member.
      const values =
        group.kind === 'posixGroup'
          ? members.map(({ name }) => (/^[ -~]+$/.test(name) ? name : ''))
          : [this.#base, ...members.map((person) => this.#personDn(person))];
      await this.#add(this.#groupDn(group), {
        objectClass: [group.kind, 'extensibleObject'],
        cn: [group.name, group.formerName],
        gidNumber: String(1000 + at),
        [memberAttributes[group.kind]]: values,
      });
    }
  }

  /** Deletes the latest entry, which is a group. */
  async deleteGroup(): Promise<void> {
    await this.#admin.del(this.#added.pop() ?? '');
  }

  async deleteAll(): Promise<void> {
    for (const dn of this.#added.splice(0).reverse()) await this.#admin.del(dn);
  }

  #personDn({ name, namedBy }: Person): string {
    return `${namedBy}=${escaped(namedBy === 'cn' ? `${name} Smith` : name)},ou=people,${this.#base}`;
  }

  #groupDn({ name, namedBy }: Group): string {
    const own = namedBy === 'both' ? `ou=x+cn=${escaped(name)}` : `${namedBy}=${escaped(name)}`;
    return `${own},ou=groups,${this.#base}`;
  }

  async #add(dn: string, attributes: Record<string, string | string[]>): Promise<void> {
    const filled = Object.entries(attributes)
      .map(([name, values]) => [name, [values].flat().filter(Boolean)] as const)
      .filter(([, values]) => values.length > 0);
    await this.#admin.add(dn, Object.fromEntries(filled));
    this.#added.push(dn);
  }
}

function escaped(value: string): string {
  return value.replace(/[\\,+"<>;=#]/g, '\\$&');
}
