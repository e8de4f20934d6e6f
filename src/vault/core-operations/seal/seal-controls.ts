import type { Cancellation } from '../../../lib/index.ts';
import type { DeclaredKey, UnseenKeys } from '../../plugin/hooks/declared-keys.ts';
import type { MessageOf, ReplyOf } from '../../plugin/messages/message.ts';
import type { CallContext } from '../../plugin/operations/contexts.ts';
import type { GuardedAction } from '../../plugin/operations/guarded-action.ts';
import type { RekeyControls } from './rekey-controls.ts';
import type * as messages from './seal-messages.ts';

/** Describes requests for the custodians. Each refuses what dual control never allows, before anybody is asked. */
interface SealActions {
  addSlot(request: MessageOf<typeof messages.sealAddSlotRequest>): GuardedAction;
  removeSlot(request: MessageOf<typeof messages.sealRemoveSlotRequest>): GuardedAction;
  rotateKek(request: MessageOf<typeof messages.sealRotateKekRequest>): GuardedAction;
  rotateRoot(request: MessageOf<typeof messages.sealRotateRootRequest>): GuardedAction | undefined;
  endCompromise(
    request: MessageOf<typeof messages.sealEndCompromiseRequest>,
  ): GuardedAction | undefined;
  setDualControl(
    request: MessageOf<typeof messages.sealSetDualControlRequest>,
    signal: Cancellation,
  ): Promise<GuardedAction | undefined>;
}

/** The functions behind the operations `seal.*`. */
export interface SealControls {
  readonly rekey: RekeyControls;
  readonly actions: SealActions;
  /** The cluster's own keys. @param keyringDueMs when the keyring is next rotated; 0: on request. */
  keys(keyringDueMs: number): Promise<readonly (DeclaredKey | UnseenKeys)[]>;
  getDualControl(): ReplyOf<typeof messages.sealDualControlResponse>;
  setDualControl(
    context: CallContext,
    request: MessageOf<typeof messages.sealSetDualControlRequest>,
  ): ReplyOf<typeof messages.sealDualControlResponse>;
  status(context: CallContext): ReplyOf<typeof messages.sealStatusResponse>;
  init(
    context: CallContext,
    request: MessageOf<typeof messages.sealInitRequest>,
  ): ReplyOf<typeof messages.sealInitResponse>;
  unseal(
    context: CallContext,
    request: MessageOf<typeof messages.sealUnsealRequest>,
  ): ReplyOf<typeof messages.sealStatusResponse>;
  seal(context: CallContext): ReplyOf<typeof messages.sealStatusResponse>;
  addSlot(
    context: CallContext,
    request: MessageOf<typeof messages.sealAddSlotRequest>,
  ): ReplyOf<typeof messages.sealAddSlotResponse>;
  removeSlot(
    context: CallContext,
    request: MessageOf<typeof messages.sealRemoveSlotRequest>,
  ): ReplyOf<typeof messages.sealChangeResponse>;
  forgetRejectedPins(
    context: CallContext,
    request: MessageOf<typeof messages.sealForgetRejectedPinsRequest>,
  ): ReplyOf<typeof messages.sealChangeResponse>;
  recordCeremony(
    context: CallContext,
    request: MessageOf<typeof messages.sealRecordCeremonyRequest>,
  ): ReplyOf<typeof messages.sealChangeResponse>;
  keyStatus(): ReplyOf<typeof messages.sealKeyStatusResponse>;
  rotateKeyring(): ReplyOf<typeof messages.sealRotateResponse>;
  rotateRoot(
    context: CallContext,
    request: MessageOf<typeof messages.sealRotateRootRequest>,
  ): ReplyOf<typeof messages.sealRotateResponse>;
  rotateKek(
    context: CallContext,
    request: MessageOf<typeof messages.sealRotateKekRequest>,
  ): ReplyOf<typeof messages.sealRotateResponse>;
  rotateCa(
    context: CallContext,
    request: MessageOf<typeof messages.sealRotateCaRequest>,
  ): ReplyOf<typeof messages.sealRotationsResponse>;
  endCompromise(
    context: CallContext,
    request: MessageOf<typeof messages.sealEndCompromiseRequest>,
  ): ReplyOf<typeof messages.sealCompromiseResponse>;
  getCompromise(context: CallContext): ReplyOf<typeof messages.sealCompromiseResponse>;
  rotations(context: CallContext): ReplyOf<typeof messages.sealRotationsResponse>;
}
