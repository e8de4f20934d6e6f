import { asciiHost, invalidRequest } from '../../lib/index.ts';
import type { NameConstraints } from './constrained-names.ts';
import { subtreesOf } from './name-constraints.ts';

type Side = keyof NameConstraints;
type Kind = 'DnsDomains' | 'IpRanges' | 'EmailAddresses' | 'UriDomains';
type ListedConstraints = Readonly<Record<`${Side}${Kind}`, readonly string[]>>;

const DOMAIN = /^[\w-]+(?:\.[\w-]+)*$/;
const MAILBOX = /^[!-?A-~]+@(?!\.)/;

/** Parses name constraints from lists of texts. @throws StrongroomError `request.invalid` */
export function listedConstraints(lists: ListedConstraints): NameConstraints {
  const parse = (side: Side) => {
    const dns = lists[`${side}DnsDomains`];
    const email = lists[`${side}EmailAddresses`];
    const uri = lists[`${side}UriDomains`];
    // An exclusion such as "*.example.com" would match nothing. As a permitted domain, it allows just that wildcard.
    const domains = [
      ...dns.map((one) => (side === 'permitted' ? one.replace(/^\*\./, '') : one)),
      ...uri,
      ...email.map((one) => one.replace(MAILBOX, '')),
    ];
    if (!domains.every((one) => DOMAIN.test(asciiHost(one.replace(/^\./, '')))))
      throw new RangeError('a domain has the form example.com or .example.com');
    return subtreesOf({ dns, email, uri, ip: lists[`${side}IpRanges`] });
  };
  try {
    return { permitted: parse('permitted'), excluded: parse('excluded') };
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw invalidRequest(`Invalid name constraint: ${error.message}`);
  }
}
