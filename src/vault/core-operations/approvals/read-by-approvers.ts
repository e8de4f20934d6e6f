import type { Payload } from '../../../lib/index.ts';
import type { FieldSpec, MessageSpec } from '../../plugin/operations/operation.ts';
import { hideCredentials } from './hide-credentials.ts';

const ADDRESS_FIELD = /^url$|Ur[il]$/;

/** Declares a request for its approvers. Only the fields that they may not read are sensitive. */
export function readByApprovers(spec: MessageSpec): MessageSpec {
  const fields = Object.entries(spec).map(([name, field]): [string, FieldSpec] => {
    const sensitive = field.sensitive === true && field.approversRead !== true;
    return [name, { ...field, sensitive, type: typeFor(field.type) }];
  });
  return Object.fromEntries(fields);
}

/** The fields of a request, without the passwords that people have written into addresses. */
export function withSafeAddresses(payload: Payload, digestOf: (text: string) => string): Payload {
  const fields = Object.entries(payload).map(([name, value]): [string, unknown] => {
    const isAddress = typeof value === 'string' && isAddressField(name);
    return [name, isAddress ? hideCredentials(value, digestOf) : value];
  });
  return Object.fromEntries(fields);
}

export function isAddressField(name: string): boolean {
  return ADDRESS_FIELD.test(name);
}

function typeFor(type: FieldSpec['type']): FieldSpec['type'] {
  if (typeof type !== 'object') return type;
  return 'list' in type ? { list: typeFor(type.list) } : { message: readByApprovers(type.message) };
}
