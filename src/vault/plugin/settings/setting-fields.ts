import { isPayload, type Payload } from '../../../lib/index.ts';
import { httpNames } from '../messages/http-names.ts';
import { message, nameOfMessage } from '../messages/message.ts';
import type { MessageSpec } from '../operations/operation.ts';
import { text } from '../operations/path-template.ts';
import { type Setting } from './setting.ts';

/** The fields that steer the write or deletion of any setting. */
export const steeringFields = {
  cas: {
    type: 'uint32',
    optional: true,
    inRules: { scope: 'unlisted' },
    about:
      "Only write or delete if this is the current version; 0: only if the setting doesn't exist. Reads ignore it",
  },
} as const;

/** Operations that share a named message must still share it afterwards. */
const extended = new WeakMap<MessageSpec, MessageSpec>();

/** Adds the steering fields that a request lacks. */
export function withSteeringFields<Spec extends MessageSpec>(
  request: Spec,
  setting?: Setting,
): Spec;
export function withSteeringFields(request: MessageSpec, setting: Setting = {}): MessageSpec {
  const { reuseCredentials, resetFields } = weakeningFields;
  const fields = {
    ...request,
    ...steeringFields,
    ...(isBound(setting) && { reuseCredentials }),
    ...(plainRestrictions(request, setting).length > 0 && { resetFields }),
    ...request,
  };
  const name = nameOfMessage(request)?.name;
  if (name === undefined) return fields;
  const named = extended.get(request) ?? message(name, fields);
  extended.set(request, named);
  return named;
}

/** The fields with which a write weakens a protected setting on purpose. */
export const weakeningFields = {
  reuseCredentials: {
    type: 'bool',
    optional: true,
    about:
      'Use the stored credentials with another host, driver or CA, or weaker TLS. It needs `sudo`, and is the default for callers who have that',
  },
  resetFields: {
    type: 'string',
    max: 256,
    optional: true,
    inRules: { scope: 'if-named' },
    about:
      'The restrictions that are empty on purpose, by their HTTP names with commas. Over HTTP, an empty value is enough',
  },
} as const;

/** Whether a write could send the setting's stored credentials to another server. */
export function isBound({ credentials }: Setting): boolean {
  return Object.keys(credentials?.boundTo ?? {}).length > 0;
}

/** Adds `resetFields` for the restrictions that a request empties, because the protocol omits empty values. */
export function withResetFields(
  { request, setting }: { readonly request: MessageSpec; readonly setting?: Setting | undefined },
  sent: Payload,
): Payload {
  if (setting?.restrictions === undefined) return sent;
  const emptied = plainRestrictions(request, setting).filter(([name]) => isEmptied(sent[name]));
  if (emptied.length === 0) return sent;
  const names = emptied.map(([name, spec]) => httpNames(name, spec)[0]);
  return { ...sent, resetFields: [text(sent['resetFields']), ...names].filter(Boolean).join() };
}

function isEmptied(value: unknown): boolean {
  return isPayload(value) ? Object.keys(value).length === 0 : value === '' || value === 0;
}

function plainRestrictions(request: MessageSpec, { restrictions = [] }: Setting) {
  return Object.entries(request).filter(
    ([name, { optional }]) => restrictions.includes(name) && optional !== true,
  );
}
