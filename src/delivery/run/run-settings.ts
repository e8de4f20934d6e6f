import { dirname, resolve } from 'node:path';
import { type Document, isMap, isNode, isScalar, LineCounter, parseDocument } from 'yaml';
import { keepNumberTexts } from '../../formats/yaml/index.ts';
import { homePath, StrongroomError, unknownWord } from '../../lib/index.ts';
import type { RunFile } from './run-file.ts';
import {
  type FieldLocation,
  isVariableName,
  parseFieldLocation,
  parseSecretFields,
  type SecretFields,
  type WantedSecrets,
} from './wanted.ts';

/** How to log in if there is no token. */
export interface LoginSettings {
  readonly method: string;
  /** The auth method's path below `auth/`. */
  readonly path: string;
  /** Parameters of the method, such as `role=shop`. */
  readonly args: readonly string[];
}

/** The settings in `.strongroom.yaml` for one environment. */
export interface RunSettings extends WantedSecrets {
  readonly address?: string;
  /** Absolute path of the CA certificate. */
  readonly caCert?: string;
  readonly namespace?: string;
  /** The program to run. A single text is run by the shell. */
  readonly command?: string | readonly string[];
  /** How long copies may be used while the vault is unavailable, as a duration. */
  readonly offline?: string;
  readonly login?: LoginSettings;
}

type Path = readonly (string | number)[];
type Fault = (at: Path, why: string) => StrongroomError;
type Fields = Readonly<Record<string, unknown>>;

const perEnvironment = [
  'address',
  'caCert',
  'namespace',
  'command',
  'secrets',
  'variables',
  'login',
  'offline',
];
/** Secret parameters of logins. */
const HIDDEN: ReadonlySet<string> = new Set(['jwt', 'secret_id', 'password', 'token']);
const PLACEHOLDER = 'write MOUNT/PATH, such as secret/shop/db';

/**
 * Reads the file of a project.
 *
 * @param requested the environment that the user has named; by default, the one in the file.
 * @throws StrongroomError `config.invalid` with the line. It contains no value, because that may be a misplaced secret.
 */
export function runSettings({ path, text }: RunFile, requested: string | undefined): RunSettings {
  const lines = new LineCounter();
  const document = parseDocument(text, { lineCounter: lines });
  const [broken] = document.errors;
  if (broken !== undefined) {
    const [start] = broken.linePos ?? [];
    const why = broken.code.toLowerCase().replaceAll('_', ' ');
    throw invalid(path, start?.line, `this is not valid YAML (${why})`);
  }
  const fault: Fault = (at, why) => {
    const offset = positionIn(document, at);
    return invalid(path, offset === undefined ? undefined : lines.linePos(offset).line, why);
  };
  keepNumberTexts(document);
  const raw = (document.toJS({ maxAliasCount: 100 }) ?? {}) as unknown;
  const file = fieldsIn(raw, [], [...perEnvironment, 'environment', 'environments'], fault);
  const named = optionalText(file['environment'], ['environment'], fault);
  const environment = requested ?? named;
  const all = mapping(file['environments'], ['environments'], fault);
  const isKnown = environment === undefined || Object.hasOwn(all, environment);
  if (!isKnown && Object.keys(all).length > 0)
    throw fault(['environments'], unknownWord('environment', environment, Object.keys(all)));

  const fill = filler(environment, fault);
  const top = partOf(file, [], fill, fault);
  const own = environment === undefined ? undefined : all[environment];
  if (own === undefined || own === null) return located(top, path);
  const at = ['environments', environment ?? ''];
  const part = partOf(fieldsIn(own, at, perEnvironment, fault), at, fill, fault);
  const together = {
    ...top,
    ...part,
    secrets: [...top.secrets, ...part.secrets],
    variables: { ...top.variables, ...part.variables },
  };
  return located(together, path);
}

/** Position of a name in the document. If it is missing, this is the position of the nearest part above it. */
function positionIn(document: Document, at: Path): number | undefined {
  if (at.length === 0) return undefined;
  const above = document.getIn(at.slice(0, -1), true);
  const pairs = isMap(above) ? above.items : [];
  const name = pairs.find(({ key }) => isScalar(key) && String(key.value) === at.at(-1))?.key;
  const node = name ?? document.getIn(at, true);
  return isNode(node) ? node.range?.[0] : positionIn(document, at.slice(0, -1));
}

type Fill = (text: string, at: Path) => string;

/** Replaces the placeholder for the environment with its name. */
function filler(environment: string | undefined, fault: Fault): Fill {
  return (text, at) => {
    if (!text.includes('{environment}')) return text;
    if (environment !== undefined && /^[\w.-]+$/.test(environment))
      return text.replaceAll('{environment}', environment);
    throw fault(
      at,
      'choose an environment: --environment NAME, STRONGROOM_ENVIRONMENT, or "environment" in this file',
    );
  };
}

function partOf(file: Fields, at: Path, fill: Fill, fault: Fault): RunSettings {
  const textOf = (name: string) => {
    const text = optionalText(file[name], [...at, name], fault);
    return text === undefined ? {} : { [name]: fill(text, [...at, name]) };
  };
  return {
    ...textOf('address'),
    ...textOf('caCert'),
    ...textOf('namespace'),
    ...textOf('offline'),
    ...commandIn(file['command'], [...at, 'command'], fault),
    ...loginIn(file['login'], [...at, 'login'], fill, fault),
    secrets: list(file['secrets'], [...at, 'secrets'], fault).map((item, index) =>
      secretFields(item, [...at, 'secrets', index], fill, fault),
    ),
    variables: variablesIn(file['variables'], [...at, 'variables'], fill, fault),
  };
}

function commandIn(value: unknown, at: Path, fault: Fault): Pick<RunSettings, 'command'> {
  if (value === undefined || value === null) return {};
  if (typeof value === 'string' && value.trim() !== '') return { command: value };
  const words = list(value, at, fault);
  if (words.length === 0) throw fault(at, '"command" is empty');
  return { command: words.map((word, index) => requiredText(word, [...at, index], fault)) };
}

function secretFields(value: unknown, at: Path, fill: Fill, fault: Fault): SecretFields {
  const isPlain = typeof value === 'string';
  const fields = isPlain
    ? { path: value }
    : fieldsIn(value, at, ['path', 'mount', 'prefix', 'upperCase'], fault);
  const path = fill(requiredText(fields['path'], isPlain ? at : [...at, 'path'], fault), at);
  const mount = optionalText(fields['mount'], [...at, 'mount'], fault);
  const location = parseSecretFields(path, mount === undefined ? undefined : fill(mount, at));
  if (location === undefined) throw fault(at, `invalid secret path: ${PLACEHOLDER}`);
  const isUpperCase = fields['upperCase'] ?? false;
  if (typeof isUpperCase !== 'boolean')
    throw fault([...at, 'upperCase'], '"upperCase" must be true or false');
  return { ...location, prefix: optionalText(fields['prefix'], at, fault) ?? '', isUpperCase };
}

function variablesIn(
  value: unknown,
  at: Path,
  fill: Fill,
  fault: Fault,
): Readonly<Record<string, FieldLocation>> {
  const entries = Object.entries(mapping(value, at, fault)).map(([name, text]) => {
    const here = [...at, name];
    if (!isVariableName(name))
      throw fault(here, 'variable names may only contain letters, digits and "_"');
    const location = typeof text === 'string' ? parseFieldLocation(fill(text, here)) : undefined;
    // The text is not repeated, because it may be the secret itself.
    if (location === undefined)
      throw fault(
        here,
        `"${name}" must refer to a field of a secret: write MOUNT/PATH#FIELD, not a value`,
      );
    return [name, location] as const;
  });
  return Object.fromEntries(entries);
}

function loginIn(value: unknown, at: Path, fill: Fill, fault: Fault): Pick<RunSettings, 'login'> {
  if (value === undefined || value === null) return {};
  const { method: named, path, ...input } = mapping(value, at, fault);
  const method = requiredText(named, [...at, 'method'], fault);
  const words = Object.entries(input).map(([name, text]) => {
    const here = [...at, name];
    const written = requiredText(text, here, fault);
    if (HIDDEN.has(name) && !/^(?:@|env:)./.test(written))
      throw fault(
        here,
        `${nameOf(here)} is a secret: refer to a file as @FILE, or to a variable as env:NAME`,
      );
    return `${name}=${fill(written, here)}`;
  });
  const mount = optionalText(path, [...at, 'path'], fault) ?? method;
  return { login: { method, path: mount, args: words } };
}

/** Resolves paths relative to the settings file. */
function located(settings: RunSettings, file: string): RunSettings {
  const { caCert } = settings;
  if (caCert === undefined) return settings;
  const folder = dirname(resolve(file));
  return { ...settings, caCert: resolve(folder, homePath(caCert, folder)) };
}

function mapping(value: unknown, at: Path, fault: Fault): Fields {
  if (value === undefined || value === null) return {};
  if (typeof value === 'object' && !Array.isArray(value)) return value as Fields;
  throw fault(at, `${nameOf(at)} must be a map, with one "name: value" per line`);
}

function fieldsIn(value: unknown, at: Path, known: readonly string[], fault: Fault): Fields {
  const fields = mapping(value, at, fault);
  for (const name of Object.keys(fields)) {
    if (known.includes(name)) continue;
    const here = [...at, name];
    if (name === 'token')
      throw fault(
        here,
        'a token does not belong in a file that others read; use "strongroom login", or "login" here',
      );
    throw fault(here, unknownWord('field', name, known));
  }
  return fields;
}

function list(value: unknown, at: Path, fault: Fault): readonly unknown[] {
  if (value === undefined || value === null) return [];
  if (Array.isArray(value)) return value;
  throw fault(at, `${nameOf(at)} must be a list: begin each line with "- "`);
}

function optionalText(value: unknown, at: Path, fault: Fault): string | undefined {
  return value === undefined || value === null ? undefined : requiredText(value, at, fault);
}

function requiredText(value: unknown, at: Path, fault: Fault): string {
  const text = typeof value === 'number' ? String(value) : value;
  if (typeof text === 'string' && text !== '') return text;
  throw fault(at, `${nameOf(at)} ${value === undefined ? 'is missing' : 'must be a string'}`);
}

function nameOf(at: Path): string {
  const name = at.findLast((part) => typeof part === 'string');
  return name === undefined ? 'the file' : JSON.stringify(name);
}

function invalid(path: string, line: number | undefined, why: string): StrongroomError {
  const position = line === undefined ? '' : ` line ${line}:`;
  return new StrongroomError('config.invalid', `Cannot use ${path}:${position} ${why}`, {
    details: { next: 'fix the file; docs/guides/delivery/run.md lists its fields' },
  });
}
