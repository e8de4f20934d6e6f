import { mkdir, readdir, readFile, rm, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { StrongroomError } from '../../src/lib/index.ts';
import {
  defineOperation,
  issueLease,
  type LeaseKind,
  leaseResponse,
  type MessageSpec,
  type Plugin,
  revision,
} from '../../src/vault/index.ts';

const mount = { type: 'string', max: 512, about: 'Where the engine is mounted' } as const;
const role = { type: 'string', max: 64, about: 'What the account is for' } as const;
const response = {
  revision,
  ...leaseResponse,
  username: { type: 'string', about: 'Its name' },
  password: { type: 'string', sensitive: true, about: 'Its password' },
} as const satisfies MessageSpec;

/** A simple system with accounts: a folder, with a file for each. */
export class AccountFolder {
  readonly #folder: string;
  /** While set, accounts can't be removed, and fail with this error. */
  trouble: Error | undefined;
  /** Roles whose server doesn't answer. */
  readonly away = new Set<string>();
  /** Delays for changes of an account, by role. */
  readonly slow = new Map<string, Promise<void>>();
  /** Number of failed attempts to remove an account there. */
  triesInVain = 0;

  constructor(folder: string) {
    this.#folder = folder;
  }

  async names(): Promise<readonly string[]> {
    return (await readdir(this.#folder).catch(() => [])).sort((a, b) => (a < b ? -1 : 1));
  }

  password(name: string): Promise<string> {
    return readFile(join(this.#folder, name), 'utf8');
  }

  async make(name: string, password: string): Promise<void> {
    await mkdir(this.#folder, { recursive: true });
    await writeFile(join(this.#folder, name), password);
  }

  async lengthen(name: string, untilMs: number): Promise<void> {
    await this.slow.get(roleOf(name));
    await utimes(join(this.#folder, name), untilMs / 1000, untilMs / 1000);
  }

  async remove(name: string): Promise<void> {
    await this.slow.get(roleOf(name));
    if (this.trouble !== undefined) throw this.trouble;
    if (this.away.has(roleOf(name))) {
      this.triesInVain++;
      throw new StrongroomError('account.server-unreachable', `No answer from ${roleOf(name)}`);
    }
    await rm(join(this.#folder, name), { force: true });
  }
}

/** Each role has a server of its own. */
function roleOf(name: string): string {
  return name.replace(/-[^-]*$/, '');
}

interface Account {
  readonly username: string;
}

/** A small engine like those of others. It creates accounts that expire. */
export function accounts(folder: AccountFolder, ttlMs = 3_600_000): Plugin {
  const account: LeaseKind = {
    server: (data) => roleOf((data as Account).username),
    currentLimits: () => ({}),
    revoke: (_, { data }) => folder.remove((data as Account).username),
    renew: (_, { data, endsAtMs }) => folder.lengthen((data as Account).username, endsAtMs),
  };
  return {
    kind: 'secrets',
    type: 'accounts',
    about: 'Accounts that end by themselves.',
    leases: { account },
    operations: [
      defineOperation({
        name: 'accounts.give',
        summary: 'Makes an account, and says how long it lasts',
        pathTemplate: '{mount}/creds/{role}',
        capability: 'read',
        engine: 'accounts',
        request: { mount, role },
        response,
        run: {
          kind: 'procedure',
          handle(c, asked) {
            const username = `${asked.role}-${Buffer.from(c.random.bytes(8)).toString('hex')}`;
            const password = Buffer.from(c.random.bytes(16)).toString('hex');
            const path = `creds/${asked.role}`;
            const grant = { kind: 'account', path, data: { username }, ttlMs, maxTtlMs: 4 * ttlMs };
            return issueLease(c, grant, async () => {
              await folder.make(username, password);
              return { username, password };
            });
          },
        },
      }),
    ],
  };
}
