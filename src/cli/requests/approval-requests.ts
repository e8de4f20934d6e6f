import { hasCode, type Payload, StrongroomError } from '../../lib/index.ts';
import type { ApiClient, CallOptions } from '../io.ts';
import type { View } from '../output/document.ts';
import { renderKeyValues } from '../output/table.ts';

/** Ends a command whose write waits for approval. */
export class AwaitingApproval extends Error {}

/** A submitted request. Its `ttl` is in seconds. */
type Submitted = { readonly token: string; readonly accessor: string; readonly ttl: number };

/** Reads are not submitted, because a command that reads before it writes could not continue after the approval. */
const READS = /\.(?:get|list|read|scan)/;
const FOR_READS =
  'a read needs approval; request it with "strongroom approval ask PATH REASON", with the path as in policies';
export const NOT_SUBMITTED =
  'this command cannot request approval; use a token that needs none for it';

/** The writes that one command has submitted for approval, because it has a `--reason`. */
export class ApprovalRequests {
  readonly submitted: Submitted[] = [];
  readonly warnings = new Set<string>();
  /** Further fields of the command's output for programs. */
  document: Payload = {};
  readonly #reason: string | undefined;

  constructor(reason: string | undefined) {
    this.#reason = reason;
  }

  /** Returns the client's `call`, which then submits a write that needs approval and throws `AwaitingApproval`. */
  callOf(client: ApiClient): ApiClient['call'] {
    const call = async (operation: string, payload: Payload, options?: CallOptions) => {
      try {
        return await client.call<string>(operation, payload, options);
      } catch (cause) {
        if (!hasCode(cause, 'auth.approval-needed')) throw cause;
        if (READS.test(operation)) {
          const details = { ...cause.details, next: FOR_READS };
          throw new StrongroomError(cause.code, cause.message, { details, cause });
        }
        const reason = this.#reason;
        if (reason === undefined) throw cause;
        const request = JSON.stringify(payload, bytesAsBase64);
        const { token, accessor, ttlMs, warnings } = await client.call(
          'approval.ask',
          { operation, request, reason },
          options,
        );
        throw this.add({ token, accessor, ttl: Math.round(ttlMs / 1000) }, warnings);
      }
    };
    return call as ApiClient['call'];
  }

  /** Says so if `--reason` had no effect, because the command uses a stream or has several dependent steps. */
  explained(cause: unknown): unknown {
    if (this.#reason === undefined || !hasCode(cause, 'auth.approval-needed')) return cause;
    const details = { next: NOT_SUBMITTED, ...cause.details };
    return new StrongroomError(cause.code, cause.message, { details, cause });
  }

  /** @returns the error that ends the command. */
  add(request: Submitted, warnings?: readonly string[] | null): AwaitingApproval {
    for (const warning of warnings ?? []) this.warnings.add(warning);
    this.submitted.push(request);
    return new AwaitingApproval('Waiting for approval');
  }

  view(commandLine: (...words: string[]) => string): View {
    const { submitted } = this;
    const accessors = submitted.map(({ accessor }) => accessor);
    const lines = [
      ...submitted.map((one) => renderKeyValues(one)),
      'Waiting for approval. Approvers see the request with:',
      ...accessors.map((accessor) => `  ${commandLine('approval', 'show', accessor)}`),
      'After their approval, run:',
      `  ${commandLine('approval', 'apply', ...accessors)}\n`,
    ];
    return {
      document: { ...this.document, approval: submitted[0], approvals: submitted },
      table: () => lines.join('\n'),
    };
  }
}

/** It reads the original member, because JSON.stringify has already converted a Buffer. */
function bytesAsBase64(this: Payload, name: string, value: unknown): unknown {
  const member = this[name];
  return member instanceof Uint8Array ? Buffer.from(member).toString('base64') : value;
}
