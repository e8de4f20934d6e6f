// Logins with a directory: people and groups with awkward names, and the usual ways to find them.
import fc from 'fast-check';
import { type Directory, startDirectory } from '../../../../test/harness/directory.ts';
import {
  declaredBodies,
  LoginMount,
  olderValues,
  tokenValues,
  usually,
} from '../../logins/login-mount.ts';
import { type Area, type Body, marked, type Side } from '../../search/index.ts';
import { Entries, type Group, groups, mappedNames, type Person, people } from './entries.ts';

type Spelling = keyof typeof spellings;

interface Login {
  person: number;
  by: 'own' | 'mail' | 'former';
  spelling: Spelling;
  password: string;
}

export interface Case {
  people: readonly Person[];
  groups: readonly Group[];
  finds: 'binddn' | 'discoverdn' | 'the person';
  groupsBy: keyof typeof groupSearches;
  config: Body;
  /** How the names are spelled in `users/` and `groups/`. */
  mapped: Spelling;
  logins: readonly Login[];
  /** What happens before the last login is renewed. */
  change: Body | 'delete group' | 'delete mapping' | 'delete all';
}

const spellings = {
  exact: (name: string) => name,
  lower: (name: string) => name.toLowerCase(),
  upper: (name: string) => name.toUpperCase(),
  spaced: (name: string) => `${name.replace(' ', '  ')} `,
  decomposed: (name: string) => name.normalize('NFD'),
  starred: (name: string) => `${name.slice(0, 1)}*`,
};

/** Each has the folder that is searched, and the settings for it. */
const groupSearches = {
  default: ['groups', {}],
  member: ['groups', { groupfilter: '(&(objectClass=groupOfNames)(member={{.UserDN}}))' }],
  memberUid: ['groups', { groupfilter: '(memberUid={{ .Username }})', groupattr: 'CN' }],
  number: ['groups', { groupattr: 'gidNumber' }],
  dn: ['groups', { groupattr: 'dn' }],
  absent: ['groups', { groupattr: 'description' }],
  memberOf: ['people', { groupfilter: '(uid={{.Username}})', groupattr: 'memberOf' }],
  'memberOf by DN': ['people', { groupfilter: '(entryDN={{.UserDN}})', groupattr: 'memberOf' }],
} as const;

const PASSWORD = marked('password');
const userValues = {
  userattr: usually('uid', 'UID', 'cn', 'mail'),
  userfilter: fc.constantFrom(
    '({{.UserAttr}}={{.Username}})',
    '(&({{.UserAttr}}={{.Username}})(employeeType=staff))',
    '(&(objectClass=person)({{.UserAttr}}={{.Username}})(!(employeeType=staff)))',
    '(|(uid={{.Username}})(mail={{.Username}}))',
    '(mail={{.Username}}@shop.example)',
    '',
  ),
  username_as_alias: fc.boolean(),
  case_sensitive_names: fc.boolean(),
};
/** The case sets these itself, or they concern the connection or need Active Directory. */
const without = [
  'url',
  'binddn',
  'bindpass',
  'discoverdn',
  'userdn',
  'groupdn',
  'groupfilter',
  'groupattr',
  'certificate',
  'starttls',
  'client_tls_cert',
  'client_tls_key',
  'upndomain',
  'tls_min_version',
  'tls_max_version',
  'connection_timeout',
  'request_timeout',
  'insecure_tls',
  'use_token_groups',
];

export const game: Omit<Area<Case>, 'deliberate'> = {
  async start(tools) {
    const fields = declaredBodies(tools, 'ldap', Object.keys(olderValues));
    const directory = tools.stack.use(await startDirectory());
    await directory.admin.add(`ou=public,${directory.base}`, { objectClass: 'organizationalUnit' });
    const values = { ...tokenValues, ...userValues };
    const declared = await fields('config', { values, without, fieldsMax: 2 });
    const anySpelling = fc.constantFrom(...(Object.keys(spellings) as Spelling[]));
    const login = fc.record<Login>({
      person: fc.nat(2),
      by: usually('own', 'mail', 'former'),
      spelling: fc.oneof(fc.constant('exact'), anySpelling),
      password: usually(PASSWORD, 'wrong', '', `${PASSWORD} `),
    });
    const cases = fc.record<Case>({
      people,
      groups,
      finds: usually('binddn', 'discoverdn', 'the person', 'the person'),
      groupsBy: fc.constantFrom(...(Object.keys(groupSearches) as Case['groupsBy'][])),
      config: fc
        .tuple(declared, fc.oneof(fc.constant({}), fc.record(userValues, { requiredKeys: [] })))
        .map(([first, second]) => ({ ...first, ...second })),
      mapped: usually('exact', 'lower', 'upper'),
      logins: fc.array(login, { minLength: 1, maxLength: 10 }),
      change: fc.oneof(
        await fields('config', {
          values,
          without: [...without, ...Object.keys(userValues)],
        }),
        fc.constantFrom('delete group', 'delete mapping', 'delete all'),
      ),
    });
    return { cases, play: (input, side) => play(input, side, directory) };
  },
};

async function play(input: Case, side: Side, directory: Directory): Promise<void> {
  const base = `ou=${side.id}-${side.name},ou=public,${directory.base}`;
  const entries = new Entries(directory.admin, base);
  side.defer(() => entries.deleteAll());
  await entries.addAll(input.people, input.groups, PASSWORD);
  const mount = new LoginMount(side, await side.auth('ldap'));
  await side.must('POST', `sys/${mount.path}/tune`, {
    user_lockout_config: { lockout_disable: true },
  });
  const config = configOf(input, base, directory);
  const path = `${mount.path}/config`;
  if (!(await side.ask('configure', 'POST', path, config, { about: input.config })).ok) return;
  await addMappings(input, side, mount);
  for (const [at, login] of input.logins.entries()) {
    const about = personOf(input, login);
    const options = { isProbe: at < input.logins.length - 1, about };
    await mount.login(
      `login/${encodeURIComponent(about.typed)}`,
      { password: login.password },
      options,
    );
  }
  const { change } = input;
  if (change === 'delete group') await entries.deleteGroup();
  else if (change === 'delete all') await entries.deleteAll();
  else if (change === 'delete mapping') await side.must('DELETE', `${mount.path}/groups/local`);
  else await side.ask('configure', 'POST', path, change);
  await mount.renew();
}

function configOf({ finds, groupsBy, config }: Case, base: string, directory: Directory): Body {
  const [folder, groupSearch] = groupSearches[groupsBy];
  return {
    url: directory.url,
    userdn: `ou=people,${base}`,
    userattr: 'uid',
    groupdn: `ou=${folder},${base}`,
    ...(finds === 'binddn' && { binddn: directory.root, bindpass: directory.rootPassword }),
    ...(finds === 'discoverdn' && { discoverdn: true }),
    ...groupSearch,
    ...config,
  };
}

/** Gives each person and each name of a group a policy of its own, so that a token shows which of them counted. */
async function addMappings(input: Case, side: Side, mount: LoginMount): Promise<void> {
  const map = (folder: string, name: string, body: Body) => {
    const path = `${mount.path}/${folder}/${encodeURIComponent(spellings[input.mapped](name))}`;
    return side.ask('map', 'POST', path, body, { about: name });
  };
  const own = input.groups.map(({ name }) => name);
  const names = mappedNames(input.groups);
  for (const [at, name] of names.entries()) await map('groups', name, { policies: `group-${at}` });
  for (const [at, { name }] of input.people.entries())
    await map('users', name, { policies: `person-${at}`, groups: at === 0 ? 'Local' : '' });
  await mount.addGroups([...own, 'local']);
}

/** What a login types, and the person's name and groups in the directory. */
function personOf({ people, groups, config }: Case, { person, by, spelling, password }: Login) {
  const renamed = people.findIndex(({ formerName }) => formerName !== '');
  const at = by === 'former' && renamed >= 0 ? renamed : person % people.length;
  const { name = '', groups: indexes = [] } = people[at] ?? {};
  const mail = `Person${at}@Shop.example`;
  const own = { cn: `${name} Smith`, mail }[String(config['userattr'])] ?? name;
  const isByMail = String(config['userfilter']).endsWith('@shop.example)');
  const typed = { own: isByMail ? `Person${at}` : own, mail, former: 'former' }[by];
  return {
    typed: spellings[spelling](typed),
    name: own,
    person: at,
    isRightPassword: password === PASSWORD,
    groups: indexes.flatMap((at) => groups[at] ?? []),
  };
}
