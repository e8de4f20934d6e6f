import type { Payload } from '../../../lib/index.ts';
import type { ReadContext } from '../../plugin/operations/contexts.ts';
import type { Operation } from '../../plugin/operations/define-operation.ts';
import { type BoundRun, NEEDS_WRITE } from '../../plugin/operations/operation-run.ts';
import type { AclQuestion } from '../../policy/acl.ts';
import { listFilter, type NameFilter, readableFields } from '../../policy/response-part.ts';
import type { Caller } from '../../records/caller.ts';

type Read = Extract<BoundRun, { readonly kind: 'read' }>;

/** The part of a response that the caller's policies allow. The rest is removed before it is audited or sent. */
export interface ResponsePart {
  /** Runs the handler of a read, and returns only the part. */
  read(read: Read, c: ReadContext, payload: Payload): Promise<Payload | typeof NEEDS_WRITE>;
  /** Limits the response of a read that ran as a write. */
  limit(response: Payload): Payload;
  /** For a list: the filter that its handler applies, so that pages are full and `more` reveals nothing. */
  readonly isShown?: NameFilter | undefined;
}

interface Requested {
  readonly operation: Operation;
  readonly caller: Caller;
  readonly request: Payload;
  readonly wrapMs: number | undefined;
}

/** Returns how a response is limited by rules that allow a part; undefined if this request can't be limited. */
export function responsePart(
  { operation: { byFields, filtersNames }, caller, request, wrapMs }: Requested,
  question: AclQuestion,
): ResponsePart | undefined {
  if (filtersNames)
    return {
      isShown: listFilter(caller.acl, question, question.capability),
      limit: (response) => response,
      read: async (read, c, payload) => await read.handle(c, payload),
    };
  // A wrapped response goes to somebody else, who would take it for the whole secret.
  if (byFields?.accepts(request) !== true || wrapMs !== undefined) return undefined;
  const fields = readableFields(caller.acl, question) ?? [];
  const limit = (response: Payload) => byFields.limit(response, fields);
  return {
    limit,
    async read(read, c, payload) {
      const response = await read.handle(c, payload);
      return response === NEEDS_WRITE ? response : limit(response);
    },
  };
}
