// Logins with client certificates: roles that trust parts of a hierarchy, and clients that send chains in any order.
import fc from 'fast-check';
import {
  declaredBodies,
  LoginMount,
  olderValues,
  tokenValues,
  usually,
} from '../../logins/login-mount.ts';
import { type Area, type Body, type Side } from '../../search/index.ts';
import {
  type Content,
  certificateOf,
  type Holder,
  nameOf,
  newKey,
  revocationOf,
} from './certificates.ts';
import { authorities, clients, nameRules } from './contents.ts';

type Authority = keyof typeof hierarchy;
/** "client" is the certificate of the last login. */
type Named = Authority | 'client';

export interface Login {
  client: Content;
  issuer: Authority;
  /** The certificates that the client sends behind its own. */
  chain: readonly Authority[];
  role: string;
}

export interface Case {
  authorities: Partial<Record<Authority, Partial<Content>>>;
  config: Body;
  roles: readonly { trusts: readonly Named[]; settings: Body }[];
  revoked: readonly Named[];
  logins: readonly Login[];
  /** The change of the first role before the last login is renewed, with its own certificate (-1) or the first (0). */
  renewal: { change: Body; by: number };
}

/** Each CA with its issuer. `crossed` is `upper`, certified by another root, and `renewed` is `upper` with a new key. */
const hierarchy = {
  root: { name: 'Root', key: 'root', issuer: 'root' },
  other: { name: 'Other', key: 'other', issuer: 'other' },
  upper: { name: 'Upper', key: 'upper', issuer: 'root' },
  crossed: { name: 'Upper', key: 'upper', issuer: 'other' },
  renewed: { name: 'Upper', key: 'renewed', issuer: 'root' },
  lower: { name: 'Lower', key: 'lower', issuer: 'upper' },
} as const;
const AUTHORITIES = Object.keys(hierarchy) as Authority[];

export const game: Omit<Area<Case>, 'deliberate'> = {
  tls: true,
  async start(tools) {
    const fields = declaredBodies(tools, 'cert', ['num_uses']);
    const settings = await fields('certs/{name}', {
      values: {
        ...tokenValues,
        ...olderValues,
        ...nameRules,
        lease: fc.constantFrom(0, 600, 3600),
        display_name: fc.constantFrom('', 'Web Shop', 'a/b'),
      },
      // OCSP needs a responder.
      without: ['certificate', 'ocsp_enabled', 'ocsp_servers_override', 'ocsp_ca_certificates'],
      fieldsMax: 2,
    });
    const rule = fc.oneof(
      ...Object.entries(nameRules).map(([name, values]) => fc.record<Body>({ [name]: values })),
    );
    const role = fc.record({
      trusts: fc.oneof(
        {
          arbitrary: fc.constantFrom<Named[]>(
            ['root'],
            ['root'],
            ['upper'],
            ['upper', 'root'],
            ['client'],
          ),
          weight: 3,
        },
        fc.shuffledSubarray<Named>([...AUTHORITIES, 'client'], { minLength: 1, maxLength: 3 }),
      ),
      settings: fc
        .tuple(settings, fc.oneof(fc.constant({}), rule))
        .map(([first, second]) => ({ ...first, ...second })),
    });
    const login = fc.record({
      client: clients,
      issuer: usually<Authority>('upper', 'root', 'lower', 'lower', 'renewed', 'other'),
      chain: fc.oneof(
        fc.constant<Authority[]>(['upper']),
        fc.shuffledSubarray<Authority>(['lower', 'upper', 'root'], { minLength: 2 }),
        fc.shuffledSubarray(AUTHORITIES),
      ),
      role: usually('', 'r0', 'R0', 'r1', 'none'),
    });
    const cases = fc.record({
      authorities: fc.record({ root: authorities, upper: authorities, lower: authorities }),
      config: await fields('config'),
      roles: fc.array(role, { minLength: 1, maxLength: 2 }),
      revoked: usually<Named[]>(
        [],
        ['client'],
        ['client'],
        ['upper'],
        ['upper'],
        ['lower'],
        ['root'],
      ),
      logins: fc.array(login, { minLength: 1, maxLength: 8 }),
      renewal: fc.record({ change: settings, by: usually(-1, 0) }),
    });
    return { cases, play };
  },
};

const keys = new Map<string, ReturnType<typeof newKey>>();

/** Both sides and all cases use the same keys, so that key ids can be compared. */
function holderOf(content: Content, keyName: string): Holder {
  const key = keys.get(keyName) ?? newKey();
  keys.set(keyName, key);
  return { ...key, name: nameOf(content) };
}

/** Signs the certificates of a case. */
function issue(input: Case) {
  const contentOf = (name: Authority): Content => ({
    subject: [[['CN', hierarchy[name].name]]],
    authority: {},
    ...input.authorities[name],
  });
  const authority = (name: Authority) => holderOf(contentOf(name), hierarchy[name].key);
  const signed = (content: Content, serial: number, holder: Holder, issuer: Holder) => ({
    pem: certificateOf(content, { serial, holder, issuer }),
    key: () => holder.privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
    revocation: () => revocationOf(serial, issuer),
  });
  const clients = input.logins.map(({ client, issuer }, at) =>
    signed(client, 100 + at, holderOf(client, `client ${at}`), authority(issuer)),
  );
  const named = new Map<Named, ReturnType<typeof signed> | undefined>([['client', clients.at(-1)]]);
  for (const [at, name] of AUTHORITIES.entries())
    named.set(
      name,
      signed(contentOf(name), at, authority(name), authority(hierarchy[name].issuer)),
    );
  const bundle = (names: readonly Named[]) => names.map((name) => named.get(name)?.pem).join('');
  const presented = input.logins.map(({ chain }, at) => ({
    certificate: { cert: `${clients[at]?.pem}${bundle(chain)}`, key: clients[at]?.key() ?? '' },
  }));
  return { bundle, presented, revocation: (name: Named) => named.get(name)?.revocation() };
}

async function play(input: Case, side: Side): Promise<void> {
  const { bundle, presented, revocation } = issue(input);
  const mount = new LoginMount(side, await side.auth('cert'));
  await side.must('POST', `${mount.path}/config`, input.config);
  for (const [at, role] of input.roles.entries()) {
    const body = { ...role.settings, certificate: bundle(role.trusts) };
    await side.ask('write role', 'POST', `${mount.path}/certs/r${at}`, body, { about: role });
  }
  for (const name of input.revoked)
    await side.must('POST', `${mount.path}/crls/${name}`, { crl: revocation(name) });
  for (const [at, login] of input.logins.entries()) {
    const options = { ...presented[at], isProbe: at < input.logins.length - 1, about: login };
    await mount.login('login', { name: login.role }, options);
  }
  const { change, by } = input.renewal;
  await side.ask('change role', 'POST', `${mount.path}/certs/r0`, change);
  await mount.renew(presented.at(by));
}
