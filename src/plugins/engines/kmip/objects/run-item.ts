import type { ReadContext, WriteContext } from '../../../../vault/index.ts';
import type { ItemRequest, ItemResult } from '../item-messages.ts';
import { tags } from '../protocol/constants.ts';
import { typed } from '../protocol/fields.ts';
import { refuse } from '../protocol/refuse.ts';
import { decode, encode, encodedBytes, type Item, structure } from '../protocol/ttlv.ts';
import { kinds } from '../records.ts';
import type { ServedName, servedOperations } from '../served-operations.ts';
import {
  activate,
  addAttribute,
  deleteAttribute,
  destroy,
  modifyAttribute,
  revoke,
} from './changes.ts';
import { decrypt, encrypt } from './encryption.ts';
import { importObject } from './import-object.ts';
import { locate } from './locate.ts';
import { create, createKeyPair, register, rekey } from './new-objects.ts';
import type { Call } from './object-store.ts';
import {
  check,
  discoverVersions,
  exportObject,
  get,
  getAttributeList,
  getAttributes,
  query,
} from './reads.ts';

type Handler<Name extends ServedName> = (
  c: (typeof servedOperations)[Name]['capability'] extends 'read' ? ReadContext : WriteContext,
  call: Call,
) => Item[] | Promise<Item[]>;

const handlers: { readonly [Name in ServedName]: Handler<Name> } = {
  create,
  createKeyPair,
  register,
  rekey,
  locate,
  check,
  get,
  getAttributes,
  getAttributeList,
  addAttribute,
  modifyAttribute,
  deleteAttribute,
  activate,
  revoke,
  destroy,
  query,
  discoverVersions,
  encrypt,
  decrypt,
  import: importObject,
  export: exportObject,
};

const ID_TAGS: readonly number[] = [
  tags.UniqueIdentifier,
  tags.PrivateKeyUniqueIdentifier,
  tags.PublicKeyUniqueIdentifier,
];

/** Runs one item of a batch. A write is one transaction, so a refusal at any point changes nothing. */
export async function runItem(
  c: ReadContext,
  name: ServedName,
  request: ItemRequest,
): Promise<ItemResult> {
  const { scope, id, minorVersion, responseBytesMax } = request;
  const payload = typed(decode(request.payload), 'structure');
  if (id !== '' && c.storage.isDiskSlow)
    await c.storage.preload(c.mount.area(kinds.object), [scope, id]);
  // The cast is safe, because the capability decides both the handler's type and how its operation runs.
  const fields = await handlers[name](c as WriteContext, { scope, id, minorVersion, payload });
  const response = structure('ResponsePayload', fields);
  if (encodedBytes(response) > responseBytesMax)
    refuse('ResponseTooLarge', 'The response is too large');
  const ids = fields
    .filter(({ tag }) => ID_TAGS.includes(tag))
    .map((field) => typed(field, 'text'));
  return {
    ids: name === 'locate' && ids.length > 1 ? [] : ids,
    payload: encode(response).toString('base64'),
  };
}
