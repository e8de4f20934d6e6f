import { addressOf, go, setUnsaved } from '../components/address.ts';
import { call } from '../components/call.ts';
import { Notice, Problem } from '../components/notice.tsx';
import { Store, useStore } from '../components/store.ts';
import { asCallError, useAction } from '../components/use-response.ts';
import { wantedApproval } from '../components/wanted-approval.ts';

interface Outcome {
  readonly accessor: string;
  readonly kind: 'done' | 'warning' | 'problem';
  readonly text: string;
}

/** The request's page shows this after the dialog has closed. */
const lastOutcome = new Store<Outcome | undefined>(undefined);

/** Whether an operation changes stored secrets. Its response then has nothing that the requester must copy. */
export function isChange(operation: string): boolean {
  return /^kv1?\.(?!get|list|scan)/.test(operation);
}

/** Lets the requester run an approved change. The state is "unknown" if they may not see requests. */
export function Apply({ accessor, state }: { readonly accessor: string; readonly state: string }) {
  const { isDoing, error, run } = useAction();
  const last = useStore(lastOutcome);
  const outcome = last?.accessor === accessor ? last : undefined;
  const isPending = outcome === undefined || outcome.kind === 'problem';
  const finish = async () => {
    const resume = wantedApproval.value?.resume;
    if (resume !== undefined) {
      const response = responseOf(accessor);
      // The dialog stays open while approvals are missing. The waiting call handles every other outcome.
      await response.catch((failure: unknown) => {
        if (asCallError(failure).code === 'approval.not-possible') throw failure;
      });
      return resume(response);
    }
    const result = await apply(accessor);
    lastOutcome.set(result);
    if (result.kind === 'problem') return;
    setUnsaved(false);
    if (state !== 'unknown') go(addressOf('approvals', accessor));
  };
  return (
    <>
      <Problem error={error} />
      {outcome !== undefined && <Notice kind={outcome.kind}>{outcome.text}.</Notice>}
      {isPending && (state === 'approved' || state === 'unknown') && (
        <Notice kind={state === 'approved' ? 'done' : 'fact'}>
          {state === 'approved' ? 'The request was approved.' : 'Once it is approved:'}{' '}
          <button type="button" class="strong" disabled={isDoing} onClick={() => run(finish)}>
            Apply
          </button>
        </Notice>
      )}
    </>
  );
}

async function responseOf(accessor: string) {
  await wantedApproval.value?.recheck?.();
  const { body } = await call('approval.apply', { accessor });
  return JSON.parse(body).data;
}

async function apply(accessor: string): Promise<Outcome> {
  try {
    const { passedOver = [], more = false, warnings = [] } = await responseOf(accessor);
    const isPartial = passedOver.length > 0 || more;
    const text = [`The change was applied${isPartial ? ' only in part' : ''}`, ...warnings].join(
      '. ',
    );
    return { accessor, kind: isPartial || warnings.length > 0 ? 'warning' : 'done', text };
  } catch (error) {
    return { accessor, kind: 'problem', text: asCallError(error).message };
  }
}
