import { useState } from 'preact/hooks';
import { CodeField, wrongCodeAt } from '../components/code-field.tsx';
import { type Fault, SelectField, TextField } from '../components/field.tsx';
import { Form } from '../components/form.tsx';
import type { ResponseFields } from '../components/messages.ts';
import { namespaceHeaders } from '../components/namespace-headers.ts';
import { CallError, post } from '../components/post.ts';
import {
  loadSession,
  session,
  type WaitingLogin,
  type WantedFactor,
} from '../components/session.ts';

/** An auth method for people. */
export type Method = Omit<ResponseFields<'namespace.listedMounts'>['auth'][number], 'options'>;

export function PasswordForm(props: {
  readonly methods: readonly Method[];
  readonly onWaiting: (waiting: WaitingLogin) => void;
}) {
  const { methods, onWaiting } = props;
  const [path, setPath] = useState(methods[0]?.path ?? '');
  const [user, setUser] = useState('');
  const [password, setPassword] = useState('');
  const method = methods.find((candidate) => candidate.path === path) ?? methods[0];
  const logIn = async () => {
    try {
      const request = { mount: method?.path, user: user.trim(), password };
      const waiting = await finish(`${method?.type}.login`, request);
      if (waiting !== undefined) onWaiting(waiting);
    } catch (error) {
      // After a fault, the user can try the same password again. After a refusal, the field is cleared.
      if (error instanceof CallError && isWrong(error)) setPassword('');
      throw error;
    }
  };
  return (
    <Form button="Log in" onSubmit={logIn} explain={atField('password', 'name and password')}>
      {methods.length > 1 && (
        <SelectField
          label="Login method"
          value={method?.path ?? ''}
          options={methods.map((candidate) => [
            candidate.path,
            candidate.description || candidate.path,
          ])}
          onValue={setPath}
        />
      )}
      <TextField
        label="Name"
        name="user"
        value={user}
        onValue={setUser}
        autocomplete="username"
        autocapitalize="none"
        required
        autofocus={isFirstLogin()}
      />
      <TextField
        label="Password"
        name="password"
        type="password"
        value={password}
        onValue={setPassword}
        autocomplete="current-password"
        required
      />
    </Form>
  );
}

export function TokenForm() {
  return (
    <Form
      button="Log in"
      onSubmit={(typed) => finish('token', { token: typed('token') })}
      explain={atField('token', 'token')}
    >
      <TextField
        label="Token"
        name="token"
        type="password"
        hint="It stays valid when you log out."
        required
        autofocus={isFirstLogin()}
      />
    </Form>
  );
}

/** The second factor. Each requirement needs a code of any one of its methods, and one method may fulfil several. */
export function CodeForm(props: {
  readonly waiting: WaitingLogin;
  readonly onBack: (why: string) => void;
  readonly onDone?: () => Promise<void>;
}) {
  const { mfaRequestId: requestId, mfaConstraints: wanted } = props.waiting;
  const [chosen, setChosen] = useState<Readonly<Record<string, string>>>({});
  const [codes, setCodes] = useState<Readonly<Record<string, string>>>({});
  const methodOf = ({ name, methods }: WantedFactor) => chosen[name] ?? methods[0]?.id ?? '';
  const ids = [...new Set(wanted.map(methodOf))];
  const logIn = async () => {
    try {
      await finish('mfa.validate', {
        requestId,
        codes: Object.fromEntries(ids.map((id) => [id, codes[id] ?? ''])),
      });
    } catch (error) {
      if (!(error instanceof CallError) || error.code !== 'mfa.refused') throw error;
      if (error.details['because'] === 'unknown')
        return props.onBack('The login timed out. Log in again.');
      // Each code works only once.
      setCodes({});
      throw error;
    }
    await props.onDone?.();
  };
  return (
    <Form
      class="login"
      button="Log in"
      cancel="Start again"
      onCancel={() => props.onBack('')}
      onSubmit={logIn}
      explain={wrongCodeAt(`code-${ids[0]}`)}
    >
      {wanted.map((factor, at) => {
        const id = methodOf(factor);
        const { name = '' } = factor.methods.find((method) => method.id === id) ?? {};
        return (
          <>
            {factor.methods.length > 1 && (
              <SelectField
                key={factor.name}
                label="Code from"
                value={id}
                options={factor.methods.map((method) => [method.id, method.name || method.id])}
                onValue={(next) => setChosen({ ...chosen, [factor.name]: next })}
              />
            )}
            {wanted.findIndex((one) => methodOf(one) === id) === at && (
              <CodeField
                key={id}
                name={`code-${id}`}
                label={ids.length === 1 ? 'One-time code' : `One-time code for ${name || id}`}
                value={codes[id] ?? ''}
                onValue={(code) => setCodes({ ...codes, [id]: code })}
                autofocus={at === 0}
              />
            )}
          </>
        );
      })}
    </Form>
  );
}

/**
 * Logs in with an operation, whose answer sets the session's cookie.
 *
 * @returns the login if it still needs a second factor.
 * @throws CallError
 */
export async function finish(
  operation: string,
  message: object,
): Promise<WaitingLogin | undefined> {
  const response = await post<Partial<WaitingLogin>>(
    `login/${operation}`,
    message,
    namespaceHeaders(),
  );
  if (response.mfaRequestId !== undefined)
    return { mfaRequestId: response.mfaRequestId, mfaConstraints: response.mfaConstraints ?? [] };
  await loadSession();
  return undefined;
}

/** A session may expire while somebody types a secret, whose rest must not land in the login form. */
function isFirstLogin(): boolean {
  return session.value.kind !== 'ended';
}

function isWrong({ isEnded, code }: CallError): boolean {
  return isEnded || code === 'auth.wrong-credentials';
}

/** Shows a refused login at this field, because the input is usually wrong. The vault doesn't reveal which part. */
function atField(field: string, typed: string) {
  return (error: CallError): Fault | undefined => {
    if (!isWrong(error)) return undefined;
    const { refusal } = error.details;
    const help =
      typeof refusal === 'string'
        ? ` If the details are correct, an operator can see why: strongroom why ${refusal}`
        : '';
    return { field, text: `Login failed. Check your ${typed}, then try again.${help}` };
  };
}
