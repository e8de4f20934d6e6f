import { call, capabilitiesAt, may } from '../components/call.ts';
import { quoted } from '../components/command.tsx';
import { Problem } from '../components/notice.tsx';
import { atMount, SameAction } from '../components/same-action.tsx';
import { showToast } from '../components/toast.tsx';
import { useAction, useResponse } from '../components/use-response.ts';
import { lengthOf } from '../components/when.tsx';
import { connectCommand, type DatabaseAddress } from './connect-command.ts';
import { IssuedDialog, type IssuedValue } from './issued.tsx';
import type { Offered } from './offered.ts';

export interface DatabaseRole extends Offered {
  /** Whether it has a permanent account whose password rotates. */
  readonly isStatic: boolean;
}

export interface IssuedLogin {
  readonly role: DatabaseRole;
  readonly username: string;
  readonly password: string;
  /** Absent for a static role. */
  readonly lease?: { readonly id: string; readonly ttlMs: number };
}

const REVOKE = 'sys/leases/revoke';

/** The path of a role's credentials, as policies name it. */
export function credentialsPath({ mount, name, isStatic }: DatabaseRole): string {
  return `${mount}/${isStatic ? 'static-creds' : 'creds'}/${name}`;
}

/** @throws CallError */
export async function getLogin(role: DatabaseRole): Promise<IssuedLogin> {
  const request = { mount: role.mount, name: role.name };
  if (role.isStatic) {
    const { username, password } = await call('database.staticLogin', request);
    return { role, username, password };
  }
  const { username, password, leaseId, leaseTtlMs } = await call('database.login', request);
  return { role, username, password, lease: { id: leaseId, ttlMs: leaseTtlMs } };
}

/** The credentials for a database, with its address and a command that connects to it. */
export function DatabaseLogin(props: {
  readonly login: IssuedLogin;
  readonly onClose: () => void;
}) {
  const { login, onClose } = props;
  const { role, username, password, lease } = login;
  const { mount, name, isStatic } = role;
  const [rights] = useResponse(() => capabilitiesAt([REVOKE]), []);
  const [address] = useResponse(
    () => call(isStatic ? 'database.getStaticAddress' : 'database.getAddress', { mount, name }),
    [],
  );
  const { isDoing, error, run } = useAction();
  const end = (leaseId: string) =>
    run(async () => {
      await call('lease.revoke', { leaseId });
      showToast('The credentials were revoked');
      onClose();
    });
  const path = credentialsPath(role);
  return (
    <IssuedDialog
      title={`Credentials for ${name}`}
      about={
        lease === undefined
          ? 'Everybody with this role shares the account. The vault rotates its password.'
          : `They expire in ${lengthOf(lease.ttlMs)}. The vault then revokes them.`
      }
      values={[
        { name: 'Username', value: username },
        { name: 'Password', value: password, isSecret: true },
        ...(address.kind === 'here' ? addressValues(address.value, username) : []),
      ]}
      actions={
        lease !== undefined &&
        rights.kind === 'here' &&
        may(rights.value, REVOKE, 'update') && (
          <button type="button" aria-disabled={isDoing} onClick={() => end(lease.id)}>
            Revoke now
          </button>
        )
      }
      onClose={onClose}
    >
      {address.kind === 'here' && (
        <p class="hint">
          The command asks for the password. The host is the one that the vault connects to.
        </p>
      )}
      {address.kind === 'failed' && (
        <p class="hint">The address of the database cannot be shown: {address.error.message}.</p>
      )}
      <SameAction
        words={
          isStatic ? ['read', path] : ['database', 'login', name, ...atMount(mount, 'database')]
        }
        api={{ method: 'GET', path }}
      />
      <Problem error={error} />
    </IssuedDialog>
  );
}

function addressValues(address: DatabaseAddress, username: string): readonly IssuedValue[] {
  return [
    { name: 'Host', value: address.servers.join(', ') },
    { name: 'Database', value: address.database },
    { name: 'Connect', value: connectCommand(address, username)?.map(quoted).join(' ') ?? '' },
  ].filter(({ value }) => value !== '');
}
