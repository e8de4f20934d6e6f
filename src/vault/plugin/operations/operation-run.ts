import type { Uuid } from '../../../barrier/index.ts';
import type { Payload } from '../../../lib/index.ts';
import type { TokenRecord } from '../../records/token-record.ts';
import {
  type CurrentGrant,
  type ProofContext,
  type Renewing,
  type TokenFinding,
} from '../logins/proof.ts';
import type { MessageOf, ResponseFields } from '../messages/message.ts';
import type {
  CallContext,
  LoginContext,
  ProcedureContext,
  ReadContext,
  WriteContext,
} from './contexts.ts';
import type { MessageSpec } from './operation.ts';

type ResponseOrPromise<Spec extends MessageSpec> =
  | ResponseFields<Spec>
  | Promise<ResponseFields<Spec>>;

/** Returned by a read that has found that it must write something. */
export const NEEDS_WRITE = Symbol('needs a write');
type ReadResponse<Answer> =
  | Answer
  | typeof NEEDS_WRITE
  | Promise<Answer>
  | Promise<Answer | typeof NEEDS_WRITE>;

/** The second part of a login, which runs in its transaction. */
type Decision<Spec extends MessageSpec> = (c: LoginContext) => ResponseOrPromise<Spec>;

/** How an operation runs. Methods, not arrow properties, so that operations with different messages fit one table. */
export type OperationRun<Request extends MessageSpec, Response extends MessageSpec> =
  | {
      readonly kind: 'read';
      handle(c: ReadContext, request: MessageOf<Request>): ReadResponse<ResponseFields<Response>>;
      /** Runs instead, as a write on the leader, if the read returns `NEEDS_WRITE`. This should be rare. */
      write?(c: WriteContext, request: MessageOf<Request>): ResponseOrPromise<Response>;
      /** Runs instead of `write` if the work has to wait for another server. */
      procedure?(c: ProcedureContext, request: MessageOf<Request>): ResponseOrPromise<Response>;
    }
  | {
      readonly kind: 'write';
      /** For renewals: finds the token, so that its auth method can check it first. */
      renews?(c: TokenFinding, request: MessageOf<Request>): TokenRecord;
      /** @param grant for the renewal of a login's token: the result of that check. */
      handle(
        c: WriteContext,
        request: MessageOf<Request>,
        grant?: CurrentGrant,
      ): ResponseOrPromise<Response>;
    }
  | {
      readonly kind: 'procedure';
      handle(c: ProcedureContext, request: MessageOf<Request>): ResponseOrPromise<Response>;
    }
  /** A login, which needs no token and issues one. It runs on the leader, as one transaction. */
  | (Renewing & {
      readonly kind: 'login';
      handle(c: LoginContext, request: MessageOf<Request>): ResponseOrPromise<Response>;
    })
  /** A login that must query another server first, which can't happen inside a transaction. */
  | (Renewing & {
      readonly kind: 'login';
      prove(
        c: ProofContext,
        request: MessageOf<Request>,
      ): Decision<Response> | Promise<Decision<Response>>;
    })
  /**
   * An operation that another part of the node answers. `at` says whether that must be the leader. A node that is cut
   * off can't know which tokens were revoked, so it only answers what helps to find the problem.
   */
  | {
      readonly kind: 'node';
      readonly at: 'here' | 'leader';
      readonly answersWhenCutOff?: true;
      /** For the last step of a login: the namespace in which it is audited, if the request names one. */
      finishesLoginIn?(request: MessageOf<Request>): Uuid | undefined;
      handle(
        c: CallContext,
        request: MessageOf<Request>,
      ):
        | ResponseOrPromise<Response>
        | Promise<ResponseFields<Response> & { readonly revision?: number }>;
    };

/**
 * The fields that a handler returns although the response doesn't declare them. TypeScript accepts such fields, and all
 * declared ones are optional. So without this check, a field that was renamed would silently be missing from responses.
 */
export type UndeclaredFields<Run, Response extends MessageSpec> = Exclude<
  ReturnedFields<Run[keyof Run & ('handle' | 'write' | 'procedure' | 'prove')]>,
  keyof Response | 'revision'
>;

/** The field names of a handler's result. Follows promises, and the function that `prove` returns. */
type ReturnedFields<Value> = Value extends (...args: never[]) => infer Result
  ? ReturnedFields<Awaited<Result>>
  : Value extends object
    ? string extends keyof Value
      ? never
      : keyof Value
    : never;

type BoundDecision = (c: LoginContext) => Payload | Promise<Payload>;

/** `OperationRun` without the types of its messages, as the vault calls it. */
export type BoundRun =
  | {
      readonly kind: 'read';
      handle(c: ReadContext, request: Payload): ReadResponse<Payload>;
      write?(c: WriteContext, request: Payload): Payload | Promise<Payload>;
      procedure?(c: ProcedureContext, request: Payload): Payload | Promise<Payload>;
    }
  | {
      readonly kind: 'write';
      renews?(c: TokenFinding, request: Payload): TokenRecord;
      handle(c: WriteContext, request: Payload, grant?: CurrentGrant): Payload | Promise<Payload>;
    }
  | {
      readonly kind: 'procedure';
      handle(c: ProcedureContext, request: Payload): Payload | Promise<Payload>;
    }
  | (Renewing & {
      readonly kind: 'login';
      handle(c: LoginContext, request: Payload): Payload | Promise<Payload>;
    })
  | (Renewing & {
      readonly kind: 'login';
      prove(c: ProofContext, request: Payload): BoundDecision | Promise<BoundDecision>;
    })
  | {
      readonly kind: 'node';
      readonly at: 'here' | 'leader';
      readonly answersWhenCutOff?: true;
      finishesLoginIn?(request: Payload): Uuid | undefined;
      handle(c: CallContext, request: Payload): Payload | Promise<Payload>;
    };
