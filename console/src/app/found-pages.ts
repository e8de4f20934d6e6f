import { namespaceNow } from '../components/address.ts';
import { allowedOf } from '../components/call.ts';
import { pages } from '../pages.ts';

/** The pages that Ctrl-K offers, each with the other words that people know it by. */
const WORDS: Readonly<Record<string, string>> = {
  '': 'start dashboard overview favourites favorites recent',
  open: 'unwrap wrapped wrapping',
  inventory: 'owners expiring expiry unused stale deleted trash',
  share: 'send wrap one-time link',
  copies: 'destinations integrations github gitlab vercel aws azure google kubernetes',
  databases:
    'db sql postgresql mysql mariadb redis valkey mongodb dynamic static credentials roles',
  certificates: 'pki tls ssl x509 ca certs authority',
  keys: 'transit encrypt decrypt kms',
  ssh: 'otp servers',
  kmip: 'tde scopes vsphere ceph',
  engines: 'mounts enable kv totp kubernetes aws',
  settings: 'configuration roles quotas enforcement history',
  namespaces: 'tenants profiles usage',
  services: 'agents broker proxy services llm mcp rules',
  rotation: 'rotate rotating',
  approvals: 'approve requests review control groups',
  emergencies: 'break glass emergencies',
  people:
    'users members entities identity teams groups programs apps policy policies permissions acl roles administrators offboarding',
  logins: 'logins authentication sso single sign-on oidc ldap jwt approle userpass',
  password: 'change account',
  'second-factor': 'mfa 2fa totp two-factor authenticator',
  nodes: 'cluster health status raft replicas servers',
  seal: 'unseal pkcs11 shares',
  deleted: 'undelete undo trash recycle bin',
  leases: 'renew revoke ttl',
  doctor: 'doctor problems recommended',
  backups: 'snapshots restore',
  audit: 'logs history events activity',
  load: 'quotas rate lockout locked traffic',
};

export interface FoundPage {
  readonly name: string;
  readonly title: string;
  readonly words: readonly string[];
}

/** The pages that the user may use here, whether or not the menu shows them. */
export async function usablePages(): Promise<readonly FoundPage[]> {
  const here = pages.filter(
    ({ name, isOfCluster }) => name in WORDS && (isOfCluster !== true || namespaceNow() === ''),
  );
  const allowed = await allowedOf([...new Set(here.flatMap(({ uses = [] }) => uses))]);
  return here
    .filter(({ uses }) => uses?.some((operation) => allowed.includes(operation)) ?? true)
    .map(({ name, title }) => ({ name, title, words: WORDS[name]?.split(' ') ?? [] }));
}

/** Whether a typed word means one of these. One or two letters must be the whole word, or they would match most pages. */
export function means(typed: string, words: readonly string[]): boolean {
  return words.some((word) => (typed.length < 3 ? word === typed : word.startsWith(typed)));
}
