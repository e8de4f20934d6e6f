import { capabilitiesAt, may } from '../components/call.ts';
import { ConfirmButton } from '../components/confirm-button.tsx';
import { TextField } from '../components/field.tsx';
import { Form } from '../components/form.tsx';
import type { ResponseFields } from '../components/messages.ts';
import { Notice, Problem } from '../components/notice.tsx';
import { type Person, session } from '../components/session.ts';
import { State } from '../components/state.tsx';
import { useStore } from '../components/store.ts';
import { showToast } from '../components/toast.tsx';
import { useAction, useResponse } from '../components/use-response.ts';
import { When } from '../components/when.tsx';

/** The common fields of requests for a secret and for emergency rights. */
export type Request = Pick<
  ResponseFields<'approval.get'>,
  'state' | 'reason' | 'asked' | 'approved' | 'usedAtMs' | 'reviewed' | 'note'
>;

const STATES: Readonly<Record<string, readonly ['good' | 'warning' | 'plain', string]>> = {
  waiting: ['warning', 'Waiting for approval'],
  approved: ['good', 'Approved'],
  'to-review': ['warning', 'Waiting for review'],
  reviewed: ['plain', 'Reviewed'],
  refused: ['plain', 'Refused'],
  expired: ['plain', 'Expired'],
};

export function RequestState({ state }: { readonly state: string }) {
  const [kind, text] = STATES[state] ?? ['plain', state];
  return <State kind={kind}>{text}</State>;
}

/** Whether somebody still has to act on a request. Open requests are listed first. */
export function isOpen({ state }: Pick<Request, 'state'>): boolean {
  return state === 'waiting' || state === 'approved' || state === 'to-review';
}

/** Shows who did something and when: "Ana, 3 minutes ago". */
export function By({ person }: { readonly person: Request['asked'] }) {
  if (person === undefined || person.name === '') return <>Unknown</>;
  return (
    <>
      {person.name}, <When ms={person.atMs} />
    </>
  );
}

/**
 * The actions that the state of a request allows. The vault decides who may use them: users can never approve
 * or review their own requests.
 */
export function Answers(props: {
  readonly request: Request;
  readonly pathOf: (step: string) => string;
  readonly answer: (step: string, fields?: object) => Promise<unknown>;
  readonly onChange: () => void;
}) {
  const { request, pathOf, answer, onChange } = props;
  const me = useMe();
  const [rights] = useResponse(
    () => capabilitiesAt(['approve', 'refuse', 'review'].map(pathOf)),
    [],
  );
  const mayDo = (step: string) =>
    rights.kind === 'here' && may(rights.value, pathOf(step), 'update');
  const { isDoing, error, run } = useAction();
  const { state, asked, approved } = request;
  const isMine = me !== '' && asked?.entityId === me;
  const hasAgreed = me !== '' && approved.some(({ entityId }) => entityId === me);
  const act = async (step: string, sentence: string, fields = {}) => {
    await answer(step, fields);
    showToast(sentence);
    onChange();
  };
  if (state === 'to-review' && me !== '' && (isMine || mayDo('review')))
    return isMine ? (
      <Notice kind="fact">You used this request, so somebody else must review it.</Notice>
    ) : (
      <Form
        class="panel"
        button="Close as reviewed"
        onSubmit={(typed) => act('review', 'The request was reviewed', { note: typed('note') })}
      >
        <h2>Review</h2>
        <TextField
          label="What did you find?"
          name="note"
          hint="Compare the audit log with the reason that was given."
        />
      </Form>
    );
  if (!isOpen(request)) return null;
  if (me === '') return <UnknownPerson />;
  const mayApprove = state === 'waiting' && !isMine && !hasAgreed && mayDo('approve');
  return (
    <>
      {isMine && state === 'waiting' && (
        <Notice kind="fact">You cannot approve your own request.</Notice>
      )}
      {hasAgreed && state === 'waiting' && (
        <Notice kind="fact">You have approved this. It needs more approvals.</Notice>
      )}
      <Problem error={error} />
      <div class="answers">
        {mayApprove && (
          <button
            type="button"
            class="strong"
            disabled={isDoing}
            onClick={() => run(() => act('approve', 'You have approved the request'))}
          >
            Approve
          </button>
        )}
        {state !== 'to-review' && mayDo('refuse') && (
          <ConfirmButton
            verb={isMine ? 'Withdraw' : 'Refuse'}
            what="this request"
            onConfirm={() => act('refuse', `The request was ${isMine ? 'withdrawn' : 'refused'}`)}
          >
            Nobody can approve or use it afterwards.{' '}
            {isMine ? 'You' : asked?.name || 'The requester'} can send a new request.
          </ConfirmButton>
        )}
      </div>
    </>
  );
}

/** The user's entity; "" if their token has none. */
export function useMe(): string {
  const now = useStore(session);
  const person: Person | undefined =
    now.kind === 'open' || now.kind === 'ended' ? now.person : undefined;
  return person?.entityId ?? '';
}

/** Explains that only users with an entity can send, approve and review requests. */
export function UnknownPerson() {
  return useMe() === '' ? (
    <Notice kind="warning">
      Your token is not linked to an identity, so you can view requests but not create or approve
      them. Log in with your own account.
    </Notice>
  ) : null;
}
