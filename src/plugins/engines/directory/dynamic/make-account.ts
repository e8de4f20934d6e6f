import { dnKey } from '../../../../formats/ldap-names/index.ts';
import { invalidRequest } from '../../../../lib/index.ts';
import {
  defineOperation,
  type IssuedLease,
  issueLease,
  leaseImporter,
  newPassword,
  type Operation,
  pluginError,
  type StorageTransaction,
} from '../../../../vault/index.ts';
import {
  issueAccountOperation,
  issuedAccountFields,
  requireGone,
} from '../../../account-rotation/index.ts';
import { mountField } from '../../common-fields.ts';
import { type TypedLeaseKind } from '../../typed-lease-kind.ts';
import { defaultPasswordPolicy, requireAccess } from '../config/config.ts';
import type { Parts } from '../deps.ts';
import type { LdifRecord } from '../ldif/ldif.ts';
import { type LdifData, LdifTemplate } from '../ldif/ldif-template.ts';
import { roleField } from '../names.ts';
import { accountLeases, kinds } from '../records.ts';
import { unreachableIfLockedOut } from '../server/failures.ts';
import { accountNames, deletionOf, roles, storeDeletion } from './roles.ts';

/** The timeout for creating or removing one account. A slower directory counts as unreachable. */
const TIMEOUT_MS = 20_000;

/** The data that a lease stores about its account, for the template that removes it. */
interface AccountLease extends Omit<LdifData, 'password'> {
  readonly deletionId: string;
}

/** The lease of a temporary directory account. Revoking it removes the account, which has no expiry date of its own. */
export function accountLease({ directories, random }: Parts): TypedLeaseKind<AccountLease> {
  return {
    // All leases of a mount share one server id, because a mount has one directory.
    server: () => 'directory',
    needs: [kinds.config, kinds.root, kinds.made, kinds.deletion],
    currentLimits(c, [, ...name]) {
      const role = roles.read(c, name.join('/'));
      return role && { ttlMs: role.defaultTtlMs, maxTtlMs: role.maxTtlMs };
    },
    async revoke(c, { data: account }) {
      const { mount } = c;
      const found = await c.transact((storage) => ({
        access: requireAccess({ storage, mount }),
        text: deletionOf({ storage, mount }, account.deletionId),
        dn: accountLeases.read({ storage, mount }, account.username)?.dn,
      }));
      if (found.text === undefined)
        throw invalidRequest('the LDIF that deletes the account is not stored');
      const template = new LdifTemplate(
        'deletion_ldif',
        found.text,
        random,
        () => account.issuedAtMs,
      );
      const records = template.fill(account);
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      await unreachableIfLockedOut(
        directories.use(mount, found.access, async (directory) => {
          await directory.apply('Cannot remove the account', records, { all: true }, signal);
          for (const dn of entriesToGo(records, found.dn))
            await requireGone(
              `Cannot remove ${dn} with deletion_ldif`,
              async () => (await directory.taken([dn], signal)) !== undefined,
            );
        }),
      );
    },
    forgotten: (storage, mount, { data }) =>
      accountLeases.delete({ storage, mount }, data.username),
  };
}

interface OldAccount extends Omit<LdifData, 'password'> {
  readonly deletionLdif: string;
}

export function accountImporter(parts: Parts) {
  return leaseImporter(
    'account',
    accountLease(parts),
    (c, old: OldAccount, lease): AccountLease => {
      const { deletionLdif, ...account } = old;
      const template = (field: string, text: string) =>
        new LdifTemplate(field, text, parts.random, () => account.issuedAtMs);
      requireAccess(c);
      template('deletion_ldif', deletionLdif).fill(account);
      // The account's entry comes from the role, because the old vault drops it from a lease at the first renewal.
      const role = roles.read(c, account.roleName);
      const creation =
        role &&
        template('creation_ldif', role.creationLdif).fill({ ...account, password: 'unused' });
      const own = creation?.find(({ kind }) => kind === 'add');
      accountLeases.write(c, [account.username], { lease, ...(own && { dn: own.dn }) });
      return { ...account, deletionId: storeDeletion(c, deletionLdif) };
    },
  );
}

/**
 * The entries that must be gone after the records. They include the account's own, because the deletion of a misspelt
 * entry looks like success. Only records that delete nothing, or that modify the account, are meant to keep it.
 */
function entriesToGo(records: readonly LdifRecord[], own: string | undefined): ReadonlySet<string> {
  const dnsOf = (kind: LdifRecord['kind']) =>
    records.filter((record) => record.kind === kind).map(({ dn }) => dn);
  const deleted = dnsOf('delete');
  const isKept =
    own === undefined ||
    deleted.length === 0 ||
    dnsOf('modify').some((dn) => dnKey(dn) === dnKey(own));
  return new Set(isKept ? deleted : [...deleted, own]);
}

export function makeAccount({ directories, random }: Parts): Operation {
  return defineOperation({
    name: 'directory.makeAccount',
    ...issueAccountOperation,
    summary: 'Creates a dynamic account with a lease',
    engine: 'directory',
    request: { mount: mountField, name: roleField },
    response: {
      ...issuedAccountFields,
      distinguishedNames: {
        type: { list: 'string' },
        about: 'The entries that were created or changed, one for each record of the LDIF',
      },
    },
    run: {
      kind: 'procedure',
      async handle(c, { name }) {
        const { mount, nowMs } = c;
        const { result: plan } = await c.transact((storage) => {
          const role = roles.read({ storage, mount }, name);
          if (role === undefined)
            throw pluginError('directory.not-found', `Cannot find the role: unknown role: ${name}`);
          const access = requireAccess({ storage, mount });
          const { config } = access;
          const password = newPassword(
            { storage, namespace: c.namespace, random },
            config.passwordPolicy,
            defaultPasswordPolicy(config),
          );
          return { role, access, password };
        });
        const { role, access, password } = plan;
        const { displayName } = c.caller.record;
        const roleName = name.toLowerCase();
        const username = accountNames(role, random, nowMs).make({ displayName, roleName });
        const data: AccountLease = {
          username,
          displayName,
          roleName,
          issuedAtMs: nowMs,
          expiresAtMs: nowMs + role.defaultTtlMs,
          deletionId: role.deletionId,
        };
        const fill = (field: string, text: string, expiresAtMs: number) =>
          new LdifTemplate(field, text, random, () => nowMs).fill({
            ...data,
            password,
            expiresAtMs,
          });
        const [dn, ...more] = fill('creation_ldif', role.creationLdif, data.expiresAtMs)
          .filter(({ kind }) => kind === 'add')
          .map((record) => record.dn);
        const dns = dn === undefined ? [] : [dn, ...more];
        const grant = {
          kind: 'account',
          path: `creds/${roleName}`,
          data,
          ttlMs: role.defaultTtlMs,
          maxTtlMs: role.maxTtlMs,
          noted(storage: StorageTransaction, { id }: IssuedLease) {
            const at = { storage, mount };
            if (accountLeases.read(at, username) !== undefined) throw taken(username);
            accountLeases.write(at, [username], { lease: id, ...(dn === undefined ? {} : { dn }) });
          },
        };
        // A directory that is known to be unreachable fails here, before a lease is stored that would have to be
        // revoked.
        return await directories.use(mount, access, async (directory) => {
          // An existing entry must not be used, because it would be removed with the lease.
          const known = await directory.taken(dns, AbortSignal.timeout(TIMEOUT_MS));
          if (known !== undefined) throw taken(known);
          return await issueLease(c, grant, async ({ endsAtMs, deferralMsMax = 0 }, signal) => {
            const untilMs = endsAtMs + deferralMsMax;
            const creation = fill('creation_ldif', role.creationLdif, untilMs);
            const rollback =
              role.rollbackLdif === '' ? [] : fill('rollback_ldif', role.rollbackLdif, untilMs);
            try {
              await directory.apply('Cannot create the account', creation, { password }, signal);
            } catch (error) {
              // The rollback's own errors are ignored, because revoking the failed lease removes whatever is left.
              if (rollback.length > 0)
                await directory
                  .apply('Cannot roll back', rollback, { all: true }, signal)
                  .catch((failure: unknown) =>
                    c.log.warn({ error: String(failure) }, 'Could not roll back an account'),
                  );
              throw error;
            }
            return { username, password, distinguishedNames: creation.map(({ dn }) => dn) };
          });
        });
      },
    },
  });
}

function taken(name: string) {
  return invalidRequest(
    `the role produced the name ${JSON.stringify(name)}, which already exists: add a unique part to its username_template, such as {{ random 20 }}`,
  );
}
