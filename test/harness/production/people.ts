import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { SystemRandom } from '../../../src/lib/index.ts';
import { cardText, identityText, makeIdentity } from '../../../src/seal/ceremony/index.ts';
import { Terminal } from './terminal.ts';

/** Also the password of the administrators. */
export const PASSPHRASE = 'correct horse battery';
export const PASSWORDS = { ANA_PASSWORD: PASSPHRASE, BEN_PASSWORD: PASSPHRASE };
/** The security officer's PIN of every token. */
export const SO_PIN = '31415926';
/** Cheap passphrase hashes, because ceremonies unlock identities many times. */
const COST = 8;
const QUORUM = 2;
const OTHERS = { administrator: 'ana', witness: 'wim', officer: 'olga' };

/** The people of ceremonies. Each has the file `NAME.json` in the folder, and a card in `people.cards`. */
export class People {
  custodians = ['cleo', 'dirk', 'eva'];
  readonly #folder: string;
  /** The custodians' machine, which has no token. */
  readonly #terminal: Terminal;

  private constructor(folder: string, environment: Readonly<Record<string, string>>) {
    this.#folder = folder;
    this.#terminal = new Terminal(folder, 'custodians', environment);
  }

  static async gather(folder: string, environment: Readonly<Record<string, string>>) {
    const people = new People(folder, environment);
    writeFileSync(join(folder, 'passphrase'), PASSPHRASE, { mode: 0o600 });
    writeFileSync(join(folder, 'so.pin'), SO_PIN, { mode: 0o600 });
    for (const name of [...Object.values(OTHERS), ...people.custodians]) await people.add(name);
    return people;
  }

  async add(name: string): Promise<void> {
    const identity = await makeIdentity(name, PASSPHRASE, new SystemRandom(), Date.now(), COST);
    writeFileSync(join(this.#folder, `${name}.json`), identityText(identity), { mode: 0o600 });
    appendFileSync(join(this.#folder, 'people.cards'), cardText(identity));
  }

  /** Brings those to the table whom a script needs. */
  seat(script: string, { custodians = this.custodians, excuse = '' } = {}): void {
    const { roles } = parse(script);
    const seats = [...Object.entries(OTHERS), ...custodians.map((name) => ['custodian', name])];
    const people = seats
      .filter(([role = '']) => role in roles)
      .map(([role, name]) => ({
        role,
        identity: `${name}.json`,
        passphraseFile: 'passphrase',
        pinFile: 'so.pin',
      }));
    const answers = { people, ...(excuse === '' ? {} : { excuse }) };
    writeFileSync(join(this.#folder, 'answers.json'), JSON.stringify(answers));
  }

  /** Enough custodians consent to these requests, in one round. */
  async consent(ids: readonly string[]): Promise<void> {
    for (const name of this.custodians.slice(0, QUORUM))
      for (const id of ids)
        await this.#terminal.type(
          `strongroom operator consent ${id} --identity ${name}.json --yes`,
        );
  }

  /** Enough custodians open their boxes. @returns the files with their shares. */
  async openShares(): Promise<readonly string[]> {
    await this.#terminal.type('strongroom operator slot boxes shares > boxes.json');
    const present = this.custodians.slice(0, QUORUM);
    for (const name of present)
      await this.#terminal.type(
        `strongroom ceremony open boxes.json --identity ${name}.json > ${name}.share`,
      );
    return present.map((name) => `${name}.share`);
  }
}
