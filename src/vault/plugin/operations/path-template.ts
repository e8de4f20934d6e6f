import { invalidRequest, type Payload } from '../../../lib/index.ts';
import type { OperationFace } from './operation.ts';

/** Auth methods have their own prefix, so that policies for engines never apply to them. */
export function authMountPath(name: string): string {
  return `auth/${name}`;
}

const splitTemplates = new Map<string, readonly string[]>();

/** Splits a template such as "{mount}/data/{path}" into alternating literals and field names. The result is cached. */
export function templateParts(template: string): readonly string[] {
  let parts = splitTemplates.get(template);
  if (parts === undefined) {
    parts = template.split(/\{(\w+)\}/);
    splitTemplates.set(template, parts);
  }
  return parts;
}

type PathDeclaration = Pick<OperationFace, 'pathTemplate' | 'namedBy'>;

/** All possible templates of an operation's path. */
export function templatesOf({ pathTemplate, namedBy = {} }: PathDeclaration): readonly string[] {
  return [...new Set([pathTemplate, ...Object.values(namedBy)])];
}

/**
 * Chooses the path template by the field with which a request names the thing.
 * @throws StrongroomError `request.invalid` if it names nothing, or uses two fields.
 */
export function templateFor({ pathTemplate, namedBy }: PathDeclaration, request: Payload): string {
  if (namedBy === undefined) return pathTemplate;
  const ways = Object.keys(namedBy);
  const [first, second] = ways.filter((name) => text(request[name]) !== '');
  if (first !== undefined && second === undefined) return namedBy[first] ?? pathTemplate;
  // The handler reports what is missing.
  if (first === undefined && !pathTemplate.includes('{')) return pathTemplate;
  const among = ways.map((name) => `"${name}"`).join(' or ');
  throw invalidRequest(
    `The request must have exactly one target: name it by ${among}${second === undefined ? '' : ', not both'}`,
  );
}

/** Returns a function that computes the path for policies from a request. */
export function pathFinder(
  operation: PathDeclaration & Pick<OperationFace, 'request'>,
): (request: Payload) => string {
  const { pathTemplate, namedBy, request: fields } = operation;
  if (namedBy === undefined) return compileTemplate(pathTemplate, fields);
  const paths = new Map(
    templatesOf(operation).map((template) => [template, compileTemplate(template, fields)]),
  );
  return (request) => paths.get(templateFor(operation, request))?.(request) ?? '';
}

/** Compiles a path template into a function of the request. `absent` supplies the text of missing fields. */
export function compileTemplate(
  template: string,
  fields: OperationFace['request'],
  absent: (field: string) => string = () => '',
): (request: Payload) => string {
  const parts = templateParts(template);
  return (request: Payload) => {
    let path = '';
    for (let at = 0; at < parts.length; at++) {
      const part = parts[at] ?? '';
      if (at % 2 === 0) path += part;
      else {
        const input = text(request[part]) || absent(part);
        path += fields[part]?.folded?.(input) ?? input;
      }
    }
    return path;
  };
}

/** The text of a field in a path. Templates only contain strings and numbers. */
export function text(value: unknown): string {
  return typeof value === 'string' || typeof value === 'number' ? String(value) : '';
}
