import { useState } from 'preact/hooks';
import { addressOf, go } from '../components/address.ts';
import { call, capabilitiesAt, may } from '../components/call.ts';
import { copyPlain, copySecret } from '../components/clipboard.ts';
import { Dialog } from '../components/dialog.tsx';
import { TextField } from '../components/field.tsx';
import { Form } from '../components/form.tsx';
import { Notice } from '../components/notice.tsx';
import { session } from '../components/session.ts';
import { useStore } from '../components/store.ts';
import { useLiveResponse } from '../components/use-live-response.ts';
import { useResponse } from '../components/use-response.ts';
import { wantedApproval } from '../components/wanted-approval.ts';
import { lengthOf } from '../components/when.tsx';
import { Apply, isChange } from './apply.tsx';
import { rememberKey } from './keys.ts';

interface ApprovalRequest {
  readonly token: string;
  readonly accessor: string;
  readonly ttlMs: number;
}

/** The user enters a reason, and the approvers get the request. */
export function ApprovalDialogs() {
  const wanted = useStore(wantedApproval);
  const [created, setCreated] = useState<
    { readonly of: object; readonly approval: ApprovalRequest } | undefined
  >();
  // A request ends with the token that has made it, so after a new login the same step is requested again.
  const { kind } = useStore(session);
  if (kind === 'ended' && created !== undefined) setCreated(undefined);
  const close = () => wantedApproval.set(undefined);
  if (wanted === undefined) return null;
  // If the dialog was closed too early, it shows the request's key again.
  if (created?.of === wanted)
    return <Keys approval={created.approval} operation={wanted.operation} onClose={close} />;
  return (
    <Dialog title="Request approval" onClose={close}>
      <Form
        button="Send request"
        onCancel={close}
        onSubmit={async (typed) => {
          const { operation, message } = wanted;
          const request = JSON.stringify(message);
          const about = { operation, request, reason: typed('reason'), form: '' };
          setCreated({ of: wanted, approval: await call('approval.ask', about) });
        }}
      >
        <p>This requires approval.</p>
        <TextField
          label="Reason"
          name="reason"
          hint="Shown to approvers, and recorded in the audit log."
          required
          autofocus
        />
      </Form>
    </Dialog>
  );
}

const FOLLOW = 'sys/control-group/request';

function Keys({
  approval,
  operation,
  onClose,
}: {
  readonly operation: string;
  readonly approval: ApprovalRequest;
  readonly onClose: () => void;
}) {
  const { token, accessor, ttlMs } = approval;
  const link = new URL(addressOf('approvals', accessor), location.href).href;
  const [rights] = useResponse(() => capabilitiesAt([FOLLOW]), []);
  const mayFollow = rights.kind === 'here' && may(rights.value, FOLLOW, 'update');
  const isApplied = isChange(operation) || wantedApproval.value?.resume !== undefined;
  return (
    <Dialog title="Approval requested" onClose={onClose}>
      {mayFollow && <Progress approval={approval} isApplied={isApplied} />}
      {mayFollow && isChange(operation) ? (
        <p>
          Send the link to the approvers. You can also apply the change later on{' '}
          <a href={addressOf('approvals', accessor)}>the page of the request</a>, within{' '}
          {lengthOf(ttlMs)}, if you stay logged in.
        </p>
      ) : (
        <p>
          Send the link to the approvers. If you leave this page, save the key. After approval, it
          opens the response on <a href={addressOf('open')}>this page</a>: once, within{' '}
          {lengthOf(ttlMs)}.
        </p>
      )}
      {rights.kind === 'here' && !mayFollow && isApplied && (
        <Apply accessor={accessor} state="unknown" />
      )}
      <footer>
        {!(mayFollow && isChange(operation)) && (
          <button type="button" onClick={() => void copySecret('The key', Promise.resolve(token))}>
            Copy key
          </button>
        )}
        <button type="button" onClick={() => void copyPlain('The link', link)}>
          Copy link
        </button>
      </footer>
    </Dialog>
  );
}

/** Shows the request's progress, so that users who wait here need not handle the key. */
function Progress(props: { readonly approval: ApprovalRequest; readonly isApplied: boolean }) {
  const { token, accessor } = props.approval;
  const [request] = useLiveResponse('approval.get', { accessor });
  const state = request.kind === 'failed' ? undefined : request.value?.state;
  const open = () => {
    rememberKey(accessor, token);
    go(addressOf('open', accessor));
  };
  if (state === 'waiting')
    return <Notice kind="fact">Waiting for approval. This page updates automatically.</Notice>;
  if (state === 'refused') return <Notice kind="warning">The request was refused.</Notice>;
  if (props.isApplied) return <Apply accessor={accessor} state={state ?? ''} />;
  if (state !== 'approved') return null;
  return (
    <Notice kind="done">
      The request was approved. It runs when you open the response.{' '}
      <button type="button" class="strong" onClick={open}>
        Open the response
      </button>
    </Notice>
  );
}
