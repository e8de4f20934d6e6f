import { message, nameOfMessage } from '../messages/message.ts';
import type { MessageSpec } from '../operations/operation.ts';

/** The fields that steer the write of any setting. */
export const steeringFields = {
  cas: {
    type: 'uint32',
    optional: true,
    inRules: { scope: 'unlisted' },
    since: '0.4.0',
    about: "Only write if this is the current version; 0: only if the setting doesn't exist",
  },
} as const;

/** Operations that share a named message must still share it afterwards. */
const extended = new WeakMap<MessageSpec, MessageSpec>();

/** Adds the steering fields that a request lacks. */
export function withSteeringFields(request: MessageSpec): MessageSpec {
  const fields = { ...request, ...steeringFields, ...request };
  const name = nameOfMessage(request)?.name;
  if (name === undefined) return fields;
  const named = extended.get(request) ?? message(name, fields);
  extended.set(request, named);
  return named;
}
