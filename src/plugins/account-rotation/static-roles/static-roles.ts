import {
  type FieldSpec,
  type MessageOf,
  type MessageSpec,
  MountRecords,
  NamedRecords,
  type NameForm,
  type ReadsMount,
  storeOf,
  type WritesMount,
} from '../../../vault/index.ts';
import type { CanarySettings } from '../canary/canary-fields.ts';
import type { PasswordTrial } from '../canary/password-trials.ts';
import { orderFields } from '../order/describe-order.ts';
import type { OrderedRotations } from '../order/ordered-rotations.ts';
import type { RotatingAccount } from '../rotating-account.ts';
import { isPlanned, type planFields } from '../rotation-plan.ts';

/** The settings that the static roles of every engine have. */
export interface StaticRoleSettings extends MessageOf<typeof planFields>, CanarySettings {
  readonly username: string;
}

type StringField = FieldSpec & { readonly type: 'string' };

interface StaticRolesOptions<Role> {
  readonly engine: string;
  /** The folders below the mount for roles and for their logins, such as "static-roles" and "static-creds". */
  readonly folders: { readonly roles: string; readonly logins: string };
  /** The engine's numbers for the kinds of records that static roles use. */
  readonly kinds: Readonly<Record<'staticRole' | 'account' | 'trial' | 'order', number>>;
  /** The request fields that name a role. */
  readonly request: { readonly mount: StringField; readonly name: StringField };
  readonly names: NameForm;
  /** The settings of a role that callers can write and read. */
  readonly fields: MessageSpec;
  /** See `Setting.refersTo`. */
  readonly refersTo?: Readonly<Record<string, string>>;
  /** Returns the key under which the role's account and its trial are stored. */
  accountKey(name: string, role: Role): string;
}

/** The records of an engine's static roles: permanent accounts at another server whose passwords the vault rotates. */
export class StaticRoles<Role extends StaticRoleSettings> extends NamedRecords<Role> {
  readonly options: StaticRolesOptions<Role>;
  readonly accounts: MountRecords<RotatingAccount>;
  readonly trials: MountRecords<PasswordTrial>;

  constructor(options: StaticRolesOptions<Role>) {
    const { engine, folders, kinds, request, names, fields, refersTo = {} } = options;
    super({
      type: engine,
      what: 'StaticRole',
      noun: 'static role',
      path: `{mount}/${folders.roles}/{name}`,
      request,
      names,
      setting: { refersTo },
      store: storeOf(kinds.staticRole),
      readableFields: { ...fields, lastRotationAtMs, ...orderFields },
    });
    this.options = options;
    this.accounts = new MountRecords(kinds.account);
    this.trials = new MountRecords(kinds.trial);
  }

  /** Reads a role together with its account and its trial. */
  find(at: ReadsMount, name: string) {
    const role = this.read(at, name);
    if (role === undefined) return undefined;
    const key = this.options.accountKey(name, role);
    const account = this.accounts.read(at, key);
    return account && { role, key, account, trial: this.trials.read(at, key) };
  }

  writeAccount(at: WritesMount, name: string, account: RotatingAccount, wakeAtMs: number): void {
    const key = this.options.accountKey(name, this.require(at, name));
    this.accounts.write(at, [key], account, wakeAtMs);
  }

  /** Lets these roles take part in the rotation order. */
  ordered(): OrderedRotations {
    const { engine, folders, kinds } = this.options;
    return {
      engine,
      folder: `${folders.roles}/`,
      kind: kinds.order,
      segments: (name) => [this.spelled(name)],
      seenBy: (name) => [`${folders.roles}/${name}`],
      stateOf: (at, name) => {
        const found = this.find(at, name);
        return (
          found && { account: found.account, trial: found.trial, isPlanned: isPlanned(found.role) }
        );
      },
      write: (at, name, account, wakeAtMs) => this.writeAccount(at, name, account, wakeAtMs),
    };
  }
}

const lastRotationAtMs = {
  type: 'uint64',
  httpName: 'last_vault_rotation',
  httpUnset: 'left-out',
  about: 'When the vault last rotated the password',
} as const;
