import type { MessageOf, ReplyOf } from '../../plugin/messages/message.ts';
import type { CallContext } from '../../plugin/operations/contexts.ts';
import type * as messages from './audit-messages.ts';
import type { HashedFolder } from './audit-names.ts';
import type { TenantView } from './tenant-view.ts';

/** Adds and removes audit files for clients. */
export interface AuditDevices {
  enable(
    context: CallContext,
    request: MessageOf<typeof messages.auditEnableRequest>,
  ): ReplyOf<typeof messages.auditChangeResponse>;
  disable(
    context: CallContext,
    request: MessageOf<typeof messages.auditDisableRequest>,
  ): ReplyOf<typeof messages.auditChangeResponse>;
}

/** The functions behind the operations `audit.*`. */
export interface AuditControls {
  list(context: CallContext): ReplyOf<typeof messages.auditListResponse>;
  hash(
    context: CallContext,
    request: MessageOf<typeof messages.auditHashRequest>,
  ): ReplyOf<typeof messages.auditHashResponse>;
  /** Searches this node's audit files. @param isWanted whether to include requests for this operation. */
  search(
    context: CallContext,
    request: MessageOf<typeof messages.auditSearchRequest> & {
      readonly folder?: HashedFolder | undefined;
      /** Set for a search in a namespace. Only what it shows of each record is compared and returned. */
      readonly tenant?: Pick<TenantView, 'id' | 'recordOf'> | undefined;
    },
    isWanted: (operation: string) => boolean,
  ): ReplyOf<typeof messages.auditSearchResponse>;
  heads(
    context: CallContext,
    request: MessageOf<typeof messages.auditHeadsRequest>,
  ): ReplyOf<typeof messages.auditHeadsResponse>;
  /** Adds and removes audit files; undefined if the node's configuration doesn't let clients do that. */
  readonly devices?: AuditDevices | undefined;
  /** Returns the keyed hash that replaces a sensitive value in audit records. Synchronous. */
  hashOf(value: string | Uint8Array, isName?: boolean): string;
}
