import type { MessageOf, ReplyOf } from '../../plugin/messages/message.ts';
import type { CallContext } from '../../plugin/operations/contexts.ts';
import type * as messages from './rekey-messages.ts';

type Status = ReplyOf<typeof messages.rekeyStatus>;
type Cancel = MessageOf<typeof messages.cancelRequest>;
type ShareRequest = MessageOf<typeof messages.shareRequest>;

/** The functions behind the operations `seal.rekey*`, with which share holders create new shares together. */
export interface RekeyControls {
  status(): Status;
  start(context: CallContext, request: MessageOf<typeof messages.startRekeyRequest>): Status;
  cancel(context: CallContext, request: Cancel): Status;
  submitShare(context: CallContext, request: ShareRequest): Status;
  proof(): Status;
  prove(context: CallContext, request: ShareRequest): Status;
  restartProof(context: CallContext, request: Cancel): Status;
  backup(): ReplyOf<typeof messages.rekeyBackupResponse>;
  deleteBackup(context: CallContext): ReplyOf<typeof messages.nothing>;
}
