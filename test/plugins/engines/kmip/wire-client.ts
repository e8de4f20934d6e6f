import { once } from 'node:events';
import { type ConnectionOptions, connect, type TLSSocket } from 'node:tls';
import { splitAddress } from '../../../../src/lib/index.ts';
import {
  nameIn,
  resultReasons,
  states,
  type TagName,
  tags,
} from '../../../../src/plugins/engines/kmip/protocol/constants.ts';
import {
  decode,
  encode,
  type Item,
  type ItemType,
  item,
  structure,
  type Values,
} from '../../../../src/plugins/engines/kmip/protocol/ttlv.ts';
import { versionItem } from '../../../../src/plugins/engines/kmip/protocol/versions.ts';
import {
  type ServedName,
  servedOperations,
} from '../../../../src/plugins/engines/kmip/served-operations.ts';

export type Step = readonly [operation: ServedName | number, ...payload: Item[]];

export const uid = (id: string) => item('UniqueIdentifier', 'text', id);
export const choice = (name: TagName, code: number) => item(name, 'enumeration', code);
export const attribute = <Type extends ItemType>(name: string, type: Type, value: Values[Type]) =>
  structure('Attribute', [
    item('AttributeName', 'text', name),
    item('AttributeValue', type, value),
  ]);
export const named = (name: string) =>
  attribute('Name', 'structure', [item('NameValue', 'text', name), choice('NameType', 1)]);
export const grouped = (group: string) => attribute('Object Group', 'text', group);
export const reason = (code: number) =>
  structure('RevocationReason', [choice('RevocationReasonCode', code)]);

export const creation = (...attributes: Item[]): Step => [
  'create',
  choice('ObjectType', 2),
  structure('TemplateAttribute', [
    attribute('Cryptographic Algorithm', 'enumeration', 3),
    attribute('Cryptographic Length', 'integer', 256),
    ...attributes,
  ]),
];

export const secretRegistration = (bytes: Uint8Array, ...inKeyBlock: Item[]): Step => [
  'register',
  choice('ObjectType', 7),
  structure('TemplateAttribute', []),
  structure('SecretData', [
    choice('SecretDataType', 2),
    structure('KeyBlock', [
      choice('KeyFormatType', 2),
      structure('KeyValue', [item('KeyMaterial', 'bytes', bytes)]),
      ...inKeyBlock,
    ]),
  ]),
];

export function requestOf(
  steps: readonly Step[],
  {
    minor = 4,
    header = [],
    inItem = [],
  }: { minor?: number; header?: Item[]; inItem?: Item[] } = {},
): Item {
  return structure('RequestMessage', [
    structure('RequestHeader', [
      versionItem(minor),
      ...header,
      item('BatchCount', 'integer', steps.length),
    ]),
    ...steps.map(([operation, ...payload]) =>
      structure('BatchItem', [
        choice(
          'Operation',
          typeof operation === 'number' ? operation : servedOperations[operation].code,
        ),
        structure('RequestPayload', payload),
        ...inItem,
      ]),
    ),
  ]);
}

export function everyItem(root: Item): Item[] {
  return root.type === 'structure' ? [root, ...root.value.flatMap(everyItem)] : [root];
}

function readResponse(bytes: Uint8Array) {
  const items = everyItem(decode(bytes));
  /** The values with a tag, at any depth. */
  const all = (name: TagName) =>
    items.filter(({ tag }) => tag === tags[name]).map(({ value }) => value);
  const reasons = all('ResultReason').map((code) => nameIn(resultReasons, Number(code)));
  const ids = all('UniqueIdentifier') as string[];
  return {
    all,
    ids,
    id: ids[0] ?? '',
    bytes: (name: TagName) => all(name)[0] as Buffer,
    /** For each item "ok" or its Result Reason, separated by spaces. */
    outcome: all('ResultStatus')
      .map((status) => (status === 0 ? 'ok' : reasons.shift()))
      .join(' '),
    message: (all('ResultMessage') as string[]).join(' '),
  };
}

/** A client that can send any message. It shares the server's codec, so other tests use real clients. */
export class WireClient implements Disposable {
  readonly socket: TLSSocket;
  readonly #chunks: AsyncIterator<Buffer>;
  #received = Buffer.alloc(0);

  private constructor(socket: TLSSocket) {
    this.socket = socket.on('error', () => {});
    this.#chunks = socket[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
  }

  static async open(
    address: string,
    credential: { certificate: string; privateKey: string; caChain: readonly string[] },
    options: ConnectionOptions = {},
  ): Promise<WireClient> {
    const { certificate: cert, privateKey: key, caChain } = credential;
    const client = new WireClient(
      connect({ ...splitAddress(address), cert, key, ca: [...caChain], ...options }),
    );
    await once(client.socket, 'secureConnect');
    return client;
  }

  call(...step: Step) {
    return this.batch([step]);
  }

  batch(...request: Parameters<typeof requestOf>) {
    return this.send(encode(requestOf(...request)));
  }

  send(bytes: Uint8Array) {
    this.socket.write(bytes);
    return this.next();
  }

  async next() {
    const length = () => 8 + (this.#received.length < 8 ? 0 : this.#received.readUInt32BE(4));
    while (this.#received.length < length()) {
      const chunk = await this.#chunks.next();
      if (chunk.done) throw new Error('The server has closed the connection');
      this.#received = Buffer.concat([this.#received, chunk.value]);
    }
    const message = this.#received.subarray(0, length());
    this.#received = this.#received.subarray(message.length);
    return readResponse(message);
  }

  async stateOf(id: string) {
    const { all } = await this.call(
      'getAttributes',
      uid(id),
      item('AttributeName', 'text', 'State'),
    );
    return nameIn(states, Number(all('AttributeValue')[0]));
  }

  [Symbol.dispose](): void {
    this.socket.destroy();
  }
}
