/** The operations that change an object's state (KMIP 1.4, 3.22) or its attributes. */
import type { WriteContext } from '../../../../vault/index.ts';
import { Fields, requireOnly } from '../protocol/fields.ts';
import { limits } from '../protocol/limits.ts';
import { refuse } from '../protocol/refuse.ts';
import { dateOf, encodedBytes, type Item, item } from '../protocol/ttlv.ts';
import { type Attribute, attributeItem, readAttribute, ruleOf } from './attributes.ts';
import type { ManagedObject } from './managed-object.ts';
import { type Call, loadObject, saveObject } from './object-store.ts';

/** The Revocation Reason Codes Key Compromise and CA Compromise. */
const COMPROMISES = [2, 3];
const LAST_REASON = 7;

export const activate = changing((object, payload, now) => {
  requireOnly(payload, []);
  if (object.state !== 'PreActive') wrongState(object, 'activate');
  object.state = 'Active';
  object.set('Activation Date', now);
});

export const revoke = changing((object, payload, now) => {
  const fields = new Fields(payload, ['RevocationReason', 'CompromiseOccurrenceDate']);
  const reason = fields.required('RevocationReason', 'structure');
  const parts = new Fields(reason, ['RevocationReasonCode', 'RevocationMessage']);
  parts.optional('RevocationMessage', 'text');
  if (encodedBytes(fields.any('RevocationReason')) > limits.attributeBytesMax)
    refuse('InvalidField', `The reason has over ${limits.attributeBytesMax} bytes`);
  const occurred = fields.optional('CompromiseOccurrenceDate', 'date');
  const code = parts.required('RevocationReasonCode', 'enumeration');
  if (code === 0 || code > LAST_REASON)
    refuse('InvalidField', 'The Revocation Reason Code is unknown');
  if (COMPROMISES.includes(code)) {
    if (object.state.endsWith('Compromised')) wrongState(object, 'revoke');
    object.state = object.state === 'Destroyed' ? 'DestroyedCompromised' : 'Compromised';
    object.set('Compromise Date', now);
    object.set('Compromise Occurrence Date', occurred ?? object.get('Initial Date') ?? now);
  } else {
    if (!isBeforeDeactivation(object)) wrongState(object, 'revoke');
    object.state = 'Deactivated';
    object.set('Deactivation Date', now);
  }
  object.set('Revocation Reason', reason);
}, 'revoked');

/** Deletes the key material. The attributes stay, as evidence. */
export const destroy = changing((object, payload, now) => {
  requireOnly(payload, []);
  object.requireContent();
  if (object.state === 'Active')
    refuse('PermissionDenied', 'Cannot destroy an Active object: revoke it first');
  object.state = object.state === 'Compromised' ? 'DestroyedCompromised' : 'Destroyed';
  object.set('Destroy Date', now);
  object.content = undefined;
}, 'destroyed');

export const addAttribute = changing((object, payload) =>
  object.add(attributeToSet(object, payload)),
);

export const modifyAttribute = changing((object, payload, now) => {
  const attribute = attributeToSet(object, payload);
  const { name, value } = instanceOf(object, attribute.name, attribute.index);
  if (ruleOf(name).set !== 'always' && value.type === 'date' && value.value <= now)
    refuse('PermissionDenied', `Cannot change the ${name}: it has passed`);
  return object.put(attribute);
});

export const deleteAttribute = changing((object, payload) => {
  const fields = new Fields(payload, ['AttributeName', 'AttributeIndex']);
  const name = fields.required('AttributeName', 'text');
  object.requireContent();
  if (ruleOf(name).set !== 'always')
    refuse('PermissionDenied', `The attribute "${name}" cannot be deleted`);
  const attribute = instanceOf(object, name, fields.optional('AttributeIndex', 'integer') ?? 0);
  object.remove([attribute]);
  return attribute;
});

/** Makes the handler for a change. The response echoes the attribute that `change` returns. */
function changing(
  change: (object: ManagedObject, payload: readonly Item[], now: bigint) => Attribute | void,
  event?: 'revoked' | 'destroyed',
) {
  return async (c: WriteContext, call: Call): Promise<Item[]> => {
    const object = loadObject(c, call);
    const attribute = change(object, call.payload, dateOf(c.nowMs));
    if (event !== undefined) object.event = { kind: event, atMs: c.nowMs };
    await saveObject(c, call.scope, object);
    const id = item('UniqueIdentifier', 'text', object.id);
    return attribute === undefined ? [id] : [id, attributeItem(attribute)];
  };
}

function attributeToSet(object: ManagedObject, payload: readonly Item[]): Attribute {
  const attribute = readAttribute(
    new Fields(payload, ['Attribute']).required('Attribute', 'structure'),
  );
  object.requireContent();
  const { set } = ruleOf(attribute.name);
  if (set === 'never' || set === 'at-creation')
    refuse('PermissionDenied', `The attribute "${attribute.name}" cannot be changed`);
  const isInTime =
    set === 'before-activation' ? object.state === 'PreActive' : isBeforeDeactivation(object);
  if (set !== 'always' && !isInTime) wrongState(object, `set the ${attribute.name} of`);
  return attribute;
}

function instanceOf(object: ManagedObject, name: string, index: number): Attribute {
  const found = object.all(name).find((attribute) => attribute.index === index);
  return found ?? refuse('ItemNotFound', 'The object has no attribute with this name and index');
}

function isBeforeDeactivation({ state }: ManagedObject): boolean {
  return state === 'PreActive' || state === 'Active';
}

function wrongState({ state }: ManagedObject, verb: string): never {
  return refuse('PermissionDenied', `Cannot ${verb} an object in the state ${state}`);
}
