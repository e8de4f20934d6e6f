import { useState } from 'preact/hooks';
import { LOGIN_TYPES, type LoginMethod, loginMethods } from '../access/logins.ts';
import { MayUse } from '../access/may-use.tsx';
import { ownPolicyName } from '../access/policies.ts';
import { addressOf, go } from '../components/address.ts';
import { call, capabilitiesAt, may } from '../components/call.ts';
import { copyPlain, copySecret } from '../components/clipboard.ts';
import { Command } from '../components/command.tsx';
import { FormDialog } from '../components/dialog.tsx';
import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { CallError } from '../components/post.ts';
import { showToast } from '../components/toast.tsx';
import { useAction, useResponse } from '../components/use-response.ts';

interface Role {
  readonly tokenPolicies: readonly string[];
  readonly boundServiceAccountNames?: readonly string[];
  readonly boundServiceAccountNamespaces?: readonly string[];
  readonly boundClaims?: string;
}
interface ProgramDetails {
  readonly method: LoginMethod;
  readonly name: string;
  readonly role: Role;
  /** The role id, if the program logs in with AppRole. */
  readonly roleId: string | undefined;
  readonly rights: { readonly change: boolean; readonly remove: boolean; readonly secret: boolean };
}

/** A program, which is a role of an auth method: "approle/shop". */
export function ProgramPage({ path }: PageProps) {
  const [loaded, again] = useResponse(() => load(path), []);
  const [isRemoving, setRemoving] = useState(false);
  const details = loaded.kind === 'failed' ? undefined : loaded.value;
  const name = path.slice(path.lastIndexOf('/') + 1);
  return (
    <>
      <PageHead title={name}>
        {details?.rights.remove === true && (
          <button type="button" class="danger" onClick={() => setRemoving(true)}>
            Remove
          </button>
        )}
      </PageHead>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {details !== undefined && <Opened {...details} onChange={again} />}
      {isRemoving && details !== undefined && (
        <FormDialog
          title={`Remove ${name}?`}
          button={`Remove ${name}`}
          isDangerous
          onClose={() => setRemoving(false)}
          onSubmit={() =>
            call(`${details.method.type}.deleteRole`, {
              mount: details.method.path,
              ...keyOf(details.method, name),
            })
          }
          onDone={() => {
            showToast(`${name} was removed`);
            go(addressOf('people', '', { show: 'programs' }));
          }}
        >
          <p>It can no longer log in. Its existing tokens stay valid until they expire.</p>
        </FormDialog>
      )}
    </>
  );
}

function Opened({
  method,
  name,
  role,
  roleId,
  rights,
  onChange,
}: ProgramDetails & { readonly onChange: () => void }) {
  const { isDoing, error, run } = useAction();
  const { type, path: mount } = method;
  const own = {
    kind: 'program' as const,
    name: ownPolicyName('program', name),
    hold: (items: readonly string[]) =>
      call(`${type}.putRole`, { mount, ...keyOf(method, name), tokenPolicies: { items } }),
  };
  const copySecretId = () =>
    run(async () => {
      const made = call('approle.createSecretId', {
        mount,
        role: name,
      });
      await copySecret(
        'The secret ID',
        made.then(({ secretId }) => secretId),
      );
    });
  return (
    <>
      <MayUse
        policies={role.tokenPolicies.map((policy) => ({ name: policy, team: '' }))}
        own={rights.change ? own : undefined}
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
            <p>
              Give the program both IDs. The role ID is its username and the secret ID is its
              password. Each copy creates a new secret ID.
            </p>
            <p class="answers">
              <button type="button" onClick={() => void copyPlain('The role ID', roleId)}>
                Copy role ID
              </button>
              {rights.secret && (
                <button type="button" class="strong" disabled={isDoing} onClick={copySecretId}>
                  Copy a new secret ID
                </button>
              )}
            </p>
            <Problem error={error} />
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
  const [policy, secret, roleIdAt] = [
    'sys/policies/acl/program',
    `${role}/secret-id`,
    `${role}/role-id`,
  ];
  const [found, rights] = await Promise.all([
    call<Role>(`${method.type}.getRole`, { mount, ...keyOf(method, name) }),
    capabilitiesAt([role, policy, secret, roleIdAt]),
  ]);
  const hasRoleId = method.type === 'approle' && may(rights, roleIdAt, 'read');
  const roleId = hasRoleId
    ? (await call('approle.getRoleId', { mount, role: name })).roleId
    : undefined;
  return {
    method,
    name,
    role: found,
    roleId,
    rights: {
      change: may(rights, role, 'update') && may(rights, policy, 'update'),
      remove: may(rights, role, 'delete'),
      secret: may(rights, secret, 'update'),
    },
  };
}

/** The field that names a role. */
function keyOf({ type }: LoginMethod, name: string): Readonly<Record<string, string>> {
  return type === 'approle' ? { role: name } : { name };
}
