import type { FieldSpec, MessageSpec, Operation } from '../../src/vault/index.ts';
import { httpNames, neededRule } from '../../src/vault/index.ts';
import type { Group, Message, Messages } from './collect.ts';
import { innerMessage, snakeCase, upperFirst } from './collect.ts';

const KINDS = { secrets: 'Secrets engines', auth: 'Auth methods', system: 'System' } as const;

/** The index of the API reference, as Markdown for the end of `docs/reference/api-reference.md`. */
export function referenceIndex(groups: readonly Group[]): string {
  const sections = Object.entries(KINDS).map(([kind, title]) => {
    const items = groups
      .filter((group) => group.kind === kind)
      .map(({ name, about }) => `- [${name}](api-reference/${name}.md) ${sentence(about)}\n`);
    return `\n## ${title}\n\n${items.join('')}`;
  });
  return sections.join('');
}

/** The page of one group: the purpose of each operation, the policy that it needs, and its fields. */
export function referencePage(group: Group, messages: Messages): string {
  const service = `The gRPC service is \`${upperFirst(group.name)}Service\`.`;
  const inner = innerMessages(group, messages).map(
    (one) => `\n### ${one.name}\n\n${fieldsTable(one.fields, messages)}`,
  );
  return [
    `# API: ${group.name}\n\n${sentence(group.about)} ${service}\n`,
    ...group.operations.map((one) => operationText(one, messages)),
    inner.length === 0 ? '' : '\n## Messages\n',
    ...inner,
  ].join('');
}

function operationText(operation: Operation, messages: Messages): string {
  const asked = Object.keys(operation.request).length === 0 ? '' : 'Request:\n\n';
  const { revision: _, ...response } = operation.response;
  const answered = Object.keys(response).length === 0 ? '' : 'Response:\n\n';
  return [
    `\n## ${operation.name}\n\n${sentence(operation.summary)} ${rightText(operation)}\n`,
    asked === '' ? '' : `\n${asked}${fieldsTable(operation.request, messages)}`,
    answered === '' ? '' : `\n${answered}${fieldsTable(response, messages)}`,
  ].join('');
}

function rightText(operation: Operation): string {
  if (operation.access === 'anonymous')
    return `Needs no token. Path: \`${operation.pathTemplate}\`.`;
  if (operation.capability === 'none')
    return `Needs no policy, only a token. Path: \`${operation.pathTemplate}\`.`;
  const { pathTemplate, namedBy = {} } = operation;
  const [name] = Object.keys(namedBy);
  const parts = [...pathTemplate.matchAll(/\{(\w+)\}/g)].map(([whole, field]) => [field, whole]);
  const { capabilities = [], path = pathTemplate } =
    neededRule(operation, name ? { [name]: name } : Object.fromEntries(parts)) ?? {};
  const isEither = operation.capability === 'create-or-update';
  const words = capabilities.map((one) => `\`${one}\``).join(isEither ? ' or ' : ' and ');
  const where = operation.rootNamespaceOnly ? ', in the root namespace' : '';
  const paths = new Set([
    name === undefined && parts.length > 0 ? path : pathTemplate,
    ...Object.values(namedBy),
  ]);
  return `Needs ${words} on ${[...paths].map((one) => `\`${one}\``).join(' or ')}${where}.`;
}

function fieldsTable(fields: MessageSpec, messages: Messages): string {
  const rows = Object.entries(fields).map(([name, field]) => [
    namesText(name, field),
    typeText(field, messages),
    field.about.replaceAll('|', '\\|'),
  ]);
  return [['field', 'type', 'description'], ['-', '-', '-'], ...rows]
    .map((cells) => `| ${cells.join(' | ')} |\n`)
    .join('');
}

function namesText(name: string, field: FieldSpec): string {
  const grpc = snakeCase(name);
  const [http = grpc] = httpNames(name, field);
  return http === grpc ? `\`${grpc}\`` : `\`${grpc}\` (HTTP: \`${http}\`)`;
}

function typeText({ type, optional }: FieldSpec, messages: Messages): string {
  const mark = optional === true ? ', optional' : '';
  if (typeof type === 'string') return type + mark;
  const isList = 'list' in type;
  const item = isList ? type.list : type;
  const inner = innerMessage(type);
  const one = typeof item === 'string' ? item : linkTo(messages.inside(inner ?? {}));
  return (isList ? `list of ${one}` : one) + mark;
}

function linkTo({ name }: Message): string {
  return `[${name}](#${name.toLowerCase()})`;
}

/** The messages inside the requests and responses of a group, at any depth. */
function innerMessages({ operations }: Group, messages: Messages): readonly Message[] {
  const found = new Set<Message>();
  const search = (fields: MessageSpec) => {
    for (const { type } of Object.values(fields)) {
      const inner = innerMessage(type);
      if (inner === undefined) continue;
      found.add(messages.inside(inner));
      search(inner);
    }
  };
  for (const { request, response } of operations) [request, response].forEach(search);
  return [...found].sort((one, other) => one.name.localeCompare(other.name));
}

function sentence(text: string): string {
  return /[.!?]$/.test(text) ? text : `${text}.`;
}
