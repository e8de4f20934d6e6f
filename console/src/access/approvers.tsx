import { call } from '../components/call.ts';
import { CheckField, SelectField } from '../components/field.tsx';
import { Notice } from '../components/notice.tsx';
import { useResponse } from '../components/use-response.ts';
import { type FolderAccess, unnameable } from './folder-policy.ts';
import { NamesRow } from './names-row.tsx';
import { suggestHolders } from './suggest.ts';

const COUNTS = [1, 2, 3, 4, 5];

interface Chosen {
  readonly teams: readonly string[];
  readonly count: number;
}

/** Chooses the teams whose members approve, and how many of them must. */
export function Approvers(props: Chosen & { readonly onValue: (chosen: Chosen) => void }) {
  const { teams, count, onValue } = props;
  const [loaded] = useResponse(() => membersOf(teams), [JSON.stringify(teams)]);
  const members = loaded.kind === 'here' && teams.length > 0 ? loaded.value : undefined;
  return (
    <>
      <NamesRow
        label="Approved by"
        placeholder="Type a team name"
        hint="These teams get the permission to see, approve and refuse requests. Nobody can approve their own."
        isRequired
        names={teams}
        suggest={(text) => suggestHolders('identity.listGroups', text)}
        problemOf={unnameable}
        onValue={(next) => onValue({ teams: next, count })}
      />
      <SelectField
        label="Approvals needed"
        value={`${count}`}
        options={[...new Set([...COUNTS, count])].map((one) => [`${one}`, `${one}`])}
        onValue={(next) => onValue({ teams, count: Number(next) })}
      />
      {members !== undefined && members < count && (
        <Notice kind="warning">
          No request can be approved yet, because {teams.join(' and ')}{' '}
          {teams.length === 1 ? 'has' : 'have'} {members} {members === 1 ? 'member' : 'members'}.
        </Notice>
      )}
    </>
  );
}

/** The number of people in these teams; undefined if more may come from subgroups or an auth method. */
async function membersOf(teams: readonly string[]): Promise<number | undefined> {
  const groups = await Promise.all(teams.map((name) => call('identity.getGroup', { name })));
  if (groups.some(({ type, memberGroupIds }) => type === 'external' || memberGroupIds.length > 0))
    return undefined;
  return new Set(groups.flatMap(({ memberEntityIds }) => memberEntityIds)).size;
}

/** Whether access to a folder or role needs approval, and whose. */
export function ApprovalRule(props: {
  readonly folder: FolderAccess;
  readonly onValue: (folder: FolderAccess) => void;
}) {
  const { folder, onValue } = props;
  const { may, approval } = folder;
  return (
    <div class="subform" role="group" aria-label={`Approval for ${folder.path}`}>
      <CheckField
        label="Require approval"
        isChecked={approval !== undefined}
        onValue={(is) =>
          onValue({
            ...folder,
            approval: is ? { teams: [], count: 1, isForChanges: false } : undefined,
          })
        }
      />
      {approval !== undefined && may === 'change' && (
        <SelectField
          label="Required for"
          value={approval.isForChanges ? 'changes' : 'all'}
          options={[
            ['all', 'Reading and changes'],
            ['changes', 'Changes only'],
          ]}
          onValue={(next) =>
            onValue({ ...folder, approval: { ...approval, isForChanges: next === 'changes' } })
          }
        />
      )}
      {approval !== undefined && (
        <Approvers
          teams={approval.teams}
          count={approval.count}
          onValue={(chosen) => onValue({ ...folder, approval: { ...approval, ...chosen } })}
        />
      )}
    </div>
  );
}
