import type { MessageOf, ResponseFields } from '../../plugin/messages/message.ts';
import type { CallContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { Plugin } from '../../plugin/plugin.ts';
import * as messages from './recovery-messages.ts';
import { type RootAttemptControls, rootAttemptOperations } from './root-attempt.ts';

/** The functions behind the operations `recovery.*`. */
export interface RecoveryControls {
  readonly rootAttempt: RootAttemptControls;
  begin(context: CallContext): Promise<ResponseFields<typeof messages.recoveryBeginResponse>>;
  /**
   * Creates a root token for a caller who proves possession of the root key.
   * @throws StrongroomError `auth.permission-denied` without the proof.
   */
  generateRoot(
    context: CallContext,
    request: MessageOf<typeof messages.recoveryGenerateRootRequest>,
  ): Promise<
    ResponseFields<typeof messages.recoveryGenerateRootResponse> & { readonly revision?: number }
  >;
  /** Returns a root token to the caller who submits the last required share. */
  giveShare(
    context: CallContext,
    request: MessageOf<typeof messages.recoveryGiveShareRequest>,
  ): Promise<
    ResponseFields<typeof messages.recoveryGiveShareResponse> & { readonly revision?: number }
  >;
  /**
   * Lists the remaining voters of a cluster that has lost its majority.
   * @throws StrongroomError `auth.permission-denied` without the node's control key.
   */
  survey(
    context: CallContext,
    request: MessageOf<typeof messages.recoverySurveyRequest>,
  ): Promise<ResponseFields<typeof messages.recoverySurveyResponse>>;
  /**
   * Declares voters permanently lost, so that the others continue without them.
   * @throws StrongroomError `auth.permission-denied`, `cluster.change-refused`
   */
  writeOff(
    context: CallContext,
    request: MessageOf<typeof messages.recoveryWriteOffRequest>,
  ): Promise<
    ResponseFields<typeof messages.recoveryWriteOffResponse> & { readonly revision?: number }
  >;
  /**
   * Lets this cut-off node log in to its HSM although a replica of its region is silent.
   * @throws StrongroomError `auth.permission-denied`, `cluster.change-refused`
   */
  declareGone(
    context: CallContext,
    request: MessageOf<typeof messages.recoveryDeclareGoneRequest>,
  ): Promise<ResponseFields<typeof messages.recoveryDeclareGoneResponse>>;
}

/**
 * `recovery.*`: recovers a cluster that has lost its last root token, or its majority. Access to the root key replaces
 * a token, because it allows reading everything anyway. Without a majority, there may be nobody who can open that key,
 * so access to a node's data directory is enough for the steps that are needed then.
 */
export function recoveryPlugin(recovery: RecoveryControls): Plugin {
  return {
    kind: 'system',
    type: 'recovery',
    about: 'Recovers a cluster without a usable token, or without its majority.',
    actions: [
      'generateRoot',
      'giveShare',
      'writeOff',
      'declareGone',
      'startRoot',
      'cancelRoot',
      'agreeToRoot',
    ],
    operations: [
      ...recoveryOperations(recovery),
      ...rootAttemptOperations(() => recovery.rootAttempt),
    ],
  };
}

function recoveryOperations(recovery: RecoveryControls): readonly Operation[] {
  return [
    defineOperation({
      name: 'recovery.begin',
      summary: 'Returns the challenge for a new root token',
      pathTemplate: 'sys/generate-root/attempt',
      capability: 'read',
      access: 'anonymous',
      request: messages.recoveryBeginRequest,
      response: messages.recoveryBeginResponse,
      run: { kind: 'node', at: 'leader', handle: (context) => recovery.begin(context) },
    }),
    defineOperation({
      name: 'recovery.generateRoot',
      summary: 'Creates a root token for a caller who proves access to the root key',
      pathTemplate: 'sys/generate-root/update',
      capability: 'update',
      access: 'anonymous',
      repeat: 'never',
      request: messages.recoveryGenerateRootRequest,
      response: messages.recoveryGenerateRootResponse,
      run: {
        kind: 'node',
        at: 'leader',
        handle: (context, request) => recovery.generateRoot(context, request),
      },
    }),
    defineOperation({
      name: 'recovery.giveShare',
      summary: 'Submits a key share; once there are enough, returns a new root token',
      pathTemplate: 'sys/generate-root/share',
      capability: 'update',
      access: 'anonymous',
      repeat: 'never',
      request: messages.recoveryGiveShareRequest,
      response: messages.recoveryGiveShareResponse,
      run: {
        kind: 'node',
        at: 'leader',
        handle: (context, request) => recovery.giveShare(context, request),
      },
    }),
    defineOperation({
      name: 'recovery.survey',
      summary: 'Shows the remaining voters of a cluster that has lost its majority',
      pathTemplate: 'sys/recovery/survey',
      capability: 'read',
      access: 'anonymous',
      request: messages.recoverySurveyRequest,
      response: messages.recoverySurveyResponse,
      run: {
        kind: 'node',
        at: 'here',
        answersWhenCutOff: true,
        handle: (context, request) => recovery.survey(context, request),
      },
    }),
    defineOperation({
      name: 'recovery.writeOff',
      summary: 'Continues without voters that are lost permanently',
      pathTemplate: 'sys/recovery/write-off',
      capability: 'update',
      access: 'anonymous',
      repeat: 'never',
      request: messages.recoveryWriteOffRequest,
      response: messages.recoveryWriteOffResponse,
      run: {
        kind: 'node',
        at: 'here',
        answersWhenCutOff: true,
        handle: (context, request) => recovery.writeOff(context, request),
      },
    }),
    defineOperation({
      name: 'recovery.declareGone',
      summary: 'Lets a cut-off replica unseal without a lost replica of its region',
      pathTemplate: 'sys/recovery/declare-gone',
      capability: 'update',
      access: 'anonymous',
      repeat: 'never',
      request: messages.recoveryDeclareGoneRequest,
      response: messages.recoveryDeclareGoneResponse,
      run: {
        kind: 'node',
        at: 'here',
        answersWhenCutOff: true,
        handle: (context, request) => recovery.declareGone(context, request),
      },
    }),
  ];
}
