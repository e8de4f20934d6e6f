/** The deliberate differences of roles and of new CAs. */
import type { Deliberate, Difference } from '../../search/index.ts';

/** The names of a request, and of its signing request, as one text. */
function namesIn({ about }: Difference): string {
  const { body = {}, csr = {}, request = {} } = about;
  const { common_name: name, alt_names: others } = body;
  return [name, others, request.common_name, csr.subject, csr.names].join();
}

/** The alternative names that only one side has. */
function onlyOneHas({ at, ours, vault }: Difference): readonly string[] {
  if (at !== 'names') return [];
  return [...ours, ...vault].filter((name) => ours.includes(name) !== vault.includes(name));
}

const ADDRESS = /^(?:IP Address:|DNS:(?:[\d.]+$|.*:))/;
/** A final dot, "_", a label that is too long or begins with "-", a misplaced "*", a number, or blanks. */
const INVALID =
  /\.(?:$|[,/|"])|_|a{64}|(?:^|[,:=])-|\.\*|(?:^|[,:=])(?:4711|010\.1\.2\.3)|Ops @|\*.*\*/;
const hasInvalid = (difference: Difference) => INVALID.test(namesIn(difference));
/** Whether a request has an invalid name, and its role or CA may take it as a text. */
const isFreeText = (one: Difference) =>
  (hasInvalid(one) || /jürgen/.test(namesIn(one))) &&
  (!ofLeaf(one) ||
    String(one.about.role.enforce_hostnames) === 'false' ||
    /disabled/.test(one.about.role.cn_validations));
const isIn = (list: string, text: string) => list.split(' ').includes(text);
const hasContainers = ({ about }: Difference) => /CN=Users\/DC=/.test(about.csr?.subject);
const isVerbatim = ({ label }: Difference) => label.endsWith('sign-verbatim');
const isIntermediate = ({ label }: Difference) => label.endsWith('intermediate');
const ofLeaf = ({ label }: Difference) => /^(?:certificate of )?(?:issue|sign)$/.test(label);

/** Whether a signing request has a limit that `sign-intermediate` keeps. */
const hasLimits = ({ csr, request }: Difference['about']) =>
  /without CAs|constraints|for clients|permitted_|excluded_|max_path_length/.test(
    JSON.stringify([csr?.extensions, request]),
  );

/** Whether our CA has each kind of limit that Vault's has. */
function isNarrower({ at, ours, vault }: Difference): boolean {
  if (at === 'purposes') return vault.length === 0;
  // The path length is the last byte, if there is one.
  if (at === 'basicConstraints') return ours?.length === 16 && (vault.length < 16 || ours < vault);
  if (at !== 'nameConstraints' || ours === undefined) return false;
  const kept = (one: string) => (one.startsWith('permitted') ? one.slice(0, 11) : one);
  return (vault ?? []).every((one: string) => ours.map(kept).includes(kept(one)));
}

export const deliberate: readonly Deliberate[] = [
  {
    request:
      'A name with a final dot or that is otherwise invalid, or a URI that is relative or not ASCII',
    vault: 'writes it into the certificate, or silently leaves it out',
    ours: '400; a common name that may be free text is no alternative name. `_` needs `enforce_hostnames=false`',
    why: 'programs would read the name differently, or reject the certificate',
    matches: (one) =>
      (one.direction === 'we refuse' && /read it differently/.test(one.message)) ||
      (one.direction === 'we allow' &&
        isFreeText(one) &&
        /idna|IA5String|cannot parse|not a valid DNS|\. not allowed/.test(one.vaultMessage)) ||
      (one.at === 'names' &&
        onlyOneHas(one).every((name) => ADDRESS.test(name) || INVALID.test(name)) &&
        hasInvalid(one)),
  },
  {
    request: 'A host name in upper case or another alphabet, in a request, a role or a constraint',
    vault: 'often 400 or 500',
    ours: 'compared and written in its DNS form',
    why: 'both spellings are the same host',
    matches: (one) =>
      one.direction === 'we allow' &&
      (/пример.*IA5String/.test(one.vaultMessage) ||
        (/not allowed by this role/.test(one.vaultMessage) &&
          (/пример|xn--|bücher|straße|Example\.COM/.test(one.vaultMessage) ||
            (/example\.com/.test(one.vaultMessage) &&
              /Example\.COM/.test(one.about.role?.allowed_domains))))),
  },
  {
    request: 'An IP address as a common name, among host names, or as a range of a constraint',
    vault: 'is a host name, or 400',
    ours: 'is an address, which a role must allow as one',
    why: 'some programs take such a host name for the address',
    matches: (one) =>
      (one.at === 'names' &&
        /[\d.]{8}|::/.test(namesIn(one)) &&
        onlyOneHas(one).every((name) => ADDRESS.test(name))) ||
      (one.direction === 'we allow' &&
        /name (?:[\d.]+|\S*::\S+) (?:is )?not|DNS name "[\d.]+"|CIDR address: 10\.1\.2\.3\b(?!\/)/.test(
          one.vaultMessage,
        )) ||
      (/allows no IP addresses/.test(one.message) && /[\d.]{8}|::/.test(namesIn(one))),
  },
  {
    request: '`alt_names` as a JSON list',
    vault: '400',
    ours: 'accepted',
    why: 'each name is checked as in a text with commas',
    matches: ({ direction, vaultMessage }) =>
      direction === 'we allow' && /converting input for field "alt_names"/.test(vaultMessage),
  },
  {
    request: 'A signing request for `CN=ana, CN=Users, DC=corp`, which begins with the person',
    vault: 'issues for `Users`',
    ours: 'issues for `ana`',
    why: "everybody would get the container's name",
    matches: (one) =>
      hasContainers(one) &&
      (/Users/.test(one.vaultMessage) ||
        /[=:]users/i.test(String(one.vault)) ||
        /common name|host name|email address|IP addresses|name constraints/.test(one.message)),
  },
  {
    request: '`not_before_duration=0`, or one that reaches back before the issuer',
    vault: 'backdates by 30 s, or refuses a CA',
    ours: 'backdates as requested',
    why: 'clients check the validity of each certificate in a chain',
    matches: ({ at, ours, vault, about, vaultMessage }) =>
      (at === 'notBefore' &&
        ours > vault &&
        [about.body, about.role].some((body) => body?.not_before_duration === '0s')) ||
      /notBefore before signer/.test(vaultMessage),
  },
  {
    request: '`pem_bundle` with `remove_roots_from_chain` or `pkcs8`',
    vault: 'may ignore them',
    ours: 'follows them',
    why: 'the bundle has what the other fields have',
    matches: ({ at, about, ours, vault }) =>
      at === 'blocks' &&
      about.body.format === 'pem_bundle' &&
      (about.body.private_key_format === 'pkcs8' ||
        (String(about.body.remove_roots_from_chain) === 'true' &&
          ours.length === vault.length - 1)),
  },
  {
    request: 'The names of a request for `sign-verbatim` or `sign-intermediate`',
    vault: 'regroups the subject, and may add, drop or refuse alternative names',
    ours: 'keeps them as they are, if they are taken from the request. Only `skid` overrides its key id',
    why: 'a regrouped subject is another name, and the signer may choose any',
    matches: (one) => {
      const sorted = (name: string) =>
        name
          .split(/\n| \+ /)
          .sort()
          .join();
      const { at, about, ours, vault, vaultMessage } = one;
      if (at === 'issuer')
        return sorted(ours) === sorted(vault) && ours.includes(' + ') && !vault.includes(' + ');
      if (!isVerbatim(one) && !about.body?.use_csr_values) return false;
      if (at === 'keyId') return 'skid' in about.body && vault === '010203';
      if (at === 'subject') return sorted(ours) === sorted(vault);
      if (at === 'names')
        return (
          onlyOneHas(one).every((name) => /^(?:othername|Registered|DirName)/.test(name)) &&
          ('other_sans' in about.body || /UPN/.test(about.csr?.names))
        );
      return hasInvalid(one) && /idna|not allowed by this role|hostname/.test(vaultMessage);
    },
  },
  {
    request: '`sign-verbatim` of a request for a CA',
    vault: '400',
    ours: 'issues a certificate that is no CA, with a warning',
    why: 'it can sign nothing',
    matches: (one) => isVerbatim(one) && /isCA=true/.test(one.vaultMessage),
  },
  {
    request:
      "`sign-verbatim` with a role's `key_usage` or `not_after`, or with an empty `key_usage`",
    vault: 'ignores the role, and allows every usage',
    ours: "applies the role's",
    why: 'its administrator has chosen them',
    matches: (one) =>
      isVerbatim(one) &&
      ((one.at === 'keyUsage' &&
        ('key_usage' in one.about.role || one.about.body.key_usage?.length === 0)) ||
        ('not_after' in one.about.role &&
          (one.at === 'notAfter' ||
            /expir|ttl or not_after/.test(one.message + one.vaultMessage)))),
  },
  {
    request: "A `not_after` beyond the role's `max_ttl`",
    vault: 'issues until then',
    ours: 'shortened, with a warning',
    why: 'the limit would mean nothing',
    matches: ({ at, ours, vault, about: { body, role }, vaultMessage }) =>
      'not_after' in (body ?? {}) &&
      'max_ttl' in (role ?? {}) &&
      ((at === 'notAfter' && ours < vault) || /beyond the expiration/.test(vaultMessage)),
  },
  {
    request: 'A `key_usage` or `ext_key_usage` with only unknown names',
    vault: 'issues without that limit',
    ours: '400',
    why: 'the certificate would allow every usage',
    matches: ({ message }) => /is not known, so certificates would allow every usage/.test(message),
  },
  {
    request: "A CA's `key_usage`",
    vault: 'adds only `DigitalSignature`, and may lose `CertSign` with `use_csr_values`',
    ours: 'adds all, and keeps `CertSign`',
    why: 'the CA gets what its creator asked for, and can sign',
    matches: ({ label, at, vaultMessage, about: { body, csr, request } }) =>
      /parent certificate cannot sign this kind/.test(vaultMessage) ||
      (isIn('root intermediate', label) &&
        isIn('keyUsage isAuthority', at) &&
        (/encipherment|Commitment/.test(`${body.key_usage} ${request?.key_usage}`) ||
          (body.use_csr_values && /signs/.test(csr?.extensions)))),
  },
  {
    request: "A CA's `ttl` beyond the mount's `max_lease_ttl`",
    vault: 'shortened',
    ours: '400 if somebody has set that limit',
    why: 'all its certificates would fail when nobody expects it',
    matches: ({ message }) => /ttl exceeds the max_lease_ttl/.test(message),
  },
  {
    request:
      '`sign-intermediate` of a request with name constraints, a path length or an extended key usage',
    vault: 'may drop them',
    ours: "keeps them beside the signer's",
    why: 'they only narrow what the CA may do',
    matches: (one) =>
      isIntermediate(one) &&
      hasLimits(one.about) &&
      (isNarrower(one) || /in common/.test(one.message)),
  },
  {
    request: 'A name that a CA may not certify for OpenSSL, Go or a certificate login',
    vault: 'asks only Go, and refuses a certificate without alternative names',
    ours: '400 only for such names, and for a constraint that is no domain',
    why: 'clients would reject the certificate, or the constraint would match nothing',
    matches: ({ message, vaultMessage, input }) => {
      const name = /issuer do not permit (.*), so/.exec(message)?.[1];
      if (name === undefined)
        return (
          /a domain has the form/.test(message) || /leaf doesn't have a SAN/.test(vaultMessage)
        );
      const fields = JSON.stringify(input);
      // For Go, a domain of mailboxes or URIs has hosts below it, and a wildcard is just one name.
      return (
        (name.includes('://') && fields.includes('_uri_domains')) ||
        (name.includes('@') && fields.includes('_email_addresses')) ||
        (name.includes('*') && fields.includes('excluded_dns_domains')) ||
        INVALID.test(name) ||
        /^[\d.]+$|::/.test(name) ||
        /"request":\{[^}]*"(?:permitted|excluded)_/.test(fields)
      );
    },
  },
  {
    request: 'Issuing with a role for `any` key type',
    vault: '400',
    ours: "takes the request's `key_type`, as OpenBao does",
    why: 'the role would sign that key, too',
    matches: ({ vaultMessage }) => /key type "any" not allowed for issuing/.test(vaultMessage),
  },
  {
    request: "Active Directory's `ldap:///` URLs in certificates, and templates that cannot work",
    vault: 'refuses the former, and stores the latter',
    ours: 'the other way round',
    why: 'Windows finds its CRLs there',
    matches: ({ message, vaultMessage }) =>
      /invalid UR.*ldap:\/\/\//.test(vaultMessage) || /\{\{.* is not a valid URL/.test(message),
  },
];
