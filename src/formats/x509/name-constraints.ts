import { derInside, derValues, equalBytes, isNetwork, latin1Text } from '../../lib/index.ts';
import { type AltNames, addressBytes } from './alt-names.ts';
import { der, explicit, sequence } from './der-writer.ts';
import { extensionIds } from './object-ids.ts';
import type { Extensions } from './read-certificate.ts';

/** One subtree of names, with the tag of its kind (RFC 5280 4.2.1.10). */
interface Subtree {
  readonly tag: number;
  readonly base: Uint8Array;
}

/** The names that an authority may issue for. */
export interface NameConstraints {
  readonly permitted: readonly Subtree[];
  readonly excluded: readonly Subtree[];
}

const PERMITTED = 0xa0;
const EXCLUDED = 0xa1;
const tags = { email: 0x81, dns: 0x82, uri: 0x86, ip: 0x87 } as const;

/** Parses an authority's name constraints; undefined if it may issue for any name. @throws RangeError */
export function nameConstraintsIn(extensions: Extensions): NameConstraints | undefined {
  const found = extensions.get(extensionIds.nameConstraints);
  if (found === undefined) return undefined;
  const lists = derInside(found.value);
  const subtrees = (tag: number): readonly Subtree[] =>
    derValues(lists.find((list) => list.tag === tag)?.content ?? new Uint8Array()).flatMap(
      ({ content }) => {
        const [base] = derValues(content);
        return base === undefined ? [] : [{ tag: base.tag, base: base.content }];
      },
    );
  return { permitted: subtrees(PERMITTED), excluded: subtrees(EXCLUDED) };
}

/** Parses names of each kind. Networks are written as in "10.0.0.0/8". @throws RangeError */
export function subtreesOf(
  names: Partial<Record<keyof typeof tags, readonly string[]>>,
): readonly Subtree[] {
  return (['dns', 'ip', 'email', 'uri'] as const).flatMap((kind) =>
    (names[kind] ?? []).map((name) => ({
      tag: tags[kind],
      base: kind === 'ip' ? networkBytes(name) : Buffer.from(name, 'latin1'),
    })),
  );
}

function networkBytes(network: string): Uint8Array {
  if (!isNetwork(network)) throw new RangeError('a network has the form 10.0.0.0/8');
  const [text = '', prefix = '128'] = network.split('/');
  const address = addressBytes(text);
  if (text.includes(':') && address.length === 4) throw new RangeError('write IPv4 with dots only');
  const mask = address.map((_, at) => 0xff00 >> Math.min(8, Math.max(0, Number(prefix) - 8 * at)));
  return Buffer.concat([address.map((byte, at) => byte & (mask[at] ?? 0)), mask]);
}

/** Encodes constraints that allow only what both allow; undefined if they have no name of some kind in common. */
export function commonConstraints(a: NameConstraints, b: NameConstraints): Buffer | undefined {
  const allowedBy = (own: readonly Subtree[], others: readonly Subtree[]) =>
    own.filter((one) => {
      const limits = others.filter(({ tag }) => tag === one.tag);
      return limits.length === 0 || limits.some(({ base }) => isSubtreeIn(one, base));
    });
  const common = [...allowedBy(a.permitted, b.permitted), ...allowedBy(b.permitted, a.permitted)];
  // A kind of name without a permitted subtree would be unlimited.
  if (a.permitted.some((one) => !common.some(({ tag }) => tag === one.tag))) return undefined;
  const unique = new Map(common.map((one) => [`${one.tag} ${latin1Text(one.base)}`, one]));
  const permitted = [...unique.values()].sort(
    (x, y) => Number(y.tag === tags.dns) - Number(x.tag === tags.dns),
  );
  return encodeConstraints({ permitted, excluded: [...a.excluded, ...b.excluded] });
}

function isSubtreeIn({ tag, base }: Subtree, outer: Uint8Array): boolean {
  if (equalBytes(base, outer)) return true;
  if (tag === tags.ip) {
    const half = base.length / 2;
    const isNarrower = outer
      .subarray(half)
      .every((mask, at) => (mask & (base[half + at] ?? 0)) === mask);
    return isNarrower && isAddressIn(base.subarray(0, half), outer);
  }
  const name = latin1Text(base);
  const domain = latin1Text(outer);
  // For mailboxes and URIs, a domain without a leading dot is one host.
  if (tag === tags.dns || domain.startsWith('.')) return isHostIn(name, domain);
  return tag === tags.email && name.endsWith(`@${domain}`);
}

export function encodeConstraints({ permitted, excluded }: NameConstraints): Buffer {
  const encode = (number: number, subtrees: readonly Subtree[]) =>
    subtrees.length === 0
      ? []
      : [explicit(number, ...subtrees.map(({ tag, base }) => sequence(der(tag, base))))];
  return sequence(...encode(0, permitted), ...encode(1, excluded));
}

/** Returns the first name that an authority's constraints forbid; undefined if there is none. */
export function forbiddenName(
  { permitted, excluded }: NameConstraints,
  { dns, emails, uris, ips }: AltNames,
): string | undefined {
  const isForbidden = (tag: number, isIn: (base: Uint8Array) => boolean): boolean => {
    const covers = (subtree: Subtree) => subtree.tag === tag && isIn(subtree.base);
    // A kind of name is only limited if some permitted subtree is of that kind.
    const isLimited = permitted.some((subtree) => subtree.tag === tag);
    return excluded.some(covers) || (isLimited && !permitted.some(covers));
  };
  return (
    dns.find((name) => isForbidden(tags.dns, (base) => isHostIn(name, latin1Text(base)))) ??
    emails.find((name) => isForbidden(tags.email, (base) => isEmailIn(name, latin1Text(base)))) ??
    uris.find((uri) => isForbidden(tags.uri, (base) => isHostIn(hostOf(uri), latin1Text(base)))) ??
    ips.find((ip) => isForbidden(tags.ip, (base) => isAddressIn(addressBytes(ip), base)))
  );
}

/** Whether a host is within a name constraint. A constraint that begins with a dot covers only the hosts below it. */
function isHostIn(host: string, base: string): boolean {
  const [name, domain] = [host.toLowerCase(), base.toLowerCase()];
  if (domain === '') return true;
  return domain.startsWith('.')
    ? name.endsWith(domain)
    : name === domain || name.endsWith(`.${domain}`);
}

function isEmailIn(email: string, base: string): boolean {
  const at = email.lastIndexOf('@');
  const host = email.slice(at + 1);
  if (!base.includes('@')) return isHostIn(host, base);
  const baseAt = base.lastIndexOf('@');
  const isSameHost = host.toLowerCase() === base.slice(baseAt + 1).toLowerCase();
  return isSameHost && email.slice(0, at) === base.slice(0, baseAt);
}

const hostOf = (uri: string): string => /^[^/]*\/\/(?:[^/?#@]*@)?([^/?#:]*)/.exec(uri)?.[1] ?? '';

/** Whether an IP address is within a name constraint, which is an address followed by its mask. */
export function isAddressIn(address: Uint8Array, base: Uint8Array): boolean {
  if (base.length !== 2 * address.length) return false;
  return address.every((byte, at) => {
    const mask = base[address.length + at] ?? 0;
    return (byte & mask) === ((base[at] ?? 0) & mask);
  });
}
