import { useState } from 'preact/hooks';
import { call, mayAt, unlessDenied } from '../components/call.ts';
import { ComboField, type Suggestion } from '../components/combo-field.tsx';
import { FormDialog } from '../components/dialog.tsx';
import { Problem } from '../components/notice.tsx';
import { showToast } from '../components/toast.tsx';
import { useAction, useResponse } from '../components/use-response.ts';
import { findPrograms, type Holder, identityHolder, programHolder, setHeld } from './holders.ts';
import { NamesRow } from './names-row.tsx';
import { findHolders, justBefore, nameOfHolder } from './suggest.ts';

/** Gives policies to one holder, and takes them away. */
export function HeldPolicies(props: {
  readonly label: string;
  readonly holder: Holder;
  readonly names: readonly string[];
  readonly onChange: () => void;
}) {
  const { label, holder, names, onChange } = props;
  const [mayChange] = useResponse(() => mayAt(holder.path, 'update'), []);
  const { error, run } = useAction();
  const set = (policy: string, isHeld: boolean) =>
    run(async () => {
      await setHeld(holder, policy, isHeld);
      showToast(`${policy} was ${isHeld ? 'added' : 'removed'}`, () => set(policy, !isHeld));
      onChange();
    });
  if (mayChange.kind !== 'here' || !mayChange.value)
    return <p>{`${label}: ${names.join(', ') || 'none'}`}</p>;
  return (
    <>
      <NamesRow
        label={label}
        placeholder="Type a policy name"
        names={names}
        suggest={suggestPolicies}
        onValue={(next, changed) => set(changed, next.includes(changed))}
      />
      <Problem error={error} />
    </>
  );
}

async function suggestPolicies(text: string): Promise<readonly Suggestion[]> {
  const typed = text.toLowerCase();
  const after = justBefore(typed);
  const page = await call('policy.list', { after, limit: 12 }).catch(unlessDenied);
  // Users may know a policy without being allowed to list them.
  return (page?.names ?? [typed])
    .filter((name) => name.startsWith(typed) && name !== '' && name !== 'root')
    .map((value) => ({ value, icon: 'list' }));
}

type Candidate = Suggestion & { readonly holder: Holder };

/** Gives one policy to anybody, or takes it away if they have it. */
export function AssignPolicy(props: { readonly policy: string; readonly onChange: () => void }) {
  const { policy, onChange } = props;
  const [chosen, setChosen] = useState<Candidate & { readonly isHeld: boolean }>();
  const { error, run } = useAction();
  const choose = (one: Candidate) =>
    run(async () => setChosen({ ...one, isHeld: (await one.holder.read()).includes(policy) }));
  const save = async ({ holder, value, isHeld }: NonNullable<typeof chosen>) => {
    await setHeld(holder, policy, !isHeld);
    showToast(`The policy was ${isHeld ? 'taken from' : 'given to'} ${value}`);
    onChange();
  };
  return (
    <>
      <ComboField
        label="Give to or take from"
        placeholder="Type the name of a person, team or program"
        suggest={candidates}
        onPick={(_, one) => choose(one as Candidate)}
      />
      <Problem error={error} />
      {chosen !== undefined && (
        <FormDialog
          title={`${chosen.isHeld ? `Take ${policy} from` : `Give ${policy} to`} ${chosen.value}?`}
          button={chosen.isHeld ? 'Take away' : 'Give'}
          isDangerous={chosen.isHeld}
          onClose={() => setChosen(undefined)}
          onSubmit={() => save(chosen)}
        >
          <p>This applies {chosen.icon === 'program' ? 'from its next login' : 'immediately'}.</p>
        </FormDialog>
      )}
    </>
  );
}

/** The holders with this beginning that the user may list. */
async function candidates(text: string): Promise<readonly Candidate[]> {
  const [people = [], teams = [], programs] = await Promise.all([
    findHolders('identity.listEntities', text, 6).catch(unlessDenied),
    findHolders('identity.listGroups', text, 6).catch(unlessDenied),
    findPrograms(text.toLowerCase()),
  ]);
  const found: Candidate[] = [];
  const add = (value: string, icon: Candidate['icon'], about: string, holder: Holder) =>
    found.push({ value, icon, about, holder });
  for (const one of people) add(nameOfHolder(one), 'person', '', identityHolder('Entity', one.id));
  for (const { name, id } of teams) add(name, 'people', 'team', identityHolder('Group', id));
  for (const { name, method } of programs.slice(0, 6))
    add(name, 'program', method.path, programHolder(method, name));
  return found;
}
