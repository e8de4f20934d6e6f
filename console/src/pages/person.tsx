import { useState } from 'preact/hooks';
import { changeMembers, type Group } from '../access/add.ts';
import { InviteLink } from '../access/invite-link.tsx';
import { Leaver } from '../access/leaver.tsx';
import { invite, LOGIN_TYPES, type LoginMethod, loginMethods } from '../access/logins.ts';
import { MayUse } from '../access/may-use.tsx';
import { NamesRow } from '../access/names-row.tsx';
import { type HeldPolicy, ownPolicyName } from '../access/policies.ts';
import { nameOfHolder, suggestHolders } from '../access/suggest.ts';
import { call, capabilitiesAt, may } from '../components/call.ts';
import { Dialog } from '../components/dialog.tsx';
import type { ResponseFields } from '../components/messages.ts';
import { Notice, Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { CallError } from '../components/post.ts';
import { Table } from '../components/table.tsx';
import { showToast } from '../components/toast.tsx';
import { useAction, useResponse } from '../components/use-response.ts';

type Alias = Entity['aliases'][number];
type Entity = ResponseFields<'identity.getEntity'>;

interface PersonDetails {
  readonly person: Entity;
  readonly groups: readonly Group[];
  readonly methods: readonly LoginMethod[];
  readonly ofLogins: readonly HeldPolicy[];
  readonly rights: {
    readonly change: boolean;
    /** Whether the user may enable a disabled person again. */
    readonly enable: boolean;
    readonly remove: boolean;
    readonly invite: (alias: Alias) => boolean;
  };
}

/** The page of a person, with what they may use and why. */
export function PersonPage({ path: id }: PageProps) {
  const [loaded, again] = useResponse(() => load(id), []);
  const [isLeaving, setLeaving] = useState(false);
  const details = loaded.kind === 'failed' ? undefined : loaded.value;
  const name = details === undefined ? '' : nameOfHolder(details.person);
  return (
    <>
      <PageHead title={name || 'Person'}>
        {details?.rights.remove === true && !details.person.disabled && (
          <button type="button" class="danger" onClick={() => setLeaving(true)}>
            Offboard
          </button>
        )}
      </PageHead>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {details !== undefined && <Opened {...details} onChange={again} />}
      {isLeaving && <Leaver id={id} name={name} onClose={() => setLeaving(false)} onDone={again} />}
    </>
  );
}

function Opened({
  person,
  groups,
  rights,
  methods,
  ofLogins,
  onChange,
}: PersonDetails & { readonly onChange: () => void }) {
  const [link, setLink] = useState<string | undefined>(undefined);
  const { isDoing, error, run } = useAction();
  const name = nameOfHolder(person);
  const teams = groups.filter(({ id }) => person.directGroupIds.includes(id));
  const policies = [
    ...person.policies.map((policy) => ({ name: policy, team: '' })),
    ...groups.flatMap((group) =>
      group.policies.map((policy) => ({ name: policy, team: group.name })),
    ),
    ...ofLogins,
  ];
  const own = {
    kind: 'person' as const,
    name: ownPolicyName('person', name),
    hold: (items: readonly string[]) =>
      call('identity.putEntityById', { id: person.id, policies: { items } }),
  };
  const enable = () =>
    run(async () => {
      await call('identity.putEntityById', { id: person.id, disabled: false });
      onChange();
    });
  const change = (names: readonly string[]) =>
    run(async () => {
      const had = teams.map((team) => team.name);
      for (const team of names.filter((candidate) => !had.includes(candidate)))
        await changeMembers(team, (ids) => [...ids, person.id]);
      for (const team of had.filter((one) => !names.includes(one)))
        await changeMembers(team, (ids) => ids.filter((entityId) => entityId !== person.id));
      showToast('Saved. The change applies immediately');
      onChange();
    });
  return (
    <>
      {person.disabled && (
        <Notice kind="warning">
          {name} is disabled and cannot log in.{' '}
          {rights.enable && (
            <button type="button" disabled={isDoing} onClick={enable}>
              Re-enable {name}
            </button>
          )}
        </Notice>
      )}
      <MayUse policies={policies} own={rights.change ? own : undefined} onChange={onChange} />
      <section>
        <h2>Teams</h2>
        {rights.change ? (
          <NamesRow
            label="Member of"
            placeholder="Type a team name"
            names={teams.map((team) => team.name)}
            suggest={(text) => suggestHolders('identity.listGroups', text)}
            onValue={change}
          />
        ) : (
          <p>{teams.map((team) => team.name).join(', ') || 'None'}</p>
        )}
        <Problem error={error} />
      </section>
      <section>
        <h2>Login methods</h2>
        <Table
          caption="Login methods"
          rows={person.aliases}
          keyOf={({ id }) => id}
          empty="No login methods yet."
          columns={[
            { title: 'Name', isName: true, show: (alias) => alias.name },
            { title: 'Method', show: (alias) => LOGIN_TYPES[alias.mountType] ?? alias.mountType },
            {
              title: '',
              isRight: true,
              show: (alias) => {
                const method = methods.find(({ path }) => path === bare(alias.mountPath));
                return (
                  rights.invite(alias) &&
                  method !== undefined && (
                    <button
                      type="button"
                      class="quiet"
                      disabled={isDoing}
                      onClick={() =>
                        run(async () => setLink(await invite(method, alias.name, false)))
                      }
                    >
                      Reset password
                    </button>
                  )
                );
              },
            },
          ]}
        />
      </section>
      {link !== undefined && (
        <Dialog title="Password reset link" onClose={() => setLink(undefined)}>
          <p>The old password no longer works.</p>
          <InviteLink name={name} link={link} />
        </Dialog>
      )}
    </>
  );
}

async function load(id: string): Promise<PersonDetails> {
  const person = await call('identity.getEntity', { id });
  const ids = [...new Set([...person.directGroupIds, ...person.inheritedGroupIds])];
  const passwords = person.aliases.map(passwordPath);
  const [entity, policy, leaver] = [
    `identity/entity/id/${id}`,
    'sys/policies/acl/person',
    `sys/leavers/${id}`,
  ];
  const [groups, methods, found] = await Promise.all([
    Promise.all(ids.map((entityId) => call('identity.getGroup', { id: entityId }).catch(() => []))),
    loginMethods(),
    capabilitiesAt([entity, policy, leaver, ...passwords, ...person.aliases.map(userPath)]),
  ]);
  const ofLogins = await Promise.all(
    person.aliases
      .filter((alias) => alias.mountType === 'userpass' && may(found, userPath(alias), 'read'))
      .map(policiesOfLogin),
  );
  return {
    person,
    ofLogins: ofLogins.flat(),
    groups: groups.flat(),
    methods,
    rights: {
      change: !person.disabled && may(found, entity, 'update') && may(found, policy, 'update'),
      enable: person.disabled && may(found, entity, 'update'),
      remove: may(found, leaver, 'update'),
      invite: (alias) =>
        alias.mountType === 'userpass' &&
        !person.disabled &&
        may(found, passwordPath(alias), 'update'),
    },
  };
}

/** A login with a password can have policies of its own. */
async function policiesOfLogin({ mountPath, name: user }: Alias): Promise<readonly HeldPolicy[]> {
  try {
    const { tokenPolicies } = await call('userpass.getUser', { mount: bare(mountPath), user });
    return tokenPolicies.map((name) => ({ name, team: '', login: user }));
  } catch (error) {
    // An alias stays after its login was deleted.
    if (error instanceof CallError && error.code.endsWith('not-found')) return [];
    throw error;
  }
}

function userPath({ mountPath, name }: Alias): string {
  return `auth/${bare(mountPath)}/users/${name}`;
}

function passwordPath(alias: Alias): string {
  return `${userPath(alias)}/password`;
}

/** Strips "auth/" and the slash from a mount path, because some answers write it as "auth/userpass/". */
function bare(mountPath: string): string {
  return mountPath.replace(/^auth\/|\/$/g, '');
}
