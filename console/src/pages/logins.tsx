import { useState } from 'preact/hooks';
import {
  LOGIN_FORMS,
  type LoginField,
  type LoginForm,
  READY_METHODS,
} from '../access/login-forms.ts';
import { LOGIN_TYPES, loginMethods } from '../access/logins.ts';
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
import { useCreate } from '../components/use-create.ts';
import { useResponse } from '../components/use-response.ts';

const SIGN_ON_ROLE = 'people';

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

/** Sets up a new method. An existing one is edited on its settings page, which notices changes by others. */
function SetUp({ form }: { readonly form: LoginForm }) {
  const [loaded] = useResponse(async () => {
    const isNew = !(await loginMethods()).some(({ path }) => path === form.path);
    if (!isNew) go(addressOf('settings', `sys/auth/${form.path}`), 'instead');
    return isNew;
  }, []);
  return (
    <>
      <PageHead title={form.title} />
      <p class="soft">{form.about}.</p>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {loaded.kind === 'here' && loaded.value && <Fields form={form} />}
    </>
  );
}

function Fields({ form }: { readonly form: LoginForm }) {
  const { type, path, fields } = form;
  const isSingle = type === 'oidc';
  const callback = new URL(addressOf(`vault/auth/${path}/oidc/callback`), location.href);
  callback.search = '';
  const { create, created } = useCreate();
  const save = async (typed: Typed) => {
    const all = Object.fromEntries(fields.map(({ name }) => [name, typed(name)]));
    const stored = fields.filter(({ as }) => as !== 'test').map(({ name }) => [name, all[name]]);
    await call(`${type}.test`, { ...all, ...(isSingle ? { redirectUri: callback.href } : {}) });
    if (!created.has('mount'))
      await call('namespace.enableAuth', {
        path,
        type,
        description: typed('description') || form.description || '',
        listingVisibility: form.isForPeople ? 'unauth' : '',
      });
    created.add('mount');
    const config = {
      ...Object.fromEntries(stored),
      ...(isSingle && { defaultRole: SIGN_ON_ROLE }),
    };
    await create('config', (guard) =>
      call(`${type}.configure`, { mount: path, ...config, ...guard }),
    );
    if (isSingle)
      await call('oidc.putRole', {
        mount: path,
        name: SIGN_ON_ROLE,
        cas: 0,
        roleType: 'oidc',
        userClaim: typed('userClaim'),
        groupsClaim: typed('groupsClaim'),
        oidcScopes: { items: ['profile', 'email'] },
        // The command line logs in with the first address.
        allowedRedirectUris: { items: ['http://localhost:8250/oidc/callback', callback.href] },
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
          <TextField
            label="Name on the login page"
            name="description"
            placeholder="Company account"
            required
            autofocus
          />
        </>
      )}
      {fields.map((field) => {
        const { name, label, hint, placeholder, usual, isOptional, as } = field;
        return (
          <TypedField
            key={name}
            label={isOptional === true ? `${label} (optional)` : label}
            name={name}
            start={usual ?? ''}
            as={as}
            required={isOptional !== true}
            {...(hint === undefined ? {} : { hint })}
            {...(placeholder === undefined ? {} : { placeholder })}
          />
        );
      })}
      {isSingle && (
        <>
          <TypedField label="User claim" name="userClaim" start="email" as={undefined} required />
          <TypedField
            label="Groups claim (optional)"
            name="groupsClaim"
            start="groups"
            hint="Groups can determine team membership."
            as={undefined}
            required={false}
          />
        </>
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
