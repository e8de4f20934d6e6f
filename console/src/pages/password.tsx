import { useState } from 'preact/hooks';
import { PASSWORD_CHARACTERS_MIN } from '../access/invitation.ts';
import { finish } from '../app/login-forms.tsx';
import { call, capabilitiesAt, may } from '../components/call.ts';
import { TextField } from '../components/field.tsx';
import { Form } from '../components/form.tsx';
import { Notice, Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import { PolicyManagers } from '../components/policy-managers.tsx';
import { session } from '../components/session.ts';
import { showToast } from '../components/toast.tsx';
import { useResponse } from '../components/use-response.ts';

interface Login {
  readonly mount: string;
  readonly user: string;
}

/** The page on which users change their own password. */
export function PasswordPage() {
  const [loaded] = useResponse(ownLogin, []);
  return (
    <>
      <PageHead title="Password" />
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {loaded.kind === 'here' &&
        (loaded.value === undefined ? (
          <Notice kind="fact">
            You do not have permission to change your password here. <PolicyManagers />
          </Notice>
        ) : (
          <Change login={loaded.value} />
        ))}
    </>
  );
}

function Change({ login }: { readonly login: Login }) {
  const [present, setPresent] = useState('');
  const [next, setNext] = useState('');
  const change = async () => {
    // The login proves the current password, even if it then waits for a second factor.
    await finish('userpass.login', { ...login, password: present });
    await call('userpass.putPassword', { ...login, password: next });
    setPresent('');
    setNext('');
    showToast('Your password was changed');
  };
  return (
    <Form
      class="panel"
      button="Change password"
      isReady={present !== '' && next.length >= PASSWORD_CHARACTERS_MIN}
      onSubmit={change}
      explain={({ code }) =>
        code === 'auth.wrong-credentials'
          ? { field: 'present', text: 'The current password is incorrect.' }
          : undefined
      }
    >
      <TextField
        label="Current password"
        name="present"
        type="password"
        value={present}
        onValue={setPresent}
        autocomplete="current-password"
        required
        autofocus
      />
      <TextField
        label="New password"
        type="password"
        value={next}
        onValue={setNext}
        hint={`At least ${PASSWORD_CHARACTERS_MIN} characters.`}
        autocomplete="new-password"
        required
      />
    </Form>
  );
}

/** The login with a password that the user may change. */
async function ownLogin(): Promise<Login | undefined> {
  const { value } = session;
  const id = value.kind === 'open' ? value.person.entityId : '';
  if (id === '') return undefined;
  const { aliases } = await call('identity.getEntity', {
    id,
  });
  const logins = aliases
    .filter(({ mountType }) => mountType === 'userpass')
    .map(({ name, mountPath }) => ({ user: name, mount: mountPath.replace(/^auth\/|\/$/g, '') }));
  const pathOf = ({ mount, user }: Login) => `auth/${mount}/users/${user}/password`;
  const rights = logins.length === 0 ? new Map() : await capabilitiesAt(logins.map(pathOf));
  return logins.find((login) => may(rights, pathOf(login), 'update'));
}
