import { changeMembers, type Group } from '../access/add.ts';
import { identityHolder } from '../access/holders.ts';
import { MayUse } from '../access/may-use.tsx';
import { nameOfHolder, suggestHolders } from '../access/suggest.ts';
import { addressOf, go } from '../components/address.ts';
import { call, capabilitiesAt, may } from '../components/call.ts';
import { ComboField } from '../components/combo-field.tsx';
import { ConfirmButton } from '../components/confirm-button.tsx';
import { Icon } from '../components/icon.tsx';
import { Notice, Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { CallError } from '../components/post.ts';
import { showToast } from '../components/toast.tsx';
import { useAction, useResponse } from '../components/use-response.ts';

const MEMBERS_MAX = 200;

interface Named {
  readonly id: string;
  readonly name: string;
  /** The name that people know. */
  readonly label: string;
  /** The person belongs to a namespace above, so only their id is known here. */
  readonly isOuter?: boolean;
}
interface TeamDetails {
  readonly team: Group;
  readonly members: readonly Named[];
  readonly rights: { readonly change: boolean; readonly remove: boolean };
}

/** A team with its members. In the API and in policies, it is a group. */
export function TeamPage({ path: name }: PageProps) {
  const [loaded, again] = useResponse(() => load(name), []);
  const remove = async (id: string) => {
    await call('identity.deleteGroup', { id });
    showToast(`${name} was deleted`);
    go(addressOf('people', '', { show: 'teams' }));
  };
  const details = loaded.kind === 'failed' ? undefined : loaded.value;
  return (
    <>
      <PageHead title={name}>
        {details?.rights.remove === true && (
          <ConfirmButton verb="Delete" what="the team" onConfirm={() => remove(details.team.id)}>
            Its members immediately lose the team’s permissions. Their accounts are not removed.
          </ConfirmButton>
        )}
      </PageHead>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {details !== undefined && <Opened {...details} onChange={again} />}
    </>
  );
}

function Opened({
  team,
  members,
  rights,
  onChange,
}: TeamDetails & { readonly onChange: () => void }) {
  const { error, run } = useAction();
  const { id, name, memberEntityIds: ids } = team;
  const isExternal = team.type === 'external';
  const isChangeable = rights.change && !isExternal && ids.length <= MEMBERS_MAX;
  const setMember = async (member: string, isMember: boolean) => {
    const change = (now: readonly string[]) =>
      isMember ? [...now, member] : now.filter((one) => one !== member);
    await changeMembers(name, change, 'id');
    onChange();
  };
  return (
    <>
      <MayUse
        policies={team.policies.map((policy) => ({ name: policy, team: '' }))}
        kind="team"
        name={name}
        holder={identityHolder('Group', id)}
        onChange={onChange}
      />
      <section>
        <h2>Members</h2>
        {isExternal && (
          <Notice kind="fact">
            Membership comes from an external group, and is updated at each login.
          </Notice>
        )}
        {isChangeable && (
          <ComboField
            label="Add a member"
            placeholder="Type a name"
            suggest={async (text) =>
              (await suggestHolders('identity.listEntities', text)).filter(
                ({ value }) => !members.some((member) => member.name === value),
              )
            }
            onPick={(one) =>
              run(async () => {
                const found = await call('identity.getEntity', { name: one });
                await setMember(found.id, true);
              })
            }
          />
        )}
        <Problem error={error} />
        {ids.length === 0 && <p class="empty">No members yet.</p>}
        <ul class="rows">
          {members.map((member) => (
            <li key={member.id} class="picked-row">
              <Icon name="person" />
              {member.isOuter ? (
                <span class="path">{member.label} (of a namespace above)</span>
              ) : (
                <a class="path" href={addressOf('person', member.id)}>
                  {member.label}
                </a>
              )}
              {isChangeable && (
                <button
                  type="button"
                  class="icon-only"
                  aria-label={`Remove ${member.label} from the team`}
                  onClick={() =>
                    run(async () => {
                      await setMember(member.id, false);
                      showToast(`${member.label} was removed from the team`, () =>
                        run(() => setMember(member.id, true)),
                      );
                    })
                  }
                >
                  <Icon name="close" />
                </button>
              )}
            </li>
          ))}
        </ul>
        {ids.length > members.length && (
          <p class="soft">And {ids.length - members.length} others.</p>
        )}
      </section>
    </>
  );
}

async function load(name: string): Promise<TeamDetails> {
  const team = await call('identity.getGroup', { name });
  const group = `identity/group/id/${team.id}`;
  const [members, found] = await Promise.all([
    Promise.all(
      team.memberEntityIds.slice(0, MEMBERS_MAX).map((id) =>
        call('identity.getEntity', { id }).then(
          (entity) => ({ id, name: entity.name, label: nameOfHolder(entity) }),
          (error: unknown) => {
            const isOuter = error instanceof CallError && error.code === 'identity.not-found';
            return { id, name: id, label: id, isOuter };
          },
        ),
      ),
    ),
    capabilitiesAt([group]),
  ]);
  return {
    team,
    members: members.sort((a, b) => a.label.localeCompare(b.label)),
    rights: { change: may(found, group, 'update'), remove: may(found, group, 'delete') },
  };
}
