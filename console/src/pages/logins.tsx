import { useState } from 'preact/hooks';
import {
  LOGIN_FORMS,
  type LoginField,
  type LoginForm,
  READY_METHODS,
} from '../access/login-forms.ts';
import { LOGIN_TYPES, type LoginMethod, loginMethods } from '../access/logins.ts';
import { NEW_ROLE, putSignOnRole, type SignOnRole, signOnRole } from '../access/sign-on-role.ts';
import { addressOf, go } from '../components/address.ts';
import { allowedOf, call } from '../components/call.ts';
import { copyPlain } from '../components/clipboard.ts';
import { DescribedRow } from '../components/described-row.tsx';
import { TextField } from '../components/field.tsx';
import { Form, type Typed } from '../components/form.tsx';
import { LinesField } from '../components/lines-field.tsx';
import { Logo } from '../components/logo.tsx';
import { Notice, Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { Table } from '../components/table.tsx';
import { showToast } from '../components/toast.tsx';
import { useResponse } from '../components/use-response.ts';

/** How people and programs can log in, and forms to set up more. */
export function LoginsPage({ path }: PageProps) {
  const form = LOGIN_FORMS[path];
  return form === undefined ? <Overview /> : <SetUp form={form} />;
}

function Overview() {
  const [loaded] = useResponse(loginMethods, []);
  const [rights] = useResponse(() => allowedOf(['namespace.enableAuth']), []);
  const mayAdd = rights.kind === 'here' && rights.value.length > 0;
  const methods = loaded.kind === 'failed' ? undefined : loaded.value;
  const isThere = ({ type, path }: Pick<LoginForm, 'type' | 'path'>) =>
    methods?.some((method) => method.type === type && method.path === path) === true;
  const left = Object.entries(LOGIN_FORMS).filter(([, form]) => !isThere(form));
  const ready = READY_METHODS.filter(
    ({ type }) => !methods?.some((method) => method.type === type),
  );
  return (
    <>
      <PageHead title="Auth methods" />
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {methods !== undefined && (
        <Table
          caption="Auth methods"
          rows={methods.filter(({ type }) => type !== 'token')}
          keyOf={({ path }) => path}
          empty="Only token authentication is enabled."
          columns={[
            {
              title: 'Name',
              isName: true,
              show: (method) => (
                <Logo of={method.type}>
                  <a href={addressOf('settings', `sys/auth/${method.path}`)}>
                    {method.description || LOGIN_TYPES[method.type] || method.path}
                  </a>
                </Logo>
              ),
            },
            { title: 'Type', show: ({ type }) => LOGIN_TYPES[type] ?? type },
            { title: 'Path', show: ({ path }) => <code>{path}</code> },
          ]}
        />
      )}
      {mayAdd && methods !== undefined && (
        <section>
          <h2>Add an auth method</h2>
          <ul class="rows described">
            {left.map(([name, { title, about }]) => (
              <DescribedRow
                key={name}
                href={addressOf('logins', name)}
                type={name}
                title={title}
                about={about}
              />
            ))}
            {ready.map(({ type, title, about, add }) => (
              <DescribedRow
                key={add}
                href={addressOf('add', add)}
                type={type}
                title={title}
                about={about}
              />
            ))}
            <DescribedRow
              href={addressOf('settings', 'sys/auth/', { do: 'new' })}
              type=""
              title="Another method"
              about="Certificates, Azure, Google Cloud and more"
            />
          </ul>
        </section>
      )}
    </>
  );
}

type Settings = Readonly<Record<string, unknown>>;

interface Before {
  readonly method: LoginMethod | undefined;
  readonly settings: Settings;
  /** For single sign-on: the role with which people log in. */
  readonly role: SignOnRole;
}

function SetUp({ form }: { readonly form: LoginForm }) {
  const [loaded] = useResponse<Before>(async () => {
    const method = (await loginMethods()).find(({ path }) => path === form.path);
    const settings =
      method === undefined
        ? {}
        : await call<Settings>(`${form.type}.getConfig`, { mount: form.path });
    const isSignOn = method !== undefined && form.type === 'oidc';
    const role = isSignOn ? await signOnRole(form.path, textOf(settings['defaultRole'])) : NEW_ROLE;
    return { method, settings, role };
  }, []);
  return (
    <>
      <PageHead title={form.title} />
      <p class="soft">{form.about}.</p>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {loaded.kind === 'here' && <Fields form={form} before={loaded.value} />}
    </>
  );
}

function Fields({ form, before }: { readonly form: LoginForm; readonly before: Before }) {
  const { type, path, fields } = form;
  const isSingle = type === 'oidc';
  const callback = new URL(addressOf(`vault/auth/${path}/oidc/callback`), location.href);
  callback.search = '';
  const save = async (typed: Typed) => {
    const all = Object.fromEntries(fields.map(({ name }) => [name, typed(name)]));
    const stored = fields.filter(({ as }) => as !== 'test').map(({ name }) => [name, all[name]]);
    await call(`${type}.test`, { ...all, ...(isSingle ? { redirectUri: callback.href } : {}) });
    if (before.method === undefined)
      await call('namespace.enableAuth', {
        path,
        type,
        description: typed('description') || form.description || '',
        listingVisibility: form.isForPeople ? 'unauth' : '',
      });
    const role = isSingle ? { defaultRole: before.role.name } : {};
    await call(`${type}.configure`, { mount: path, ...Object.fromEntries(stored), ...role });
    if (isSingle)
      await putSignOnRole(path, {
        ...before.role,
        userClaim: typed('userClaim'),
        groupsClaim: typed('groupsClaim'),
        allowedRedirectUris: [...new Set([...before.role.allowedRedirectUris, callback.href])],
      });
    showToast(`${form.title} was tested and saved`);
    go(addressOf('logins'));
  };
  return (
    <Form class="panel" button="Test and save" onSubmit={save}>
      {isSingle && (
        <>
          <Notice kind="fact">
            First register this vault with your identity provider, using this redirect URI:{' '}
            <code>{callback.href}</code>{' '}
            <button
              type="button"
              class="quiet"
              onClick={() => void copyPlain('The redirect URI', callback.href)}
            >
              Copy
            </button>
          </Notice>
          {before.method === undefined && (
            <TextField
              label="Name on the login page"
              name="description"
              placeholder="Company account"
              required
              autofocus
            />
          )}
        </>
      )}
      {fields.map((field) => {
        const { name, label, hint, placeholder, usual, isOptional, as } = field;
        const isStored = as !== 'password' && as !== 'test';
        return (
          <TypedField
            key={name}
            label={isOptional === true ? `${label} (optional)` : label}
            name={name}
            start={(isStored ? textOf(before.settings[name]) : '') || (usual ?? '')}
            as={as}
            required={isOptional !== true}
            {...(hint === undefined ? {} : { hint })}
            {...(placeholder === undefined ? {} : { placeholder })}
          />
        );
      })}
      {isSingle && (
        <>
          <TypedField
            label="User claim"
            name="userClaim"
            start={before.role.userClaim}
            as={undefined}
            required
          />
          <TypedField
            label="Groups claim (optional)"
            name="groupsClaim"
            start={before.role.groupsClaim}
            hint="Groups can determine team membership."
            as={undefined}
            required={false}
          />
        </>
      )}
      {before.method !== undefined && fields.some(({ as }) => as === 'password') && (
        <p class="hint">Enter passwords again, because the vault never shows them.</p>
      )}
    </Form>
  );
}

function TypedField(props: {
  readonly label: string;
  readonly name: string;
  readonly start: string;
  readonly as: LoginField['as'];
  readonly required: boolean;
  readonly hint?: string;
  readonly placeholder?: string;
}) {
  const { start, as, required, ...field } = props;
  const [value, setValue] = useState(start);
  if (as === 'lines') return <LinesField {...field} value={value} onValue={setValue} />;
  return (
    <TextField
      {...field}
      type={as === 'password' ? 'password' : 'text'}
      required={required}
      value={value}
      onValue={setValue}
      autocapitalize="none"
    />
  );
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : '';
}
