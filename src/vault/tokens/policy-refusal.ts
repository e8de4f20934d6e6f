import { StrongroomError } from '../../lib/index.ts';
import type { RefusedQuestion } from '../policy/refused-question.ts';
import { permissionDenied } from './authenticator.ts';

/**
 * The error for a caller whose policies don't allow something. The caller sees no more than anyone else. The refused
 * check stays in the node, for people who may see it.
 */
export class PolicyRefusal extends StrongroomError {
  readonly question: RefusedQuestion;

  constructor(question: RefusedQuestion, refusal?: string) {
    const { code, message, details } =
      question.because === 'approval' ? approvalNeeded() : permissionDenied();
    if (refusal === undefined) super(code, message, { details });
    else
      super(code, `${message} (strongroom why ${refusal})`, {
        details: { ...details, refusal },
      });
    this.question = question;
  }
}

function approvalNeeded(): StrongroomError {
  return new StrongroomError(
    'auth.approval-needed',
    'This request requires approval: request it, and give a reason',
    { details: { because: 'approval' } },
  );
}

/** For the error of a further request that a handler makes. Others can approve only the request that the caller has sent. */
export function withoutApproval(error: unknown): unknown {
  if (!(error instanceof PolicyRefusal) || error.question.because !== 'approval') return error;
  return new PolicyRefusal({ ...error.question, because: 'capability' });
}
