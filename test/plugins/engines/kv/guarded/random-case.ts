// Random secrets, policies and requests. Whatever a caller could learn has a unique mark, such as "value_12_", so that
// it is recognised in any response.
import { type Payload, SeededRandom } from '../../../../../src/lib/index.ts';
import type { FieldSpec, MessageSpec } from '../../../../../src/vault/index.ts';
import { json } from '../../../../harness/vault.ts';
import { approvalFor } from '../environments/shop.ts';

/** The mount "two" has versions, and "one" has none. The folders "c/" start empty. */
const FILLED = ['two/a/', 'two/b/', 'two/a/sub/', 'one/a/'];
const FOLDERS = [...FILLED, 'two/c/', 'one/c/'];
export const LINK = { source: 'two/a/db', linking: 'two/b/app', field: 'linked' } as const;

export interface PlannedSecret {
  /** The path with its mount. */
  readonly whole: string;
  readonly versions: readonly Payload[];
  readonly deleted: readonly number[];
  readonly tag: string;
  readonly casRequired: boolean;
  readonly isRotated: boolean;
}

/** What one request is about: two secrets or two folders, with their mounts. */
interface Subject {
  readonly from: string;
  readonly to: string;
}

const EVERYTHING = 'create read update patch delete list';
const FILTER = 'list_scan_response_keys_filter_path = "{{ .path }}{{ .key }}"';
const VALUE_RULES: readonly (readonly [capabilities: string, limits?: string])[] = [
  ['deny'],
  ['read'],
  ['update'],
  ['create'],
  ['create update patch'],
  ['create read update', 'readable_fields = ["cert"]'],
  ['read update', 'readable_fields = ["cert", "linked"]'],
  ['create read update patch', 'readable_fields = ["cert"]'],
  [EVERYTHING, 'denied_parameters = { "version" = [] }'],
  [EVERYTHING, 'denied_parameters = { "version" = [1] }'],
  [EVERYTHING, 'denied_parameters = { "data" = [] }'],
  [EVERYTHING, 'denied_parameters = { "key" = [] }'],
  [EVERYTHING, 'allowed_parameters = { "data" = [], "cas" = [], "cert" = [] }'],
  [EVERYTHING, 'required_parameters = ["cas"]'],
  [EVERYTHING, 'min_wrapping_ttl = "1s"'],
  ...['read', 'create', 'update'].map((one) => [EVERYTHING, approvalFor(one)] as const),
];
const METADATA_RULES: typeof VALUE_RULES = [
  ['deny'],
  ['read list'],
  ['create read delete'],
  ['create delete list', FILTER],
  [EVERYTHING, 'denied_parameters = { "custom_metadata" = [] }'],
  [EVERYTHING, approvalFor('delete')],
];

export class RandomCase {
  readonly secrets: readonly PlannedSecret[];
  readonly policy: string;
  readonly #random: SeededRandom;
  #marks: number;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
    // Cases share no marks, because some records, such as leaks, outlive their secrets.
    this.#marks = seed;
    const paths = [
      LINK.source,
      'two/b/db',
      'one/a/db',
      ...FILLED.filter((one) => one !== 'two/b/').map((folder) => folder + this.#mark('name')),
      ...(this.chance(0.3) ? [LINK.linking] : []),
    ];
    this.secrets = paths.map((whole) => this.#secret(whole));
    this.policy = [
      rule('sys/*', EVERYTHING),
      rule('one/*', EVERYTHING),
      rule('two/*', this.chance(0.5) ? `${EVERYTHING} sudo` : EVERYTHING),
      ...FOLDERS.flatMap((folder) => this.#rulesFor(folder)),
    ].join('\n');
  }

  chance(probability: number): boolean {
    return this.#fraction() < probability;
  }

  /** @param mount that of the source; "" for any. */
  subject(mount: string, spec: MessageSpec): Subject {
    const takesFolders = !('mount' in spec) || 'after' in spec || 'secrets' in spec;
    const isFolder = this.chance(takesFolders ? 0.4 : 0.05);
    const sources = isFolder ? FILLED : this.secrets.map(({ whole }) => whole);
    const from = this.#pick(sources.filter((one) => one.startsWith(mount)));
    const target = this.chance(0.8) ? 'two' : 'one';
    const folder = this.#pick(FOLDERS.filter((one) => one !== from && one.startsWith(target)));
    return { from, to: isFolder ? folder : folder + this.#pick(['db', 'new']) };
  }

  /** Fills a message by the names and types of its fields. Other texts stay empty, so no request names a server. */
  request(spec: MessageSpec, subject: Subject): Payload {
    const { from, to } = subject;
    const own = split('from' in spec ? to : from);
    const texts: Payload = {
      from,
      to,
      mount: own.mount,
      path: 'mount' in spec ? own.path : from,
      secretName: own.path,
      name: from.endsWith('/') ? 'db' : '',
      below: this.#pick(['', own.mount]),
      text: this.#pick(['name', 'field', 'tag']),
      after: this.chance(0.2) ? this.#pick(['db', 'sub/', 'sub/a']) : '',
    };
    const lists: Payload = { paths: [from, to], to: [split(to).path], fields: ['key'] };
    const valueOf = (name: string, type: FieldSpec['type']): unknown => {
      if (type === 'string') return texts[name];
      if (type === 'bool') return this.chance(0.5);
      if (type === 'bytes') return json({ key: 'sent' });
      if (type === 'uint32') return this.#pick([0, 0, 1, 2, 3]);
      if (typeof type === 'string') return undefined;
      if ('message' in type) return this.request(type.message, subject);
      return type.list === 'string' ? lists[name] : [valueOf(name, type.list)];
    };
    return Object.fromEntries(
      Object.entries(spec)
        .filter(([, { optional }]) => optional !== true || this.chance(0.3))
        .map(([name, { type }]) => [name, valueOf(name, type)]),
    );
  }

  restoreRequest(operation: string): Payload {
    const write = this.chance(0.7);
    const version = this.#pick([0, 0, 1]);
    if (operation === 'restore.kvBegin')
      return { ...split(this.subject('two', {}).from), version, write, show: this.chance(0.3) };
    const { from, to } = this.subject('', {});
    if (this.chance(0.15)) return { kind: 'mount', from: split(from).mount, write };
    const item = version === 0 ? { kind: 'secret' } : { kind: 'version', version };
    return { ...item, from, to: this.#pick(['', to]), write };
  }

  #secret(whole: string): PlannedSecret {
    const length = whole.startsWith('one/') ? 1 : this.#pick([1, 2, 2, 3]);
    const versions = Array.from({ length }, () => ({
      cert: this.#mark('value'),
      ...(this.chance(0.6) ? { key: this.#mark('value') } : {}),
      [this.#mark('field')]: this.#mark('value'),
    }));
    return {
      whole,
      versions,
      deleted: versions.map((_, at) => at + 1).filter(() => this.chance(0.15)),
      tag: this.#mark('tag'),
      casRequired: this.chance(0.15),
      isRotated: this.chance(0.3),
    };
  }

  #rulesFor(folder: string): readonly string[] {
    const { mount, path } = split(folder);
    const some = (probability: number, kind: string, rules: typeof VALUE_RULES) =>
      this.chance(probability)
        ? [rule(`${mount}/${kind}${path}${this.chance(0.85) ? '*' : 'db'}`, ...this.#pick(rules))]
        : [];
    if (mount === 'one') return some(0.6, '', [...VALUE_RULES, ...METADATA_RULES]);
    return [
      ...some(FILLED.includes(folder) ? 0.7 : 0.4, 'data/', VALUE_RULES),
      ...some(0.35, 'metadata/', METADATA_RULES),
      ...['undelete/', 'subkeys/', 'delete/', 'destroy/'].flatMap((kind) =>
        some(0.5, kind, [['deny']]),
      ),
    ];
  }

  #mark(kind: 'name' | 'field' | 'value' | 'tag'): string {
    return `${kind}_${++this.#marks}_`;
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#fraction() * items.length)] as Item;
  }

  #fraction(): number {
    return Buffer.from(this.#random.bytes(2)).readUInt16BE() / 2 ** 16;
  }
}

export function split(whole: string) {
  const slash = whole.indexOf('/');
  return { mount: whole.slice(0, slash), path: whole.slice(slash + 1) };
}

export function textOf(value: unknown): string {
  return JSON.stringify(value ?? null, function (this: Payload, key, converted: unknown) {
    const own = this[key];
    return own instanceof Uint8Array ? Buffer.from(own).toString() : converted;
  });
}

export function marksIn(value: unknown): readonly string[] {
  return textOf(value).match(/(?:name|field|value|tag)_\d+_/g) ?? [];
}

function rule(path: string, capabilities: string, limits = ''): string {
  return `path "${path}" {\ncapabilities = ${JSON.stringify(capabilities.split(' '))}\n${limits}\n}`;
}
