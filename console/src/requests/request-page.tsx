import type { ComponentChildren } from 'preact';
import { addressOf } from '../components/address.ts';
import { call, type OperationFor } from '../components/call.ts';
import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import { useLiveResponse } from '../components/use-live-response.ts';
import { When } from '../components/when.tsx';
import { Answers, By, type Request, RequestState } from './request.tsx';

/** One request that others approve: its content and reason, its progress, and the actions for the reader. */
export function RequestPage<One extends Request>(props: {
  readonly title: string;
  /** The page that lists all requests of this kind. */
  readonly all: { readonly page: string; readonly title: string };
  /** The prefix of the request's operations: `approval.get`, `approval.approve` and so on. */
  readonly type: 'approval' | 'emergency';
  /** The operation that reads it, instead of `get`. */
  readonly get?: string;
  /** The path of a step in policies. */
  readonly pathOf: (step: string, request: One) => string;
  /** Returns the fields that identify the request in its operations. */
  readonly about: (request: One | undefined) => object;
  readonly sentenceOf: (request: One) => string;
  /** Rows for the list of facts. */
  readonly facts: (request: One) => ComponentChildren;
  /** Renders the part below the facts, with which the requester uses the approval. */
  readonly use?: (request: One) => ComponentChildren;
}) {
  const { title, all, type, about, sentenceOf, facts, use } = props;
  const [loaded, again] = useLiveResponse<One>(
    `${type}.${props.get ?? 'get'}` as OperationFor<One>,
    about(undefined),
  );
  const request = loaded.kind === 'failed' ? undefined : loaded.value;
  const answer = (verb: string, more = {}) =>
    call(`${type}.${verb}`, { ...about(request), ...more });
  return (
    <>
      <PageHead title={title}>
        <a class="button" href={addressOf(all.page)}>
          {all.title}
        </a>
      </PageHead>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {request !== undefined && (
        <>
          <section class="panel">
            <h2>{sentenceOf(request)}</h2>
            <blockquote class="reason">{request.reason || 'No reason given'}</blockquote>
            <dl>
              <dt>State</dt>
              <dd>
                <RequestState state={request.state} />
              </dd>
              <dt>Requested</dt>
              <dd>
                <By person={request.asked} />
              </dd>
              {facts(request)}
              {request.usedAtMs !== 0 && (
                <>
                  <dt>Used</dt>
                  <dd>
                    <When ms={request.usedAtMs} />
                  </dd>
                </>
              )}
              {request.state === 'reviewed' && (
                <>
                  <dt>Reviewed by</dt>
                  <dd>
                    <By person={request.reviewed} />
                    {request.note !== '' && `: ${request.note}`}
                  </dd>
                </>
              )}
            </dl>
          </section>
          {use?.(request)}
          <Answers
            request={request}
            pathOf={(step) => props.pathOf(step, request)}
            answer={answer}
            onChange={again}
          />
        </>
      )}
    </>
  );
}
