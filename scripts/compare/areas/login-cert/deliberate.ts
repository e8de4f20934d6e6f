import { isDeepStrictEqual } from 'node:util';
import { isLike } from '../../../../src/lib/index.ts';
import { hasTwin, ofAllLogins } from '../../logins/deliberate.ts';
import type { Deliberate, Difference } from '../../search/index.ts';
import type { Case, Login } from './play.ts';

type Found = Difference & { readonly input: Case };

/**
 * Matches the differences of a login that a role may judge differently. If the login names no role, another one may
 * then accept it.
 */
const judged =
  (applies: (login: Login, input: Case) => boolean) =>
  ({ label, about, input }: Found): boolean => {
    const isVerdict = ['log in', 'renew'].includes(label);
    const hasChoice = about.role === '' && input.roles.length > 1;
    return about.client !== undefined && (isVerdict || hasChoice) && applies(about, input);
  };

/** The patterns that any role of the case has in these fields, also after its change. */
const patterns = ({ roles, renewal }: Case, ...fields: readonly string[]) =>
  [...roles.map(({ settings }) => settings), renewal.change]
    .flatMap((settings) => fields.flatMap((field) => settings[field] ?? []))
    .map(String)
    .join();

/** Whether one of these patterns matches a name. */
const isAllowed = (name: string, allowed: string) =>
  allowed.split(/,(?! )/).some((pattern) => isLike(pattern, name));

const beginsAtLeaf = ({ client: { subject } }: Login) =>
  subject[0]?.[0]?.[0] === 'CN' && subject[1]?.[0]?.[1] === 'Users';

const commonNames = ({ client }: Login) =>
  client.subject.flat().flatMap(([type, value]) => (type === 'CN' ? value : []));

export const deliberate: readonly Deliberate<Case>[] = [
  ...ofAllLogins,
  {
    request: 'A login with a certificate that has no common name',
    vault: 'refuses it',
    ours: 'names the entity by its only URI, or issues a token without an entity',
    why: 'the role has accepted the certificate, and it shares no entity',
    matches: ({ direction, vaultMessage, about }) =>
      direction === 'we allow' &&
      vaultMessage === 'missing name in alias' &&
      commonNames(about).length === 0,
  },
  {
    request: 'A certificate for `CN=ana, CN=Users, DC=corp`, in this order',
    vault: 'logs in as `Users`',
    ours: 'logs in as `ana`',
    why: 'the people of one container must not share an entity',
    matches: (one) =>
      (one.vault === 'Users' && beginsAtLeaf(one.about)) ||
      judged((login, input) => {
        const allowed = patterns(input, 'allowed_names', 'allowed_common_names');
        const [own = ''] = commonNames(login);
        const isOwnAllowed = isAllowed(own.toLowerCase(), allowed.toLowerCase());
        return (
          beginsAtLeaf(login) && allowed !== '' && (one.direction !== 'we allow' || isOwnAllowed)
        );
      })(one),
  },
  {
    request: 'A certificate whose common name is a SPIFFE ID other than its URIs',
    vault: 'logs in under that name',
    ours: 'counts as one without a common name',
    why: 'CAs and roles check the URI, so the name must not lead to another workload',
    matches: ({ label, vault, about }) =>
      label === 'entity' &&
      commonNames(about).some(
        (name) => name.startsWith('spiffe://') && (vault === name || name !== about.alias),
      ),
  },
  {
    request: 'Certificates whose common names differ only in letter case',
    vault: "share an entity, with the first one's metadata",
    ours: "share an entity, with the latest one's metadata",
    why: 'policies see the certificate that was checked',
    matches: ({ label, at, about, input }) =>
      label === 'entity' &&
      at.startsWith('metadata.') &&
      commonNames(about).some((name) => hasTwin(name, input.logins.flatMap(commonNames))),
  },
  {
    request: 'A certificate login that names no role',
    vault: 'prefers a role that trusts this very certificate',
    ours: 'takes the first role by name that accepts it',
    why: 'the client could name either',
    matches: ({ label, about, input: { roles, logins } }) =>
      label !== 'log in' &&
      about.role === '' &&
      roles[1]?.trusts[0] === 'client' &&
      isDeepStrictEqual(about.client, logins.at(-1)?.client),
  },
  {
    request: 'A role that trusts a single client certificate',
    vault: 'also checks the CAs that the client sends',
    ours: 'checks only that certificate',
    why: 'the client could leave them out',
    matches: ({ direction, vaultMessage, about, input: { roles, logins } }) =>
      direction === 'we allow' &&
      vaultMessage.startsWith("failed to verify client's certificate") &&
      roles.some(({ trusts }) => trusts[0] === 'client') &&
      isDeepStrictEqual(about.client, logins.at(-1)?.client),
  },
  {
    request: 'A role with a certificate that is not for clients',
    vault: '400',
    ours: 'stored with a warning',
    why: 'nobody can log in with it',
    matches: ({ direction, vaultMessage }) =>
      direction === 'we allow' && vaultMessage.startsWith('nonCA certificates should have'),
  },
  {
    request: 'A login with a URI of a subdomain of the host that its CA permits',
    vault: 'logs in',
    ours: '400',
    why: 'a constraint for URIs without a leading dot names one host (RFC 5280 4.2.1.10)',
    matches: (one) =>
      one.direction !== 'we allow' &&
      judged(
        ({ client }, { authorities }) =>
          JSON.stringify(authorities).includes('"permits":"uri:') &&
          String(client.names).includes('//web.shop.example'),
      )(one),
  },
  {
    request: 'A login below a CA with name constraints',
    vault: 'ignores the common name, and refuses a URI without a host under any constraint',
    ours: 'also checks a common name that is a host name, and each name only by its own form',
    why: 'the common name selects the entity, so the CA must be allowed to vouch for it',
    matches: (one) =>
      (one.vaultMessage.includes('URI with empty host') &&
        String(one.about.client?.names).includes('uri:urn:') &&
        !JSON.stringify(one.input.authorities).includes('"uri:')) ||
      judged(
        (login, { authorities }) =>
          one.direction !== 'we allow' &&
          commonNames(login).some((name) => name.includes('.example')) &&
          /permits|excludes/.test(JSON.stringify(authorities)),
      )(one),
  },
  {
    request: "Letter case in a certificate's host names and URIs",
    vault: 'counts in host names, but not in the scheme of a URI',
    ours: 'counts only in URIs',
    why: 'host names have no case (RFC 5280 7.2), and a URI names an entity as it is written',
    matches: judged(({ client: { names = [] } }, input) => {
      const differs = (form: string, ...fields: readonly string[]) => {
        const own = names.filter((name) => name.startsWith(form)).map((name) => name.slice(4));
        const allowed = patterns(input, ...fields);
        return own.some(
          (name) =>
            /WEB|Shop|USER|SPIFFE/.test(`${name}${allowed}`) &&
            isAllowed(name.toLowerCase(), allowed.toLowerCase()),
        );
      };
      return (
        differs('dns', 'allowed_names', 'allowed_dns_sans') || differs('uri', 'allowed_uri_sans')
      );
    }),
  },
  {
    request: 'A client certificate whose key usage does not allow signatures',
    vault: 'logs in',
    ours: '400',
    why: 'keys for encryption are often escrowed, so they prove no identity',
    matches: ({ direction, about }) =>
      direction === 'we refuse' && about.client?.usage === 'encrypt',
  },
  {
    request: 'Renewing a token under `disable_binding`',
    vault: 'checks no certificate',
    ours: 'needs one that the role accepts',
    why: 'a revoked or expired certificate must not keep its token alive',
    matches: ({ label, direction, input }) =>
      label === 'renew' &&
      direction === 'we refuse' &&
      String(input.config['disable_binding']) === 'true',
  },
];
