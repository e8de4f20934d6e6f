import type { Payload } from '../../../lib/index.ts';
import type { WriteContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { MessageSpec } from '../../plugin/operations/operation.ts';
import {
  type ApprovableRequest,
  notPossible,
  type Participant,
  participantOf,
  type RequestState,
  requireState,
} from './approvable-request.ts';
import type { Step } from './step-events.ts';

/** How long reviewed and refused requests are stored: long enough for a yearly audit. */
const RETENTION_MS = 400 * 86_400_000;

/** A request and what can be done with it. */
export interface FoundRequest<Request extends ApprovableRequest> {
  readonly request: Request;
  readonly state: RequestState;
  /** Deadline for approval and use. */
  readonly endsAtMs: number;
  /** Stores the changed request until `endsAtMs` and sends notifications about the step. */
  save(step: Step, next: Request, endsAtMs: number): void;
  response(request: Request): object;
  /** Returns why this person can't take a step that the state allows. */
  readonly objection: (step: 'approve' | 'review', who: Participant) => string | undefined;
}

interface StepOptions<Request extends ApprovableRequest> {
  /** Type of the plug-in. */
  readonly type: string;
  readonly auth?: string;
  /** Policy path of each step. */
  readonly paths: Readonly<Record<'approve' | 'refuse' | 'review', string>>;
  /** The fields that identify a request. */
  readonly request: MessageSpec;
  readonly response: MessageSpec;
  /** Finds the request that a step is for. @throws StrongroomError `TYPE.not-found` */
  readonly find: (c: WriteContext, payload: Payload) => FoundRequest<Request>;
}

/** The changed request, and until when it is stored. */
type Decided<Request> = readonly [event: Step, next: Request, endsAtMs: number];

/** The operations with which others approve, refuse and review a request. */
export function approvalSteps<Request extends ApprovableRequest>(
  options: StepOptions<Request>,
): readonly Operation[] {
  const { type, paths, request, response, find } = options;
  const auth = options.auth === undefined ? {} : { auth: options.auth };
  /** Defines the operation of one step. @param decide returns undefined if nothing changes. */
  const step = (
    name: keyof typeof paths,
    summary: string,
    fields: MessageSpec,
    decide: (
      c: WriteContext,
      found: FoundRequest<Request>,
      payload: Payload,
    ) => Decided<Request> | undefined,
  ) =>
    defineOperation({
      name: `${type}.${name}`,
      summary,
      pathTemplate: paths[name],
      capability: 'update',
      ...auth,
      request: fields,
      response,
      run: {
        kind: 'write',
        handle(c, payload: Payload) {
          const found = find(c, payload);
          const decided = decide(c, found, payload);
          if (decided !== undefined) found.save(...decided);
          return found.response(decided?.[1] ?? found.request);
        },
      },
    });
  const check = (
    name: 'approve' | 'review',
    { state, objection }: FoundRequest<Request>,
    who: Participant,
  ) => {
    requireState(type, name, state, name === 'approve' ? 'waiting' : 'to-review');
    const why = objection(name, who);
    if (why !== undefined) throw notPossible(type, name, why);
  };
  return [
    step('approve', "Approves somebody else's request", request, (c, found) => {
      const who = otherThanRequester(type, c, found.request, 'approve');
      const { approved } = found.request;
      if (approved.some(({ entityId }) => entityId === who.entityId)) return undefined;
      check('approve', found, who);
      return ['approved', { ...found.request, approved: [...approved, who] }, found.endsAtMs];
    }),
    step(
      'refuse',
      'Refuses a request; the requester may withdraw it, too',
      request,
      ({ caller, nowMs }, found) => {
        if (found.request.usedAtMs !== undefined) throw notPossible(type, 'refuse', 'it was used');
        const refused = participantOf(type, caller, nowMs);
        return ['refused', { ...found.request, refused }, nowMs + RETENTION_MS];
      },
    ),
    step(
      'review',
      'Closes a used request after a review',
      { ...request, note: { type: 'string', max: 4096, about: 'The state of the request' } },
      (c, found, { note }) => {
        const who = otherThanRequester(type, c, found.request, 'review');
        check('review', found, who);
        const reviewed = { ...who, note: String(note) };
        return ['reviewed', { ...found.request, reviewed }, c.nowMs + RETENTION_MS];
      },
    ),
  ];
}

function otherThanRequester(
  type: string,
  { caller, nowMs }: WriteContext,
  { asked }: ApprovableRequest,
  doing: string,
): Participant {
  const who = participantOf(type, caller, nowMs);
  // Agents can't take these steps, because a text that an agent reads could otherwise approve something in a person's
  // name.
  if (caller.actor !== undefined)
    throw notPossible(
      type,
      doing,
      'an AI agent cannot do this on behalf of a user: the user must log in',
    );
  const isSame =
    who.entityId === asked.entityId || caller.identity?.mergedIds.includes(asked.entityId);
  if (isSame === true) throw notPossible(type, doing, 'the requester cannot do that');
  return who;
}
