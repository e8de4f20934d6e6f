import { programHolder, roleOf } from '../access/holders.ts';
import { LOGIN_TYPES, type LoginMethod, loginMethods } from '../access/logins.ts';
import { MayUse } from '../access/may-use.tsx';
import { SecretIds } from '../access/secret-ids.tsx';
import { addressOf, go } from '../components/address.ts';
import { call, capabilitiesAt, may } from '../components/call.ts';
import { copyPlain } from '../components/clipboard.ts';
import { Command } from '../components/command.tsx';
import { ConfirmButton } from '../components/confirm-button.tsx';
import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { CallError } from '../components/post.ts';
import { showToast } from '../components/toast.tsx';
import { useResponse } from '../components/use-response.ts';

interface Role {
  readonly tokenPolicies: readonly string[];
  readonly boundServiceAccountNames?: readonly string[];
  readonly boundServiceAccountNamespaces?: readonly string[];
  readonly secretIdTtlMs?: number;
  readonly boundClaims?: string;
}
interface ProgramDetails {
  readonly method: LoginMethod;
  readonly name: string;
  readonly role: Role;
  /** The role id, if the program logs in with AppRole. */
  readonly roleId: string | undefined;
  readonly mayRemove: boolean;
}

/** A program, which is a role of an auth method: "approle/shop". */
export function ProgramPage({ path }: PageProps) {
  const [loaded, again] = useResponse(() => load(path), []);
  const details = loaded.kind === 'failed' ? undefined : loaded.value;
  const name = path.slice(path.lastIndexOf('/') + 1);
  const remove = async (method: LoginMethod) => {
    await call(`${method.type}.deleteRole`, roleOf(method, name));
    showToast(`${name} was removed`);
    go(addressOf('people', '', { show: 'programs' }));
  };
  return (
    <>
      <PageHead title={name}>
        {details?.mayRemove === true && (
          <ConfirmButton verb="Remove" what={name} onConfirm={() => remove(details.method)}>
            It can no longer log in. Its existing tokens stay valid until they expire.
          </ConfirmButton>
        )}
      </PageHead>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {details !== undefined && <Opened {...details} onChange={again} />}
    </>
  );
}

function Opened(props: ProgramDetails & { readonly onChange: () => void }) {
  const { method, name, role, roleId, onChange } = props;
  const { type, path: mount } = method;
  return (
    <>
      <MayUse
        policies={role.tokenPolicies.map((policy) => ({ name: policy, team: '' }))}
        kind="program"
        name={name}
        holder={programHolder(method, name)}
        onChange={onChange}
      />
      <section>
        <h2>Login: {LOGIN_TYPES[type] ?? type}</h2>
        {role.boundServiceAccountNames !== undefined && (
          <dl>
            <dt>Service account</dt>
            <dd>{role.boundServiceAccountNames.join(', ')}</dd>
            <dt>Kubernetes namespace</dt>
            <dd>{role.boundServiceAccountNamespaces?.join(', ')}</dd>
          </dl>
        )}
        {role.boundClaims !== undefined && (
          <p>
            Only with these claims: <code>{role.boundClaims}</code>
          </p>
        )}
        {type !== 'approle' && (
          <p>
            To pass secrets to a command there, run{' '}
            <Command
              words={[
                'run',
                '--login',
                type,
                ...(mount === type ? [] : [`path=${mount}`]),
                `role=${name}`,
                '--from',
                'secret/FOLDER/SECRET',
                '--',
                'COMMAND',
              ]}
            />
          </p>
        )}
        {roleId !== undefined && (
          <>
            <p>The role ID is the program’s username, and a secret ID is its password.</p>
            <p>
              <button type="button" onClick={() => void copyPlain('The role ID', roleId)}>
                Copy role ID
              </button>
            </p>
            <p class="soft">
              <Command
                words={[
                  'login',
                  '--method',
                  'approle',
                  ...(mount === 'approle' ? [] : ['--path', mount]),
                  `role_id=${roleId}`,
                  'secret_id=-',
                ]}
              />
            </p>
          </>
        )}
      </section>
      {type === 'approle' && (
        <SecretIds mount={mount} role={name} ttlMsMax={role.secretIdTtlMs ?? 0} />
      )}
    </>
  );
}

async function load(path: string): Promise<ProgramDetails> {
  const at = path.lastIndexOf('/');
  const [mount, name] = [path.slice(0, at), path.slice(at + 1)];
  const method = (await loginMethods()).find((loginMethod) => loginMethod.path === mount);
  if (method === undefined)
    throw new CallError({
      code: 'console.not-found',
      message: `The auth method "${mount}" was not found, or you do not have permission to use it`,
      isFinal: true,
    });
  const role = `auth/${mount}/role/${name}`;
  const roleIdAt = `${role}/role-id`;
  const [found, rights] = await Promise.all([
    call<Role>(`${method.type}.getRole`, roleOf(method, name)),
    capabilitiesAt([role, roleIdAt]),
  ]);
  const hasRoleId = method.type === 'approle' && may(rights, roleIdAt, 'read');
  const roleId = hasRoleId
    ? (await call('approle.getRoleId', { mount, role: name })).roleId
    : undefined;
  return { method, name, role: found, roleId, mayRemove: may(rights, role, 'delete') };
}
