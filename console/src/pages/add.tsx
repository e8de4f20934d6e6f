import { useState } from 'preact/hooks';
import { AccessFields } from '../access/access-fields.tsx';
import { addPerson, addProgram, addTeam, type ProgramPlatform } from '../access/add.ts';
import { type Access, accessIn, policyFor, unnameable } from '../access/folder-policy.ts';
import type { Invited } from '../access/invitation.ts';
import { InviteLink } from '../access/invite-link.tsx';
import { FOR_PEOPLE, LOGIN_TYPES, type LoginMethod, loginMethods } from '../access/logins.ts';
import { NamesRow } from '../access/names-row.tsx';
import { ownPolicyName } from '../access/policies.ts';
import { grantableEngines, suggestHolders } from '../access/suggest.ts';
import { addressOf, go } from '../components/address.ts';
import { SelectField, TextField } from '../components/field.tsx';
import { Form } from '../components/form.tsx';
import { Notice, Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { showToast } from '../components/toast.tsx';
import { useResponse } from '../components/use-response.ts';
import type { Mount } from '../secret/location.ts';

const TITLES = {
  person: 'Add a person',
  team: 'Add a team',
  program: 'Add a program',
} as const;
type Kind = keyof typeof TITLES;
/** Matches the names that are valid for both policies and logins. */
const NAME = /^[\w.@-]{1,100}$/;

interface Known {
  readonly mounts: readonly Mount[];
  readonly methods: readonly LoginMethod[];
}

/** Adds a person, a team or a program, together with what it may use. */
export function AddPage({ path, query }: PageProps) {
  const [loaded] = useResponse<Known>(async () => {
    const [mounts, methods] = await Promise.all([grantableEngines(), loginMethods()]);
    return { mounts, methods };
  }, []);
  const kind = path === 'team' || path === 'program' ? path : 'person';
  const folder = query.get('folder');
  const isNameable = folder !== null && unnameable(folder) === undefined;
  const start: Access = {
    folders: isNameable ? [{ path: folder, may: 'read' }] : [],
    isAdministrator: kind === 'person' && query.get('as') === 'administrator',
  };
  return (
    <>
      <PageHead title={TITLES[kind]} />
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {loaded.kind === 'here' && <Adding kind={kind} start={start} {...loaded.value} />}
    </>
  );
}

interface Added {
  readonly name: string;
  readonly id: string;
  readonly link: Invited | undefined;
  readonly method: string;
}

function Adding(props: Known & { readonly kind: Kind; readonly start: Access }) {
  const { kind, start, mounts, methods } = props;
  const forPeople = methods.filter(({ type }) => FOR_PEOPLE.includes(type));
  const outside = forPeople.filter(({ type }) => type !== 'userpass');
  const platforms = methods.filter(({ type }) => type === 'kubernetes' || type === 'jwt');
  const [name, setName] = useState('');
  const [method, setMethod] = useState(forPeople[0]?.path ?? '');
  const [platform, setPlace] = useState('');
  const [names, setNames] = useState<readonly string[]>([]);
  const [draft, setDraft] = useState<Draft>({ text: policyFor(start, mounts) });
  const [added, setAdded] = useState<Added | undefined>(undefined);
  const chosen = forPeople.find(({ path }) => path === method);
  const hasPassword = kind === 'person' && (chosen?.type ?? 'userpass') === 'userpass';
  const isNamed = NAME.test(name);
  const user = `auth/${chosen?.path ?? 'userpass'}/users/${name.toLowerCase()}`;
  const passwordAt = hasPassword && isNamed ? user : undefined;
  const text = textFor(draft, passwordAt, mounts);
  const policy = { name: ownPolicyName(kind, name), text };
  if (added !== undefined) return <IsAdded added={added} onMore={() => setAdded(undefined)} />;
  const add = async (typed: (field: string) => string) => {
    if (kind === 'person') {
      const made = await addPerson({ name, method: chosen, known: methods, policy, teams: names });
      setAdded({ ...made, name, method: chosen?.description || chosen?.path || '' });
      setName('');
      setNames([]);
      setDraft({ text: '' });
    } else if (kind === 'team') {
      const from = outside.find(({ path }) => path === platform);
      const members = from === undefined ? names : { method: from, name: typed('group') };
      await addTeam({ name, policy, members });
      showToast(`${name} was added`);
      go(addressOf('team', name));
    } else {
      const where = platformOf(
        platforms.find(({ path }) => path === platform),
        typed,
      );
      const { path: mount } = await addProgram({ name, platform: where, known: methods, policy });
      showToast(`${name} was added`);
      go(addressOf('program', `${mount}/${name.toLowerCase()}`));
    }
  };
  return (
    <Form
      class="panel"
      button={name === '' ? 'Add' : `Add ${name}`}
      isReady={isNamed}
      onSubmit={add}
    >
      <TextField
        label="Name"
        name="name"
        value={name}
        onValue={(next) => setName(next.trim())}
        hint={hintFor(kind, chosen)}
        problem={name === '' || isNamed ? undefined : 'Letters, digits and . _ - @ only'}
        autocapitalize="none"
        required
        autofocus
      />
      {kind === 'person' && forPeople.length > 1 && (
        <SelectField
          label="Login method"
          value={method}
          options={forPeople.map((person) => [
            person.path,
            person.description || LOGIN_TYPES[person.type] || person.path,
          ])}
          onValue={setMethod}
        />
      )}
      {kind === 'program' && platforms.length > 0 && (
        <SelectField
          label="Where it runs"
          value={platform}
          options={[
            ['', 'Anywhere (AppRole)'],
            ...platforms.map(({ path, type }) => [path, nameOfPlatform(type, path)] as const),
          ]}
          onValue={setPlace}
        />
      )}
      {kind === 'program' && platform !== '' && (
        <PlatformFields
          isCluster={platforms.some(
            (loginMethod) => loginMethod.path === platform && loginMethod.type !== 'jwt',
          )}
        />
      )}
      {kind === 'team' && outside.length > 0 && (
        <SelectField
          label="Membership"
          value={platform}
          options={[
            ['', 'People you choose'],
            ...outside.map(
              (loginMethod) =>
                [
                  loginMethod.path,
                  `A group from ${loginMethod.description || loginMethod.path}`,
                ] as const,
            ),
          ]}
          onValue={setPlace}
        />
      )}
      {kind === 'team' && platform !== '' && (
        <TextField
          label="External group name"
          name="group"
          hint="Members of this group join the team when they log in."
          required
          autocapitalize="none"
        />
      )}
      {kind === 'person' && (
        <NamesRow
          label="Teams"
          placeholder="Type a team name"
          names={names}
          suggest={(typed) => suggestHolders('identity.listGroups', typed)}
          onValue={setNames}
        />
      )}
      {kind === 'team' && platform === '' && (
        <NamesRow
          label="Members"
          placeholder="Type a name"
          names={names}
          suggest={(typed) => suggestHolders('identity.listEntities', typed)}
          onValue={setNames}
        />
      )}
      <AccessFields
        kind={kind}
        name={isNamed ? policy.name : ''}
        text={text}
        mounts={mounts}
        onText={(next) => setDraft({ text: next, passwordAt })}
        coming={chosen === undefined ? 'auth/userpass' : undefined}
      />
    </Form>
  );
}

/** The policy as it was last edited, and whose password it was for then. */
interface Draft {
  readonly text: string;
  readonly passwordAt?: string | undefined;
}

/** The rule for the own password follows the name, or it would let the person change somebody else's. */
function textFor(draft: Draft, passwordAt: string | undefined, mounts: readonly Mount[]): string {
  if (passwordAt === draft.passwordAt) return draft.text;
  const access = accessIn(draft.text, mounts);
  if (access !== undefined) return policyFor({ ...access, passwordAt }, mounts);
  const ruleFor = (at: string | undefined) => policyFor({ folders: [], passwordAt: at }, mounts);
  if (draft.passwordAt === undefined) return `${draft.text.trimEnd()}\n\n${ruleFor(passwordAt)}`;
  return draft.text
    .replace(ruleFor(draft.passwordAt), ruleFor(passwordAt))
    .replaceAll(`"${draft.passwordAt}/password"`, `"${passwordAt ?? 'auth/none'}/password"`);
}

function nameOfPlatform(type: string, path: string): string {
  if (type === 'kubernetes') return path === type ? 'Kubernetes' : `Kubernetes: ${path}`;
  return path === 'github' ? 'GitHub Actions' : `JWT: ${path}`;
}

function PlatformFields({ isCluster }: { readonly isCluster: boolean }) {
  if (!isCluster)
    return (
      <TextField
        label="Repository"
        name="repository"
        placeholder="example/shop"
        required
        autocapitalize="none"
      />
    );
  return (
    <>
      <TextField label="Service account" name="account" required autocapitalize="none" />
      <TextField label="Kubernetes namespace" name="namespace" required autocapitalize="none" />
    </>
  );
}

function platformOf(
  method: LoginMethod | undefined,
  typed: (field: string) => string,
): ProgramPlatform {
  if (method === undefined) return { kind: 'anywhere' };
  if (method.type === 'jwt') return { kind: 'github', method, repository: typed('repository') };
  const [account, namespace] = [typed('account'), typed('namespace')];
  return { kind: 'kubernetes', method, account, namespace };
}

function hintFor(kind: string, method: LoginMethod | undefined): string {
  if (kind === 'program') return 'For example, shop or billing-worker.';
  if (kind === 'team') return 'For example, payments.';
  if (method === undefined || method.type === 'userpass') return 'The username they log in with.';
  return `Their username in ${method.description || method.path}.`;
}

function IsAdded({ added, onMore }: { readonly added: Added; readonly onMore: () => void }) {
  const { name, id, link, method } = added;
  return (
    <section class="panel">
      <Notice kind="done">{name} was added.</Notice>
      {link === undefined ? (
        <p>
          {name} can now log in with {method}.
        </p>
      ) : (
        <InviteLink name={name} link={link} />
      )}
      <p class="answers">
        <button type="button" onClick={onMore}>
          Add another person
        </button>
        <a href={addressOf('person', id)}>Open {name}</a>
      </p>
    </section>
  );
}
