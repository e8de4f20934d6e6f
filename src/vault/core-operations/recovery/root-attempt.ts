import { revision } from '../../plugin/messages/common-fields.ts';
import { type MessageOf, message, type ReplyOf } from '../../plugin/messages/message.ts';
import type { CallContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { MessageSpec } from '../../plugin/operations/operation.ts';
import { cancelRequest, shareRequest } from '../seal/rekey-messages.ts';

const rootAttempt = message('RootAttempt', {
  revision,
  started: { type: 'bool', about: 'Whether the creation of a root token is in progress' },
  nonce: { type: 'string', about: 'The nonce of this attempt' },
  sharesNeeded: { type: 'uint32', about: 'Number of required shares' },
  sharesGiven: { type: 'uint32', about: 'Their number' },
  complete: { type: 'bool', about: 'Whether the token was created' },
  encodedToken: {
    type: 'string',
    sensitive: true,
    about: 'The token in base64, encrypted with the one-time pad (XOR) or the OpenPGP key',
  },
  otp: { type: 'string', sensitive: true, about: 'The one-time pad, if none was given' },
  otpLength: { type: 'uint32', about: 'Length of the one-time pad' },
  pgpFingerprint: { type: 'string', about: 'Fingerprint of the OpenPGP key' },
});
const statusRequest = {} as const satisfies MessageSpec;
const startRequest = {
  otp: { type: 'string', max: 128, sensitive: true, about: 'A one-time pad; generated if absent' },
  pgpKey: { type: 'bytes', about: 'An OpenPGP public key, instead of a one-time pad' },
  share: {
    type: 'string',
    max: 256,
    sensitive: true,
    about: 'A key share, if you have no token with permission',
  },
} as const satisfies MessageSpec;

type Status = ReplyOf<typeof rootAttempt>;

/** The functions behind the operations `recovery.*Root`, with which share holders create a root token together. */
export interface RootAttemptControls {
  status(): Status;
  start(context: CallContext, request: MessageOf<typeof startRequest>): Status;
  cancel(context: CallContext, request: MessageOf<typeof cancelRequest>): Status;
  submitShare(context: CallContext, request: MessageOf<typeof shareRequest>): Status;
}

const ceremony = { access: 'anonymous', repeat: 'never', response: rootAttempt } as const;

export function rootAttemptOperations(attempt: () => RootAttemptControls): readonly Operation[] {
  return [
    defineOperation({
      name: 'recovery.rootStatus',
      summary: 'Shows the progress of creating a root token',
      pathTemplate: 'sys/generate-root/attempt',
      capability: 'read',
      access: 'anonymous',
      request: statusRequest,
      response: rootAttempt,
      run: { kind: 'node', at: 'leader', handle: () => attempt().status() },
    }),
    defineOperation({
      ...ceremony,
      name: 'recovery.startRoot',
      summary: 'Starts creating a root token; needs a token with permission, or a key share',
      pathTemplate: 'sys/generate-root/attempt',
      capability: 'update',
      request: startRequest,
      run: { kind: 'node', at: 'leader', handle: (c, request) => attempt().start(c, request) },
    }),
    defineOperation({
      ...ceremony,
      name: 'recovery.cancelRoot',
      summary: 'Cancels the creation of a root token; needs a token with permission, or the nonce',
      pathTemplate: 'sys/generate-root/attempt',
      capability: 'delete',
      request: cancelRequest,
      run: { kind: 'node', at: 'leader', handle: (c, request) => attempt().cancel(c, request) },
    }),
    defineOperation({
      ...ceremony,
      name: 'recovery.agreeToRoot',
      summary: 'Submits a key share for a new root token; the last one returns the encoded token',
      pathTemplate: 'sys/generate-root/update',
      capability: 'update',
      request: shareRequest,
      run: {
        kind: 'node',
        at: 'leader',
        handle: (c, request) => attempt().submitShare(c, request),
      },
    }),
  ];
}
