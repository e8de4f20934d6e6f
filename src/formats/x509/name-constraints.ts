import { asciiHost, derInside, derValues, hex, readNetwork } from '../../lib/index.ts';
import { addressBytes } from './alt-names.ts';
import { isSubtreeIn, type NameConstraints, nameForms, type Subtree } from './constrained-names.ts';
import { der, explicit, sequence } from './der-writer.ts';
import { extensionIds } from './object-ids.ts';
import type { Extensions } from './read-certificate.ts';

const PERMITTED = 0xa0;
const EXCLUDED = 0xa1;
const KINDS = ['dns', 'ip', 'email', 'uri'] as const;
/** A minimum distance of 0, which some programs write although it is the default. */
const NO_DISTANCE = '800100';

/** Parses an authority's name constraints; undefined if it may issue for any name. @throws RangeError */
export function nameConstraintsIn(extensions: Extensions): NameConstraints | undefined {
  const found = extensions.get(extensionIds.nameConstraints);
  if (found === undefined) return undefined;
  const lists = derInside(found.value);
  const subtrees = (tag: number): readonly Subtree[] =>
    lists
      .flatMap((list) => (list.tag === tag ? derValues(list.content) : []))
      .flatMap(({ content }) => {
        const [base, ...rest] = derValues(content);
        if (base === undefined) return [];
        const isPlain = rest.every(({ whole }) => hex(whole) === NO_DISTANCE);
        const distances = content.subarray(base.whole.length);
        return [{ tag: base.tag, base: base.content, ...(isPlain ? {} : { distances }) }];
      });
  return { permitted: subtrees(PERMITTED), excluded: subtrees(EXCLUDED) };
}

/** Parses names of each kind. Networks are written as in "10.0.0.0/8". @throws RangeError */
export function subtreesOf(
  names: Partial<Record<(typeof KINDS)[number], readonly string[]>>,
): readonly Subtree[] {
  return KINDS.flatMap((kind) =>
    (names[kind] ?? []).map((name) => ({
      tag: nameForms[kind],
      base: kind === 'ip' ? networkBytes(name) : domainBytes(name),
    })),
  );
}

/** Encodes a domain or mailbox. Certificates have other alphabets in their DNS form, and so do constraints (RFC 5280 7.2). */
function domainBytes(name: string): Uint8Array {
  const [, start = '', domain = ''] = /^(.*@|\.?)(.*)$/s.exec(name) ?? [];
  const ascii = asciiHost(domain);
  if (!/^[!-~]*$/.test(start) || (ascii === '' && domain !== ''))
    throw new RangeError(`${JSON.stringify(name)} cannot be written in ASCII`);
  return Buffer.from(start + ascii);
}

function networkBytes(text: string): Uint8Array {
  const network = readNetwork(text);
  if (network === undefined) throw new RangeError('a network has the form 10.0.0.0/8');
  const address = addressBytes(network.address);
  if (text.includes(':') && address.length === 4) throw new RangeError('write IPv4 with dots only');
  const mask = address.map((_, at) => 0xff00 >> Math.min(8, Math.max(0, network.bits - 8 * at)));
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
  const unique = new Map(common.map((one) => [`${one.tag} ${hex(one.base)}`, one]));
  const permitted = [...unique.values()].sort(
    (x, y) => Number(y.tag === nameForms.dns) - Number(x.tag === nameForms.dns),
  );
  return encodeConstraints({ permitted, excluded: [...a.excluded, ...b.excluded] });
}

export function encodeConstraints({ permitted, excluded }: NameConstraints): Buffer {
  const encode = (number: number, subtrees: readonly Subtree[]) =>
    subtrees.length === 0
      ? []
      : [
          explicit(
            number,
            ...subtrees.map(({ tag, base, distances }) =>
              sequence(der(tag, base), distances ?? new Uint8Array()),
            ),
          ),
        ];
  return sequence(...encode(0, permitted), ...encode(1, excluded));
}
