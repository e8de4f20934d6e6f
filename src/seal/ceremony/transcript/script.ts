import { isMap, isScalar, isSeq, LineCounter, type Node, type Pair, parseDocument } from 'yaml';
import { nearestWord, plainLines, StrongroomError } from '../../../lib/index.ts';
import { type DraftTerms, type Fields, readTerms, termNames, type Value } from './draft-terms.ts';
import {
  type ActionName,
  type AuthorityKeyType,
  actionNames,
  actions,
  actionsAnywhere,
  authorityKeyTypes,
  type CeremonyKind,
  ENGINE_HSM,
  isDrafting,
  isOffline,
  kindNames,
  kinds,
  type RoleName,
  roleNames,
  roles,
  rolesNeeded,
} from './kinds.ts';

export interface Role {
  readonly name: RoleName;
  /** How many people have this role. */
  readonly people: number;
  /** How many of them have to be present, and how many of their shares unseal. */
  readonly quorum: number;
  readonly task: string;
}

export interface Step {
  readonly id: string;
  readonly action: ActionName;
  /** The role that has to confirm the result. */
  readonly by: RoleName;
  readonly say: string;
  readonly expect: string;
  /** The slot that the action uses. Empty for all slots. */
  readonly slot: string;
  /** The destination of the action, or empty. */
  readonly to: string;
  /** The file to read. Empty if people name it. */
  readonly file: string;
  /** The digest that the file must have, or empty. */
  readonly sha256: string;
  /** The key of an authority, or empty. */
  readonly key: string;
  /** The type of a new key. Ignored by actions that create none. */
  readonly type: AuthorityKeyType;
  readonly terms: DraftTerms;
}

/** The plan of a ceremony, on which the participants agreed in advance. */
export interface Script {
  readonly kind: CeremonyKind;
  readonly title: string;
  readonly about: string;
  /** Whether the founding turns dual control on. */
  readonly dualControl: boolean;
  readonly roles: readonly Role[];
  readonly steps: readonly Step[];
}

const PEOPLE_MAX = 32;
const STEPS_MAX = 64;
const TEXT_MAX = 4_000;
const NAME = /^[a-z0-9][a-z0-9-]{0,31}$/;
/** Matches names that the vault would mistake for the id of a key. */
const LIKE_AN_ID = /^[0-9a-f]{32}$/;

/**
 * Reads a script from YAML.
 *
 * @param source the name of the script in errors.
 * @throws StrongroomError `ceremony.script-invalid` with the line, and the nearest valid word.
 */
export function parseScript(text: string, source: string): Script {
  const reader = new Reader(plainLines(text), source);
  const top = reader.fields(reader.root, [
    'ceremony',
    'title',
    'about',
    'dualControl',
    'roles',
    'steps',
  ]);
  const kind = reader.word(top.need('ceremony'), kindNames, 'kind of ceremony');
  const script: Script = {
    kind,
    title: reader.text(top.need('title')),
    about: reader.text(top.get('about')),
    dualControl: reader.flag(top.get('dualControl')),
    roles: reader.roles(top.need('roles')),
    steps: reader.items(top.need('steps'), STEPS_MAX).map((node) => reader.step(node)),
  };
  const hasQuorum = script.roles.some(({ name, quorum }) => name === 'custodian' && quorum > 1);
  if (script.dualControl && (kind !== 'found-cluster' || !hasQuorum)) {
    reader.fail(
      top.get('dualControl'),
      '"dualControl" is for "found-cluster" with a quorum of two or more custodians',
    );
  }
  const at = top.need('steps');
  for (const step of script.steps) {
    if (!script.roles.some((role) => role.name === step.by)) {
      reader.fail(at, `step "${step.id}" is for the ${step.by}, and "roles" has none`);
    }
  }
  const ids = script.steps.map((step) => step.id);
  const twice = ids.find((id, index) => ids.indexOf(id) !== index);
  if (twice !== undefined) reader.fail(at, `two steps are called "${twice}"`);
  const missing = missingAction(script);
  if (missing !== undefined) {
    reader.fail(
      at,
      `a ceremony of kind "${kind}" needs a step with "do: ${missing}" there; in this order: ${kinds[kind].join(', ')}`,
    );
  }
  const misplaced = misplacedStep(script);
  if (misplaced !== undefined) reader.fail(at, misplaced);
  return script;
}

/** Returns the first required action that is missing or in the wrong place. */
function missingAction({ kind, steps }: Script): ActionName | undefined {
  let from = 0;
  for (const needed of kinds[kind]) {
    const at = steps.findIndex((step, index) => index >= from && step.action === needed);
    if (at < 0) return needed;
    from = at + 1;
  }
  return undefined;
}

/** Checks that offline steps and those of a cluster are not mixed, and that drafting and signing alternate. */
function misplacedStep(script: Script): string | undefined {
  let hasDraft = false;
  for (const [at, { id, action }] of script.steps.entries()) {
    const isAfterFounding = script.steps.slice(0, at).some((step) => step.action === 'found');
    if (
      action === 'apply-cluster-file' &&
      (!isAfterFounding || at < script.steps.findLastIndex((step) => step.action === action))
    )
      return `step "${id}": a script has one "${action}", after "found"`;
    if (actionsAnywhere.includes(action)) continue;
    const isSigning = action === 'sign-draft';
    if ((isSigning || isDrafting(action)) !== isOffline(script)) {
      return `step "${id}" ${isOffline(script) ? 'needs a cluster' : 'is for an offline root CA'}, unlike a ceremony of kind "${script.kind}"`;
    }
    if (isSigning !== hasDraft) return `step "${id}": each draft is followed by one "sign-draft"`;
    hasDraft = isDrafting(action);
  }
  return hasDraft ? 'the last draft is not followed by "sign-draft"' : undefined;
}

class Reader {
  readonly #lines = new LineCounter();
  readonly #source: string;
  readonly root: Value;

  constructor(text: string, source: string) {
    this.#source = source;
    const document = parseDocument(text, { lineCounter: this.#lines, prettyErrors: false });
    this.root = document.contents;
    const [error] = document.errors;
    if (error !== undefined) this.#failAt(error.pos[0], `it is not YAML: ${error.message}`);
  }

  fail(node: Value, why: string): never {
    return this.#failAt(node?.range?.[0] ?? 0, why);
  }

  /** Reads the fields of a map. An unknown field is an error that suggests the nearest valid name. */
  fields(node: Value, known: readonly string[]): Fields {
    if (!isMap(node)) return this.fail(node, `expected the fields ${known.join(', ')}`);
    const found = new Map<string, Value>();
    for (const { key, value } of node.items as readonly Pair<Node, Node | null>[]) {
      const name = isScalar(key) ? String(key.value) : '';
      if (!known.includes(name)) this.fail(key, `there is no field ${this.#meant(name, known)}`);
      found.set(name, value);
    }
    return {
      get: (name) => found.get(name),
      need: (name) => found.get(name) ?? this.fail(node, `the field "${name}" is missing`),
    };
  }

  text(node: Value): string {
    if (node === undefined) return '';
    const isText = isScalar(node) && ['string', 'number'].includes(typeof node.value);
    if (!isText) return this.fail(node, 'expected a string');
    const text = String(node.value).trim();
    return text.length <= TEXT_MAX ? text : this.fail(node, `it is over ${TEXT_MAX} characters`);
  }

  flag(node: Value): boolean {
    if (node === undefined) return false;
    return isScalar(node) && typeof node.value === 'boolean'
      ? node.value
      : this.fail(node, 'expected true or false');
  }

  word<Word extends string>(node: Value, known: readonly Word[], what: string): Word {
    const text = this.text(node);
    const word = known.find((candidate) => candidate === text);
    return word ?? this.fail(node, `there is no ${what} ${this.#meant(text, known)}`);
  }

  items(node: Value, max: number): readonly Node[] {
    if (!isSeq(node) || node.items.length === 0) return this.fail(node, 'expected a list');
    if (node.items.length > max) return this.fail(node, `it has over ${max} items`);
    return node.items as readonly Node[];
  }

  roles(node: Value): readonly Role[] {
    const fields = this.fields(node, roleNames);
    const found = roleNames.flatMap((name) => {
      const role = fields.get(name);
      return role === undefined ? [] : [this.#role(name, role)];
    });
    for (const needed of rolesNeeded) {
      if (!found.some((role) => role.name === needed)) {
        this.fail(node, `no participant is the ${needed}, who ${roles[needed]}`);
      }
    }
    return found;
  }

  step(node: Node): Step {
    const fields = this.fields(node, [
      'id',
      'do',
      'by',
      'say',
      'expect',
      'slot',
      'to',
      'file',
      'sha256',
      'key',
      'type',
      ...termNames,
    ]);
    const id = this.text(fields.need('id'));
    if (!NAME.test(id)) {
      this.fail(fields.need('id'), 'an id has up to 32 lower-case letters, digits and dashes');
    }
    const action = this.word(fields.need('do'), actionNames, 'action');
    const slot = fields.get('slot');
    const { slot: wants } = actions[action];
    if (slot !== undefined && wants === 'none') this.fail(slot, `"${action}" takes no slot`);
    if (slot === undefined && wants === 'must') {
      this.fail(
        node,
        `"${action}" needs "slot", as it is called in the configuration of the nodes`,
      );
    }
    this.#requireKindOfSlot(slot ?? node, action);
    const to = fields.get('to');
    const takesTo = 'to' in actions[action];
    if (to !== undefined && !takesTo) this.fail(to, `"${action}" takes no "to"`);
    if (to === undefined && takesTo) this.fail(node, `"${action}" needs "to", the other slot`);
    return {
      id,
      action,
      by: this.word(fields.need('by'), roleNames, 'role'),
      say: this.text(fields.need('say')),
      expect: this.text(fields.get('expect')),
      slot: this.text(slot),
      to: this.text(to),
      ...this.#file(action, fields),
      ...this.#authorityKey(node, action, fields),
      terms: this.#terms(action, fields),
    };
  }

  #file(action: ActionName, fields: Fields): Pick<Step, 'file' | 'sha256'> {
    const traits = actions[action];
    const takes = 'file' in traits ? traits.file : undefined;
    if (takes === 'pinned')
      return { file: this.text(fields.need('file')), sha256: this.text(fields.need('sha256')) };
    const extra = [...(takes ? [] : ['file']), 'sha256'].find((name) => fields.get(name));
    if (extra !== undefined) this.fail(fields.get(extra), `"${action}" takes no "${extra}"`);
    return { file: this.text(fields.get('file')), sha256: '' };
  }

  #terms(action: ActionName, fields: Fields): DraftTerms {
    const traits = actions[action];
    const taken: readonly string[] = 'terms' in traits ? traits.terms : [];
    const extra = termNames.find((name) => fields.get(name) !== undefined && !taken.includes(name));
    if (extra !== undefined) this.fail(fields.get(extra), `"${action}" takes no "${extra}"`);
    return readTerms(this, fields, taken);
  }

  #requireKindOfSlot(slot: Value, action: ActionName): void {
    const traits = actions[action];
    const takes = 'ofEngines' in traits ? traits.ofEngines : undefined;
    const isOfEngines = isScalar(slot) && this.text(slot).startsWith(ENGINE_HSM);
    if (isOfEngines && takes === undefined) {
      this.fail(slot, `"${action}" works on slots of the seal, and not on an HSM of "hsms"`);
    }
    if (!isOfEngines && takes === 'must') {
      this.fail(
        slot,
        `"${action}" needs an HSM of "hsms" in the configuration of the nodes, such as "slot: ${ENGINE_HSM}hsm"`,
      );
    }
  }

  #authorityKey(node: Node, action: ActionName, fields: Fields): Pick<Step, 'key' | 'type'> {
    const traits = actions[action];
    const takes = 'key' in traits ? traits.key : undefined;
    const [key, type] = [fields.get('key'), fields.get('type')];
    if (key !== undefined && takes === undefined) this.fail(key, `"${action}" takes no "key"`);
    if (type !== undefined && takes !== 'typed') this.fail(type, `"${action}" takes no "type"`);
    const name = this.text(key);
    if (takes !== undefined && (!NAME.test(name) || LIKE_AN_ID.test(name))) {
      this.fail(
        key ?? node,
        `"${action}" needs "key", its name in the vault: up to 32 lower-case letters, digits and dashes`,
      );
    }
    const [usual] = authorityKeyTypes;
    return {
      key: name,
      type: type === undefined ? usual : this.word(type, authorityKeyTypes, 'type of key'),
    };
  }

  #role(name: RoleName, node: Value): Role {
    const fields = this.fields(node, ['people', 'quorum', 'task']);
    const people = this.count(fields.get('people'), 1, PEOPLE_MAX, 1);
    const task = this.text(fields.get('task'));
    // The default is a majority, such as two of three.
    const usual = Math.floor(people / 2) + 1;
    const quorum = this.count(fields.get('quorum'), 1, people, usual);
    if (name === 'custodian' && people > 1 && quorum === 1) {
      this.fail(fields.get('quorum'), 'one of several custodians could unseal alone');
    }
    return { name, people, quorum, task: task === '' ? roles[name] : task };
  }

  count(node: Value, min: number, max: number, usual: number): number {
    if (node === undefined) return usual;
    const value = isScalar(node) ? Number(node.value) : Number.NaN;
    if (Number.isInteger(value) && value >= min && value <= max) return value;
    return this.fail(node, `expected a whole number from ${min} to ${max}`);
  }

  #meant(word: string, known: readonly string[]): string {
    const near = nearestWord(word, known);
    const text = JSON.stringify(word.slice(0, 64));
    return near === undefined
      ? `${text}: there are ${known.join(', ')}`
      : `${text}: did you mean "${near}"?`;
  }

  #failAt(offset: number, why: string): never {
    const { line } = this.#lines.linePos(offset);
    throw new StrongroomError(
      'ceremony.script-invalid',
      `Cannot use the script ${this.#source}: line ${Math.max(1, line)}: ${why}`,
      { details: { line } },
    );
  }
}
