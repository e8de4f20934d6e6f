import { useState } from 'preact/hooks';
import { type Invitation, PASSWORD_CHARACTERS_MIN } from '../access/invitation.ts';
import { addressOf, setUnsaved } from '../components/address.ts';
import { call } from '../components/call.ts';
import { TextField } from '../components/field.tsx';
import { Form } from '../components/form.tsx';
import { Notice } from '../components/notice.tsx';
import { CallError } from '../components/post.ts';
import type { WaitingLogin } from '../components/session.ts';
import { OfferedKey } from '../qr/offered-key.tsx';
import { CodeForm, finish } from './login-forms.tsx';

const OUTDATED = { field: 'password', text: 'This link no longer works. Ask for a new one.' };

/**
 * Opened with an invitation or a reset link. The person chooses a password, and logs in. The link is used up when
 * they send the form, and not by opening the page, because some mail programs open links to check them.
 *
 * @param props.token opens the invitation once.
 */
export function Welcome({ token, method }: { readonly token: string; readonly method: string }) {
  const [invitation, setInvitation] = useState<Invitation | undefined>(undefined);
  const [password, setPassword] = useState('');
  const [isOver, setOver] = useState(false);
  const [waiting, setWaiting] = useState<WaitingLogin>();
  const [isSet, markSet] = useState(false);
  const enter = async ({ user, isReset }: Invitation) => {
    if (isReset !== true) await call('userpass.putPassword', { mount: method, user, password });
    setUnsaved(false);
    // A new page, so that nothing of another user's session is left.
    location.assign(addressOf(''));
  };
  const begin = async () => {
    const found = invitation ?? (await opened(token));
    if (found === undefined) return setOver(true);
    // If a later step fails, the user can send the form again, but not open the link again.
    setInvitation(found);
    setUnsaved(true);
    const login = { mount: method, user: found.user, password: found.password };
    // A reset stores the password only with the second factor, so a login that timed out can use it again.
    const next = await (found.isReset === true
      ? finish('userpass.finishReset', { ...login, newPassword: password }).catch(
          (error: unknown) => {
            // An earlier attempt may have stored the password, although its response was lost.
            if (invitation === undefined) throw error;
            return finish('userpass.login', { ...login, password });
          },
        )
      : finish('userpass.login', login));
    if (next !== undefined) setWaiting(next);
    // A key may be for another of the person's logins, and is then shown before they enter.
    else if (found.isReset && found.factorUrls?.length) markSet(true);
    else await enter(found);
  };
  const keys = invitation?.factorUrls?.map((url) => <OfferedKey key={url} url={url} />);
  if (waiting !== undefined && invitation !== undefined)
    return (
      <div class="login">
        <p>Setting the password of {invitation.user} also takes a one-time code.</p>
        {keys}
        <CodeForm
          waiting={waiting}
          onBack={() => setWaiting(undefined)}
          onDone={() => enter(invitation)}
        />
      </div>
    );
  if (isSet && invitation !== undefined)
    return (
      <Form class="login" button="Continue" onSubmit={() => enter(invitation)}>
        <p>Your password is set.</p>
        {keys}
      </Form>
    );
  if (token === '') return <p>Open the link from your colleague again.</p>;
  if (isOver)
    return (
      <Notice kind="warning">
        This link has expired or was already used. If you did not use it, tell the colleague who
        sent it. They can create a new one.
      </Notice>
    );
  return (
    <div class="login">
      <p>Choose a password. Nobody else will know it.</p>
      <Form
        button="Set password"
        isReady={password.length >= PASSWORD_CHARACTERS_MIN}
        onSubmit={begin}
        explain={({ code }) => (code === 'auth.wrong-credentials' ? OUTDATED : undefined)}
      >
        <TextField
          label="New password"
          name="password"
          type="password"
          value={password}
          onValue={setPassword}
          hint={`At least ${PASSWORD_CHARACTERS_MIN} characters. A sentence is easy to remember.`}
          autocomplete="new-password"
          required
          autofocus
        />
      </Form>
    </div>
  );
}

/** Opens an invitation. Returns undefined if the link no longer works. */
async function opened(token: string): Promise<Invitation | undefined> {
  try {
    const { body } = await call('wrapping.unwrap', { token });
    return JSON.parse(body) as Invitation;
  } catch (error) {
    if (error instanceof CallError && error.code === 'request.invalid') return undefined;
    throw error;
  }
}
