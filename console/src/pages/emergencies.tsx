import { useState } from 'preact/hooks';
import { addressOf, go } from '../components/address.ts';
import { call, mayAt } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import { Empty } from '../components/empty.tsx';
import { SelectField, TextField } from '../components/field.tsx';
import { Form, type Typed } from '../components/form.tsx';
import type { ResponseFields } from '../components/messages.ts';
import { namespaceHeaders } from '../components/namespace-headers.ts';
import { Notice, Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { post } from '../components/post.ts';
import { loadSession } from '../components/session.ts';
import { showToast } from '../components/toast.tsx';
import { useLiveResponse } from '../components/use-live-response.ts';
import { useResponse } from '../components/use-response.ts';
import { keyOf, rememberKey } from '../requests/keys.ts';
import { Once } from '../requests/once.tsx';
import { UnknownPerson, useMe } from '../requests/request.tsx';
import { RequestLists } from '../requests/request-lists.tsx';
import { RequestPage } from '../requests/request-page.tsx';

type Emergency = ResponseFields<'emergency.list'>['requests'][number];

type Method = ResponseFields<'namespace.reachableMounts'>['auth'][number];

/** The page for emergency access requests. With an id ("emergency/052a2cb9-..."), it shows only that request. */
export function EmergenciesPage({ path, query }: PageProps) {
  const at = path.lastIndexOf('/');
  if (at < 0) return <All />;
  return <One mount={path.slice(0, at)} id={path.slice(at + 1)} role={query.get('role') ?? ''} />;
}

async function methods(): Promise<readonly Method[]> {
  const { auth } = await call('namespace.reachableMounts');
  return auth.filter(({ type }) => type === 'emergency');
}

function All() {
  const [loaded] = useResponse(methods, []);
  const [asksFor, setAsksFor] = useState<string | undefined>(undefined);
  const found = loaded.kind === 'failed' ? [] : (loaded.value ?? []);
  const [first] = found;
  return (
    <>
      <PageHead title="Emergency access">
        {first !== undefined && (
          <button type="button" class="strong" onClick={() => setAsksFor(first.path)}>
            Request emergency access
          </button>
        )}
      </PageHead>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {loaded.kind === 'here' && found.length === 0 && (
        <Empty title="Access for emergencies">
          Emergency access is not set up here, or you do not have permission to use it.
          Administrators enable it as an auth method.
        </Empty>
      )}
      {found.map(({ path }) => (
        <Requests key={path} mount={path} />
      ))}
      {asksFor !== undefined && (
        <RequestDialog mount={asksFor} onClose={() => setAsksFor(undefined)} />
      )}
    </>
  );
}

function Requests({ mount }: { readonly mount: string }) {
  const [loaded] = useLiveResponse('emergency.list', { mount });
  if (loaded.kind === 'failed' && loaded.error.code === 'auth.permission-denied')
    return <p class="soft">To return to a request of yours, open the address of its page.</p>;
  if (loaded.kind === 'failed') return <Problem error={loaded.error} />;
  if (loaded.value === undefined) return null;
  return (
    <RequestLists
      requests={loaded.value.requests}
      empty="No open emergencies. New requests appear here automatically."
      keyOf={({ id }) => id}
      addressOf={({ id }) => addressOf('emergencies', `${mount}/${id}`)}
      sentenceOf={sentenceOf}
    />
  );
}

function sentenceOf({ asked, role, usedAtMs }: Emergency): string {
  const who = asked?.name || 'Somebody';
  return usedAtMs === 0 ? `${who} requests ${role}` : `${who} used emergency access as ${role}`;
}

function RequestDialog(props: { readonly mount: string; readonly onClose: () => void }) {
  const { mount, onClose } = props;
  const [loaded] = useResponse(() => call('emergency.listRoles', { mount }), [mount]);
  const known = loaded.kind === 'here' ? loaded.value.keys : [];
  const [chosen, setChosen] = useState('');
  const submit = async (typed: Typed) => {
    const about = { mount, role: typed('role'), reason: typed('reason') };
    const { id, key } = await call('emergency.ask', about);
    rememberKey(id, key);
    go(addressOf('emergencies', `${mount}/${id}`, { role: about.role }));
  };
  if (loaded.kind === 'waiting') return null;
  return (
    <FormDialog
      title="Request emergency access"
      button="Send request"
      onClose={onClose}
      onSubmit={submit}
      explain={({ code, message }) =>
        code === 'emergency.not-found' ? { field: 'role', text: `${message}.` } : undefined
      }
    >
      <UnknownPerson />
      {known.length === 0 ? (
        // Users may know a role without being allowed to list them.
        <TextField label="Role" name="role" required />
      ) : (
        <SelectField
          label="Role"
          name="role"
          value={chosen || (known[0] ?? '')}
          options={known.map((one) => [one, one])}
          onValue={setChosen}
        />
      )}
      <TextField
        label="Reason"
        name="reason"
        hint="Shown to approvers, and to those who review your actions afterwards."
        required
      />
    </FormDialog>
  );
}

function One({ mount, id, role }: Readonly<Record<'mount' | 'id' | 'role', string>>) {
  const me = useMe();
  const [mayRead] = useResponse(() => mayAt(`auth/${mount}/requests/${id}`, 'read'), []);
  if (mayRead.kind === 'waiting') return null;
  // The right to ask for a role also shows one's own requests for it.
  const isOwnOnly = role !== '' && !(mayRead.kind === 'here' && mayRead.value);
  const isOfMine = ({ asked }: Emergency) => me !== '' && asked?.entityId === me;
  return (
    <RequestPage<Emergency>
      title="Emergency"
      all={{ page: 'emergencies', title: 'All emergencies' }}
      type="emergency"
      get={isOwnOnly ? 'getOwn' : 'get'}
      pathOf={(step, request) => `auth/${mount}/${step}/${request.role}/${id}`}
      about={(request) =>
        request || isOwnOnly ? { mount, id, role: request?.role ?? role } : { mount, id }
      }
      sentenceOf={sentenceOf}
      facts={({ approved, approvals, policies }) => (
        <>
          <dt>Approved</dt>
          <dd>
            {approved.length} of {approvals}
            {approved.length > 0 && `: ${approved.map(({ name }) => name).join(', ')}`}
          </dd>
          <dt>Policies</dt>
          <dd>{policies.join(', ')}</dd>
        </>
      )}
      use={(request) =>
        isOfMine(request) &&
        (request.state === 'waiting' || request.state === 'approved') && (
          <Use mount={mount} id={id} isApproved={request.state === 'approved'} />
        )
      }
    />
  );
}

/** Logs the requester in with the approved role, using their key. */
function Use(props: { readonly mount: string; readonly id: string; readonly isApproved: boolean }) {
  const { mount, id, isApproved } = props;
  const stored = keyOf(id);
  const [typed, setTyped] = useState(stored);
  const use = async () => {
    await post('login/emergency.login', { mount, id, key: typed.trim() }, namespaceHeaders());
    await loadSession();
    showToast('You now have emergency access');
    go(addressOf(''));
  };
  if (!isApproved)
    return stored === '' ? null : (
      <section class="panel">
        <h2>Save your key</h2>
        <p>
          You need it to use emergency access after approval. It is shown only now. If you leave,
          save the address of this page too.
        </p>
        <Once name="The key" value={stored} />
      </section>
    );
  return (
    <Form class="panel" button="Log in with emergency access" onSubmit={use}>
      <h2>Use emergency access</h2>
      <Notice kind="warning">
        This replaces your current session with one that has emergency access until it expires. Your
        actions will be reviewed.
      </Notice>
      <TextField label="Your key" value={typed} onValue={setTyped} type="password" required />
    </Form>
  );
}
