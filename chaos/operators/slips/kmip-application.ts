import { connect } from 'node:tls';
import { hex, splitAddress } from '../../../src/lib/index.ts';
import { type TagName, tags } from '../../../src/plugins/engines/kmip/protocol/constants.ts';
import {
  decode,
  encode,
  type Item,
  item,
  structure,
} from '../../../src/plugins/engines/kmip/protocol/ttlv.ts';
import { versionItem } from '../../../src/plugins/engines/kmip/protocol/versions.ts';
import {
  type ServedName,
  servedOperations,
} from '../../../src/plugins/engines/kmip/served-operations.ts';
import { pick, Violation } from '../search-run.ts';
import type { Application, World } from './world.ts';

const mount = 'kmip';
const SCOPES = ['disks', 'tapes'];
const HEADER_BYTES = 8;
const RESPONSE_MS = 15_000;

const attribute = (name: string, value: Item) =>
  structure('Attribute', [item('AttributeName', 'text', name), value]);
const AES_KEY = [
  item('ObjectType', 'enumeration', 2),
  structure('TemplateAttribute', [
    attribute('Cryptographic Algorithm', item('AttributeValue', 'enumeration', 3)),
    attribute('Cryptographic Length', item('AttributeValue', 'integer', 256)),
  ]),
];

/** Storage systems that create keys at the KMIP port, and remember only their identifiers. */
export async function kmipApplication(world: World): Promise<Application> {
  const { call, random, holdings, operator, note } = world;
  await call('namespace.mount', { path: mount, type: 'kmip' });
  await call('kmip.putConfig', { mount });
  const objects: { readonly scope: string; readonly id: string }[] = [];
  return {
    type: 'kmip',
    namespace: '',
    mount,
    async use() {
      const scope = pick(random, SCOPES);
      const client = await enrol(world, scope);
      const id = await client.send('create', AES_KEY, 'UniqueIdentifier');
      const material = await client.send('get', identified(id), 'KeyMaterial');
      objects.push({ scope, id });
      const probe = async () => {
        const { send } = await enrol(world, scope);
        if ((await send('get', identified(id), 'KeyMaterial')) !== material)
          throw new Violation(`The KMIP object ${id} has another key`);
      };
      const path = `${mount}/scope/${scope}`;
      holdings.push(
        { what: `KMIP object ${id}`, path: `${path}/${id}`, state: 'needed', probe },
        {
          what: `KMIP certificate ${client.serialNumber}`,
          path,
          state: 'issued',
          probe: () => client.send('locate', []),
          revoke: client.revoke,
        },
      );
    },
    async deleteKey() {
      if (objects.length === 0) throw new Error('There is no object');
      const { scope, id } = pick(random, objects);
      if (random.below(2) === 0)
        return await operator.run(`delete ${mount}/scope/${scope} force=true`);
      note(`a client destroys ${id}`);
      await (await enrol(world, scope)).send('destroy', identified(id));
    },
  };
}

const identified = (id: string) => [item('UniqueIdentifier', 'text', id)];

/** Issues a new certificate, because deletions and restores rightly lock earlier ones out. */
async function enrol({ call, cluster }: World, scope: string) {
  const role = { mount, scope, role: 'array' };
  await call('kmip.putScope', { mount, scope });
  await call('kmip.putRole', { ...role, operationAll: true });
  const { certificate, privateKey, caChain, serialNumber } = await call(
    'kmip.generateCredential',
    role,
  );
  const address = splitAddress(cluster.nodes.at(-1)?.config.kmip?.listen ?? '');
  /** @returns the wanted value of the response as text. */
  const send = async (operation: ServedName, payload: Item[], wanted?: TagName) => {
    const socket = connect({ ...address, cert: certificate, key: privateKey, ca: [...caChain] });
    socket.setTimeout(RESPONSE_MS, () => socket.destroy());
    socket.write(encode(requestOf(operation, payload)));
    const response = await readMessage(socket);
    if (textOf(response, 'ResultStatus') !== '0')
      throw new Error(textOf(response, 'ResultMessage'));
    return wanted === undefined ? '' : textOf(response, wanted);
  };
  return {
    send,
    serialNumber,
    revoke: () => call('kmip.revokeCredential', { ...role, serialNumber }),
  };
}

function requestOf(operation: ServedName, payload: Item[]): Item {
  return structure('RequestMessage', [
    structure('RequestHeader', [versionItem(4), item('BatchCount', 'integer', 1)]),
    structure('BatchItem', [
      item('Operation', 'enumeration', servedOperations[operation].code),
      structure('RequestPayload', payload),
    ]),
  ]);
}

async function readMessage(socket: AsyncIterable<Buffer>): Promise<Item> {
  let bytes = Buffer.alloc(0);
  for await (const chunk of socket) {
    bytes = Buffer.concat([bytes, chunk]);
    if (bytes.length > HEADER_BYTES && bytes.length >= HEADER_BYTES + bytes.readUInt32BE(4))
      return decode(bytes);
  }
  throw new Error('The KMIP port has closed the connection');
}

function textOf(root: Item, name: TagName): string {
  if (root.type === 'structure') return root.value.map((one) => textOf(one, name)).join('');
  if (root.tag !== tags[name]) return '';
  return root.value instanceof Uint8Array ? hex(root.value) : String(root.value);
}
