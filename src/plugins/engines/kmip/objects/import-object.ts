/** Import (KMIP 1.4). Unlike Register, it takes the id, the state and the dates from the client. */
import { type WriteContext } from '../../../../vault/index.ts';
import { nameIn, objectTypes, states, tags } from '../protocol/constants.ts';
import { Fields } from '../protocol/fields.ts';
import { limits } from '../protocol/limits.ts';
import { refuse } from '../protocol/refuse.ts';
import { dateOf, type Item, item } from '../protocol/ttlv.ts';
import { type Attribute, readAttributes, ruleOf } from './attributes.ts';
import { ManagedObject } from './managed-object.ts';
import { setContent } from './new-objects.ts';
import { type Call, findObject, saveObject } from './object-store.ts';

const TYPES = Object.keys(objectTypes) as readonly (keyof typeof objectTypes)[];

export async function importObject(c: WriteContext, call: Call): Promise<Item[]> {
  // Object Type is a field of the request only in KMIP 2, but accepting it lets a client pass on what Export returns.
  const fields = new Fields(call.payload, [
    'UniqueIdentifier',
    'ObjectType',
    'ReplaceExisting',
    'KeyWrapType',
    'Attribute',
    ...TYPES,
  ]);
  const id = fields.required('UniqueIdentifier', 'text');
  if (id === '' || id.length > limits.idCharsMax)
    refuse('InvalidField', `The id must have 1 to ${limits.idCharsMax} characters`);
  if (!fields.optional('ReplaceExisting', 'boolean') && findObject(c, call.scope, call.id))
    refuse('ObjectAlreadyExists', 'The scope already has an object with this id');
  const object = withAttributes(
    readAttributes(fields.all('Attribute', 'structure'), { isImport: true }),
  );
  if ((object.get('Unique Identifier') ?? id) !== id)
    refuse('InvalidField', 'The attribute "Unique Identifier" differs from the id of the request');
  object.set('Unique Identifier', id);
  const sent = TYPES.filter((type) => call.payload.some(({ tag }) => tag === tags[type]));
  const type = agreedType([
    ...sent.map((name) => objectTypes[name]),
    fields.optional('ObjectType', 'enumeration'),
    object.get('Object Type'),
  ]);
  object.set('Object Type', objectTypes[type]);
  completeState(object, c.nowMs);
  if (!object.state.startsWith('Destroyed')) {
    // The digest is computed here, so that it always fits the key.
    object.remove(object.all('Digest'));
    setContent(object, type, fields.any(type));
  } else if (sent.length > 0) refuse('InvalidField', 'A destroyed object cannot have key material');
  object.event = { kind: 'created', atMs: c.nowMs };
  await saveObject(c, call.scope, object, { isImport: true });
  return [item('UniqueIdentifier', 'text', id)];
}

/** Retains the index of each instance, because clients change attributes by it. */
function withAttributes(attributes: readonly Attribute[]): ManagedObject {
  const object = new ManagedObject();
  for (const attribute of attributes.toSorted((a, b) => a.index - b.index)) {
    const { name, index } = attribute;
    if (index < 0 || index > limits.attributeIndexMax)
      refuse('InvalidField', 'An Attribute Index is out of range');
    const lastIndex = object.all(name).at(-1)?.index ?? -1;
    if (ruleOf(name).isMultiple && index > lastIndex) object.put(attribute);
    // Other servers may have a digest for each hash function.
    else if (name !== 'Digest' || lastIndex < 0) object.add(attribute);
  }
  return object;
}

function agreedType(codes: readonly (number | undefined)[]): keyof typeof objectTypes {
  const [code, other] = new Set(codes.filter((one) => one !== undefined));
  if (other !== undefined)
    refuse('InvalidField', 'The Object Type differs from that of the object');
  return (
    nameIn(objectTypes, code) ??
    refuse('InvalidField', 'The Object Type is missing or not supported')
  );
}

/** Sets the state and the dates that every object has, if the client has left them out. */
function completeState(object: ManagedObject, nowMs: number): void {
  const implied =
    object.get('Compromise Date') === undefined ? states.PreActive : states.Compromised;
  object.state =
    nameIn(states, object.get('State') ?? implied) ??
    refuse('InvalidField', 'The State is unknown');
  for (const name of ['Initial Date', 'Last Change Date'] as const)
    object.set(name, object.get(name) ?? dateOf(nowMs));
}
