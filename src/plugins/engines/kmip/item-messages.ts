/** The messages in which the port hands one item of a batch to the vault. */
import { type MessageOf, message, revision } from '../../../vault/index.ts';
import { inRole } from './role-operations.ts';

export const itemRequest = message('KmipItem', {
  ...inRole,
  id: {
    type: 'string',
    max: 128,
    about: 'The stored name of the object, if the request has an id',
  },
  replaces: { type: 'bool', optional: true, about: 'Whether an import has Replace Existing' },
  listener: { type: 'string', max: 128, about: "The listener of the node's port" },
  minorVersion: { type: 'uint32', max: 4, about: 'The version of the message: 4 for KMIP 1.4' },
  responseBytesMax: { type: 'uint32', about: 'The operation fails if its payload would be larger' },
  payload: { type: 'bytes', sensitive: true, about: 'The Request Payload in TTLV' },
});
export const itemResult = message('KmipResult', {
  revision,
  ids: {
    type: { list: 'string' },
    about: 'The objects that were created or used, or the only one found',
  },
  // Text, because the receipt for a retry is JSON.
  payload: { type: 'string', sensitive: true, about: 'The Response Payload in TTLV, as base64' },
});

export type ItemRequest = MessageOf<typeof itemRequest>;
export type ItemResult = Omit<MessageOf<typeof itemResult>, 'revision'>;
