import { isPayload, type Payload } from '../../../lib/index.ts';
import { durationValues } from '../../policy/parameter-fields.ts';
import { isDuration } from '../messages/http-names.ts';
import type { Operation } from './define-operation.ts';
import type { FieldSpec } from './operation.ts';
import { policyName, spreadParameters } from './request-parameters.ts';

/** The parameters of a request in a policy test, which writes them as in Vault's API or as in the protocol. */
export function testedParameters(operation: Operation, input: Payload): Payload {
  const sent = Object.fromEntries(
    Object.entries(input).map(([name, value]) => [name.toLowerCase(), value]),
  );
  const declared = Object.entries(operation.request);
  const spread = declared.find(([, spec]) => spec.isSpread === true);
  const undeclared = new Map(Object.entries(sent));
  const request: Record<string, unknown> = {};
  for (const [name, spec] of declared) {
    if (spread !== undefined && [spread[0], 'mount', 'path'].includes(name)) continue;
    const at = spec.inRules?.sentAt?.split('.');
    if (at !== undefined) {
      const value = at.reduce<unknown>(
        (inner, key) => (isPayload(inner) ? inner[key] : undefined),
        sent,
      );
      if (value !== undefined) request[name] ??= fromNested(name, spec, value);
      undeclared.delete(at[0] ?? '');
    }
    for (const [written, value] of Object.entries(sent)) {
      const [field] = operation.parameterFields.find(written);
      if (field?.name !== policyName(name)) continue;
      request[name] = field.values?.(value)?.at(-1) ?? value;
      undeclared.delete(written);
    }
  }
  const others = Object.fromEntries(undeclared);
  if (spread === undefined) return { ...others, ...operation.parameters(request) };
  const whole = spread[1].inRules?.scope === undefined ? {} : { [spread[0]]: others };
  return { ...operation.parameters(request), ...whole, ...spreadParameters(others) };
}

function fromNested(name: string, { type, inRules }: FieldSpec, sent: unknown): unknown {
  const sentValue = inRules?.sentValue;
  if (sentValue === undefined) return isDuration(name) ? durationValues(sent)?.[0] : sent;
  // Any other number is a file mode, which clients send as octal text.
  const candidates =
    type === 'bool'
      ? [true]
      : isDuration(name)
        ? [0]
        : type === 'uint32'
          ? [Number(`0o${String(sent)}`)]
          : [];
  return candidates.find((value) => sentValue(value as never, {}) === sent);
}
