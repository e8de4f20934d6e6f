import { createHash } from 'node:crypto';
import { invalidRequest, type Random } from '../../../../lib/index.ts';
import {
  lifeTimeWarnings,
  type MessageOf,
  type MessageSpec,
  MountRecords,
  type Operation,
  type ReadsMount,
  type WritesMount,
} from '../../../../vault/index.ts';
import { AccountNames } from '../../../account-rotation/index.ts';
import { lifetimeFields, mountField, recordNames } from '../../common-fields.ts';
import { engineRoles, remainingLeases } from '../../engine-roles.ts';
import { LdifTemplate } from '../ldif/ldif-template.ts';
import { roleField } from '../names.ts';
import { kinds } from '../records.ts';

const ldif = (about: string) =>
  ({ type: 'string', max: 65_536, fromHttp: decoded, about }) as const;

const fields = {
  creationLdif: ldif(
    'LDIF that creates an account; {{.Username}}, {{.Password}} and others are filled in',
  ),
  deletionLdif: ldif('LDIF that removes it'),
  rollbackLdif: ldif('LDIF that undoes a failed creation; "": deletionLdif'),
  usernameTemplate: {
    type: 'string',
    max: 4096,
    about:
      'Template for names of accounts; "": made of the caller, the role, random letters and the time',
  },
  defaultTtlMs: { type: 'uint64', about: 'Default TTL; 0: as set for the mount' },
  maxTtlMs: lifetimeFields.maxTtlMs,
} as const satisfies MessageSpec;

export interface Role extends MessageOf<typeof fields> {
  /** The id under which leases find the LDIF that removes their accounts. */
  readonly deletionId: string;
}

export const roles = engineRoles<Role>('directory', kinds.role, {
  path: '{mount}/role/{name}',
  request: { mount: mountField, name: roleField },
  names: recordNames,
  readableFields: fields,
});

/** The default template for account names, the same as in Vault. */
const DEFAULT_NAME_TEMPLATE =
  '{{ printf "v_%s_%s_%s_%s" (.DisplayName | truncate 8) (.RoleName | truncate 8) (random 10) (unix_time) }}';
/** The maximum length of an account name, which is the limit of `cn` in most directories. */
const NAME_BYTES_MAX = 64;

export function accountNames(
  { usernameTemplate }: Pick<Role, 'usernameTemplate'>,
  random: Random,
  nowMs: number,
): AccountNames {
  return new AccountNames(
    usernameTemplate || DEFAULT_NAME_TEMPLATE,
    random,
    NAME_BYTES_MAX,
    () => nowMs,
  );
}

/** The operations for directory roles. A write keeps the values of settings that it leaves out. */
export function roleOperations(random: Random): readonly Operation[] {
  return [
    roles.merge({
      summary: 'Creates a role for accounts, or changes it',
      fields,
      checked(role, { c, name }) {
        check(role, random, c.nowMs, name);
        return { ...role, deletionId: storeDeletion(c, role.deletionLdif) };
      },
      warnings: ({ mount }, role) => lifeTimeWarnings(mount, role),
    }),
    ...roles.others({ deleteWarnings: remainingLeases }),
  ];
}

/**
 * Fills in each template as a test, so that a mistake does not leave half an account behind.
 * @throws StrongroomError `request.invalid`
 */
function check(
  role: MessageOf<typeof fields>,
  random: Random,
  nowMs: number,
  roleName: string,
): void {
  if (role.creationLdif === '') throw invalidRequest('missing creation_ldif');
  if (role.deletionLdif === '') throw invalidRequest('missing deletion_ldif');
  const username = accountNames(role, random, nowMs).make({ displayName: 'example', roleName });
  const data = {
    username,
    displayName: 'example',
    roleName,
    issuedAtMs: nowMs,
    expiresAtMs: nowMs,
  };
  const template = (field: string, text: string) =>
    new LdifTemplate(field, text, random, () => nowMs);
  template('creation_ldif', role.creationLdif).fill({ ...data, password: 'example' });
  // The deletion template is tested without a password, because none is stored for the time when the account is
  // removed.
  template('deletion_ldif', role.deletionLdif).fill(data);
  if (role.rollbackLdif !== '')
    template('rollback_ldif', role.rollbackLdif).fill({ ...data, password: 'example' });
}

const deletions = new MountRecords<{ readonly ldif: string }>(kinds.deletion);

/**
 * Stores LDIF for as long as the mount exists, each text once. Accounts are removed as their role said when they were
 * created.
 */
export function storeDeletion(c: WritesMount, text: string): string {
  const id = createHash('sha256').update(text).digest('hex').slice(0, 32);
  if (deletions.read(c, id) === undefined) deletions.write(c, [id], { ldif: text });
  return id;
}

export function deletionOf(c: ReadsMount, id: string): string | undefined {
  return deletions.read(c, id)?.ldif;
}

/** Decodes LDIF that a client has sent in base64. Plain LDIF is recognized by its colons, which base64 never has. */
function decoded(sent: unknown): unknown {
  if (typeof sent !== 'string' || !/^[A-Za-z0-9+/\s]+={0,2}\s*$/.test(sent)) return sent ?? '';
  const text = Buffer.from(sent, 'base64').toString();
  return text.includes(':') ? text : sent;
}
