/** The operations that return an object, its attributes, or facts about the server. */
import type { ReadContext } from '../../../../vault/index.ts';
import { objectTypes } from '../protocol/constants.ts';
import { Fields, requireOnly } from '../protocol/fields.ts';
import { refuse } from '../protocol/refuse.ts';
import { type Item, item } from '../protocol/ttlv.ts';
import { MINOR_VERSIONS, readVersion, versionItem } from '../protocol/versions.ts';
import { servedOperations } from '../served-operations.ts';
import { attributeItem, inVersion, ruleOf } from './attributes.ts';
import { inFormat, requireUncompressed } from './key-block.ts';
import { type Call, loadObject } from './object-store.ts';

const queries = { operations: 1, objects: 2, serverInformation: 3, last: 12 } as const;
/** The last operation codes of KMIP 1.0 to 1.3. */
const LAST_OPERATIONS = [0x1c, 0x1e, 0x29, 0x29];

export function get(c: ReadContext, call: Call): Item[] {
  // Both values of Key Wrap Type mean the same here, because no key is registered wrapped.
  const fields = new Fields(call.payload, ['KeyFormatType', 'KeyWrapType', 'KeyCompressionType']);
  requireUncompressed(fields.optional('KeyCompressionType', 'enumeration'));
  const format = fields.optional('KeyFormatType', 'enumeration');
  const object = loadObject(c, call);
  const content = object.requireContent();
  if (object.get('Sensitive') === true || object.get('Extractable') === false)
    refuse('PermissionDenied', 'The object is sensitive or not extractable');
  return [
    item('ObjectType', 'enumeration', object.get('Object Type') ?? 0),
    item('UniqueIdentifier', 'text', object.id),
    format === undefined ? content : inFormat(content, format),
  ];
}

/** Export returns what Get does, with all attributes. Of a destroyed object, it returns only those. */
export function exportObject(c: ReadContext, call: Call): Item[] {
  const object = loadObject(c, call);
  return [
    item('ObjectType', 'enumeration', object.get('Object Type') ?? 0),
    item('UniqueIdentifier', 'text', object.id),
    ...object.attributes.map(attributeItem),
    ...(object.content === undefined ? [] : get(c, call).slice(-1)),
  ];
}

/** Checks an intended use (KMIP 1.4, 4.10). No object has usage limits or a lease time, so any amount is allowed. */
export function check(c: ReadContext, call: Call): Item[] {
  const fields = new Fields(call.payload, [
    'CryptographicUsageMask',
    'UsageLimitsCount',
    'LeaseTime',
  ]);
  const wanted = fields.optional('CryptographicUsageMask', 'integer') ?? 0;
  const object = loadObject(c, call);
  object.requireContent();
  if (((object.get('Cryptographic Usage Mask') ?? wanted) & wanted) !== wanted)
    refuse('PermissionDenied', "The object's usage mask does not allow this use");
  return [item('UniqueIdentifier', 'text', object.id)];
}

export function getAttributes(c: ReadContext, call: Call): Item[] {
  const names = new Set(new Fields(call.payload, ['AttributeName']).all('AttributeName', 'text'));
  const object = loadObject(c, call);
  // PyKMIP fails on a response with one of these, so they are returned only by name.
  const byName = ['Link', 'Revocation Reason', call.minorVersion === 0 && 'Digest'];
  const wanted =
    names.size === 0
      ? object.attributes.filter(
          ({ name }) => !byName.includes(name) && !ruleOf(name).isOnlyImported,
        )
      : [...names].flatMap((name) => object.effective(name));
  return [
    item('UniqueIdentifier', 'text', object.id),
    ...inVersion(wanted, call.minorVersion).map(attributeItem),
  ];
}

export function getAttributeList(c: ReadContext, call: Call): Item[] {
  requireOnly(call.payload, []);
  const object = loadObject(c, call);
  const attributes = inVersion(object.attributes, call.minorVersion);
  const names = [...new Set(attributes.map(({ name }) => name))];
  return [
    item('UniqueIdentifier', 'text', object.id),
    ...names.map((name) => item('AttributeName', 'text', name)),
  ];
}

/** The other functions of Query list things of which the server has none, such as extensions. */
export function query(_: ReadContext, { payload, minorVersion }: Call): Item[] {
  const functions = new Fields(payload, ['QueryFunction']).all('QueryFunction', 'enumeration');
  if (functions.some((code) => code === 0 || code > queries.last))
    refuse('InvalidField', 'A Query Function is unknown');
  const response: Item[] = [];
  if (functions.includes(queries.operations))
    for (const { code } of Object.values(servedOperations))
      if (code <= (LAST_OPERATIONS[minorVersion] ?? code))
        response.push(item('Operation', 'enumeration', code));
  if (functions.includes(queries.objects))
    for (const code of Object.values(objectTypes))
      response.push(item('ObjectType', 'enumeration', code));
  if (functions.includes(queries.serverInformation))
    response.push(
      item('VendorIdentification', 'text', 'Strongroom'),
      item('ServerInformation', 'structure', []),
    );
  return response;
}

export function discoverVersions(_: ReadContext, { payload }: Call): Item[] {
  const offered = new Fields(payload, ['ProtocolVersion'])
    .all('ProtocolVersion', 'structure')
    .map(readVersion);
  return MINOR_VERSIONS.filter((minor) => offered.length === 0 || offered.includes(minor)).map(
    versionItem,
  );
}
