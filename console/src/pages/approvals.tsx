import { addressOf, go } from '../components/address.ts';
import { TextField } from '../components/field.tsx';
import { Form } from '../components/form.tsx';
import type { ResponseFields } from '../components/messages.ts';
import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import type { CallError } from '../components/post.ts';
import { useLiveResponse } from '../components/use-live-response.ts';
import { exactly } from '../components/when.tsx';
import { type Promotion, UndoPromotion } from '../environments/undo-promotion.tsx';
import { Apply, isChange } from '../requests/apply.tsx';
import { Changes } from '../requests/changes.tsx';
import { useMe } from '../requests/request.tsx';
import { RequestLists } from '../requests/request-lists.tsx';
import { RequestPage } from '../requests/request-page.tsx';

type Factor = Approval['factors'][number];

type Approval = ResponseFields<'approval.list'>['requests'][number];

/** Requests that need the approval of others; with an accessor, only that one. */
export function ApprovalsPage({ path }: PageProps) {
  return path === '' ? <All /> : <One key={path} accessor={path} />;
}

function All() {
  const [loaded] = useLiveResponse('approval.list');
  return (
    <>
      <PageHead title="Approvals" />
      {loaded.kind === 'failed' && <NotListed error={loaded.error} />}
      {loaded.kind !== 'failed' && loaded.value !== undefined && (
        <RequestLists
          requests={loaded.value.requests}
          empty="No pending requests. New requests appear here automatically."
          keyOf={({ accessor }) => accessor}
          addressOf={({ accessor }) => addressOf('approvals', accessor)}
          sentenceOf={sentenceOf}
        />
      )}
    </>
  );
}

/** The verbs for operations that their capability doesn't describe. */
const VERBS: Readonly<Record<string, string>> = {
  'kv.promote': 'promote to',
  'kv.undoPromotion': 'undo a promotion to',
  'kv.rollback': 'roll back',
  'kv.copy': 'copy',
  'kv.move': 'move',
  'kv1.copy': 'copy',
  'kv1.move': 'move',
};

/** Whether the table of changes says it all, so that the exact request can be folded away. */
function hasTable({ operation }: Approval): boolean {
  return operation in VERBS || /^kv1?\.(?:put|patch)$/.test(operation);
}

function sentenceOf({ asked, operation, capability, path }: Approval): string {
  return `${asked?.name || 'Somebody'} wants to ${VERBS[operation] ?? capability} ${path}`;
}

/** Shown to users who may not list the requests. They can still open one whose reference they have. */
function NotListed({ error }: { readonly error: CallError }) {
  if (error.code !== 'auth.permission-denied') return <Problem error={error} />;
  return (
    <section class="closed">
      <p>
        You do not have permission to list requests. If you were sent the reference of a request,
        enter it here.
      </p>
      <Form
        class="inline"
        button="Open"
        onSubmit={async (typed) => go(addressOf('approvals', typed('accessor')))}
      >
        <TextField label="Reference" name="accessor" required />
      </Form>
    </section>
  );
}

function One({ accessor }: { readonly accessor: string }) {
  return (
    <RequestPage<Approval>
      title="Approval request"
      all={{ page: 'approvals', title: 'All requests' }}
      type="approval"
      pathOf={(step) => `sys/control-group/${step === 'approve' ? 'authorize' : step}`}
      about={() => ({ accessor })}
      sentenceOf={sentenceOf}
      use={(request) => isChange(request.operation) && <Change request={request} />}
      facts={(request) => (
        <>
          <dt>Required approvals</dt>
          <dd>{request.factors.map(needOf).join('; ')}</dd>
          {request.approved.length > 0 && (
            <>
              <dt>Approved by</dt>
              <dd>{request.approved.map(({ name }) => name).join(', ')}</dd>
            </>
          )}
          <dt>Exact request</dt>
          <dd>
            <details open={!hasTable(request)}>
              <summary>Operation and fields</summary>
              {/* The requester has chosen this text, so it is set apart. */}
              <code>{`${request.operation} ${request.details}`}</code>
            </details>
          </dd>
          {request.usedAtMs === 0 && (
            <>
              <dt>Expires</dt>
              <dd>{exactly(request.endsAtMs)}</dd>
            </>
          )}
        </>
      )}
    />
  );
}

/** The table of a change to secrets, and the buttons that apply and undo it. */
function Change({ request }: { readonly request: Approval }) {
  const { accessor, state, operation, details, appliedAtMs, asked } = request;
  const isMine = useMe() === asked?.entityId;
  const promotion: Promotion | undefined =
    operation === 'kv.promote' && appliedAtMs > 0
      ? { ...JSON.parse(details), promotedAtMs: appliedAtMs }
      : undefined;
  return (
    <>
      {(state === 'waiting' || state === 'approved') && <Changes accessor={accessor} />}
      {isMine && <Apply accessor={accessor} state={state} />}
      {/* The details of a very large request have a digest instead of the list. */}
      {promotion !== undefined && Array.isArray(promotion.secrets) && (
        <div class="answers">
          <UndoPromotion promotion={promotion} />
        </div>
      )}
    </>
  );
}

function needOf({ approvals, groups, isMet }: Factor): string {
  const who = groups.length === 0 ? 'others' : groups.join(' or ');
  return `${approvals} from ${who}${isMet ? ' (done)' : ''}`;
}
