import type { FieldSpec, Operation } from '../../src/vault/index.ts';
import { type Group, type Message, type Messages, upperFirst } from './collect.ts';
import type { FieldNumbers } from './field-numbers.ts';

const COLUMNS = 100;
const HEAD = `// Made by "npm run generate" from the operations' declarations in src/: change it there.
syntax = "proto3";

package strongroom.v1;
`;

/** The protocol file of one group: its service, and the messages that it was the first to use. */
export function protoFile(group: Group, messages: Messages, numbers: FieldNumbers): string {
  const methods = group.operations.map((operation) => {
    const method = messages.methods.get(operation.name);
    if (method === undefined) throw new Error(`${operation.name} is of no group`);
    return method;
  });
  const used = [
    ...methods.flatMap(({ request, response }) => [request, response]),
    ...messages.of(group.name).flatMap((one) => innerOf(one, messages)),
  ];
  const others = new Set(used.map((one) => one.group).filter((name) => name !== group.name));
  const imports = [...others].sort().map((name) => `import "strongroom/v1/${name}.proto";\n`);
  const calls = methods.map(({ operation, request, response }) => {
    const asked = `${operation.streams === 'request' ? 'stream ' : ''}${request.name}`;
    const answered = `${operation.streams === 'response' ? 'stream ' : ''}${response.name}`;
    return `${comment(operation.summary, '  ')}  rpc ${callOf(operation)}(${asked}) returns (${answered});\n`;
  });
  return [
    HEAD,
    ...(imports.length === 0 ? [] : ['\n', ...imports]),
    '\noption go_package = "strongroom/v1";\n',
    `\n${comment(group.about, '')}service ${upperFirst(group.name)}Service {\n${calls.join('')}}\n`,
    ...messages.of(group.name).map((one) => messageText(one, messages, numbers)),
  ].join('');
}

/** The name of an operation in its service. */
export function callOf({ name }: Operation): string {
  return upperFirst(name.split('.')[1] ?? '');
}

function innerOf(message: Message, messages: Messages): readonly Message[] {
  return Object.values(message.fields).flatMap(({ type }) => {
    const one = typeof type === 'object' && 'list' in type ? type.list : type;
    return typeof one === 'object' && 'message' in one ? [messages.inside(one.message)] : [];
  });
}

function messageText(message: Message, messages: Messages, numbers: FieldNumbers): string {
  const fields = numbers.fieldsOf(message).map(({ name, field, number }) => {
    const isOptional = field.optional === true ? 'optional ' : '';
    const declared = `  ${isOptional}${typeText(field.type, messages)} ${name} = ${number};\n`;
    return comment(field.about, '  ') + declared;
  });
  const former = numbers
    .formerOf(message)
    .map(([name, number]) => `  reserved ${number};\n  reserved "${name}";\n`);
  const body = [...former, ...fields];
  const open = `\nmessage ${message.name} {`;
  return body.length === 0 ? `${open}}\n` : `${open}\n${body.join('')}}\n`;
}

function typeText(type: FieldSpec['type'], messages: Messages): string {
  if (type === 'map') return 'map<string, string>';
  if (typeof type === 'string') return type;
  if ('list' in type) return `repeated ${typeText(type.list, messages)}`;
  return messages.inside(type.message).name;
}

function comment(text: string, indent: string): string {
  if (text === '') return '';
  const lines: string[] = [];
  let line = '';
  for (const word of `${text}${/[.!?]$/.test(text) ? '' : '.'}`.split(' ')) {
    if (line !== '' && indent.length + 3 + line.length + 1 + word.length > COLUMNS) {
      lines.push(line);
      line = '';
    }
    line += line === '' ? word : ` ${word}`;
  }
  return [...lines, line].map((one) => `${indent}// ${one}\n`).join('');
}
