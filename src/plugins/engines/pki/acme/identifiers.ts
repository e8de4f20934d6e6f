import { addressText, readAddress } from '../../../../lib/index.ts';
import type { Identifier } from './acme-records.ts';
import { AcmeProblem, malformed } from './problem.ts';

const IDENTIFIERS_MAX = 100;
/** Matches a host name in lowercase ASCII, as in certificates (RFC 8555 7.1.4). */
const HOST =
  /^(?:\*\.)?(?:[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9])?\.)*[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/;

/** Parses and validates the names in an ACME order. @throws AcmeProblem */
export function identifiersIn(input: unknown): readonly Identifier[] {
  if (!Array.isArray(input) || input.length === 0 || input.length > IDENTIFIERS_MAX)
    throw malformed(`"identifiers" has to be a list of 1 to ${IDENTIFIERS_MAX}`);
  const found = new Map<string, Identifier>();
  for (const item of input as readonly unknown[]) {
    const identifier = identifierOf((item ?? {}) as Readonly<Record<string, unknown>>);
    found.set(identifier.value, identifier);
  }
  return [...found.values()];
}

function identifierOf({ type, value }: Readonly<Record<string, unknown>>): Identifier {
  if (type !== 'dns' && type !== 'ip')
    throw new AcmeProblem('unsupportedIdentifier', 'Identifiers are of type "dns" or "ip"');
  if (typeof value !== 'string') throw malformed('An identifier has no value');
  if (type === 'ip') {
    const address = readAddress(value);
    if (address === undefined) throw malformed('An identifier of type "ip" is not an IP address');
    return { type, value: addressText(address) };
  }
  const host = value.toLowerCase();
  // IP addresses such as "127.0.0.1" look like host names, but need the type "ip".
  if (host.length > 253 || !HOST.test(host) || /(?:^|\.)\d+$/.test(host))
    throw malformed('An identifier of type "dns" is not a host name in ASCII without a final dot');
  return { type, value: host };
}
