import { useState } from 'preact/hooks';
import { addressOf } from '../components/address.ts';
import { call, mayAt } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import { Problem } from '../components/notice.tsx';
import { Section } from '../components/section.tsx';
import { Table } from '../components/table.tsx';
import { showToast } from '../components/toast.tsx';
import { useDebounced } from '../components/use-debounced.ts';
import { useAction, useResponse } from '../components/use-response.ts';
import type { Mount } from '../secret/location.ts';
import { AccessFields } from './access-fields.tsx';
import { HeldPolicies } from './held-policies.tsx';
import { type Holder, setHeld } from './holders.ts';
import { letNewApprovers, replacePolicy, unchangedVersion } from './own-policy.ts';
import { type HeldPolicy, ownPolicyName, policyText, type Reached, reachOf } from './policies.ts';
import { AccessPreview } from './policy-preview.tsx';
import { grantableEngines } from './suggest.ts';

/** The policy that belongs to one person, team or program alone. */
interface OwnPolicy {
  readonly kind: 'person' | 'team' | 'program';
  readonly name: string;
  readonly holder: Holder;
}

const PAUSE_MS = 250;

/** What somebody may use and why, with a way to change it. */
export function MayUse(props: {
  readonly kind: OwnPolicy['kind'];
  readonly name: string;
  readonly holder: Holder;
  readonly policies: readonly HeldPolicy[];
  readonly onChange: () => void;
}) {
  const { kind, holder, policies, onChange } = props;
  const own = { kind, holder, name: ownPolicyName(kind, props.name) };
  const held = policies.filter(({ team, login }) => !team && !login).map(({ name }) => name);
  const [loaded, again] = useResponse(async () => {
    const mounts = await grantableEngines();
    const mayHold = held.includes(own.name) || (await mayAt(holder.path, 'update'));
    const mayChange = mayHold && (await mayAt(`sys/policies/acl/${own.name}`, 'update'));
    return { mounts, mayChange, reach: await reachOf(policies, mounts) };
  }, [JSON.stringify(policies)]);
  const [opened, setOpened] = useState<string | undefined>(undefined);
  const { error, run } = useAction();
  if (loaded.kind === 'failed') return <Problem error={loaded.error} />;
  if (loaded.value === undefined) return null;
  const { mounts, mayChange, reach } = loaded.value;
  const change = (name: string) => run(async () => setOpened((await policyText(name)) ?? ''));
  return (
    <section>
      <header class="section-head">
        <h2>Access to secrets</h2>
        {mayChange && (
          <button type="button" onClick={() => change(own.name)}>
            Change
          </button>
        )}
      </header>
      <Problem error={error} />
      <Table
        caption="Access to secrets"
        rows={reach.folders}
        keyOf={keyOf}
        empty="No secrets."
        columns={[
          { title: 'Folder', isName: true, show: ({ path }) => path },
          { title: 'Permission', show: ({ may }) => may },
          { title: 'Source', show: Because },
        ]}
      />
      {reach.unread.length > 0 && (
        <p class="soft">
          You do not have permission to read these policies:{' '}
          {reach.unread.map(({ name }) => name).join(', ')}.
        </p>
      )}
      {reach.others.length > 0 && (
        <details class="others">
          <summary>
            {reach.others.length} other {reach.others.length === 1 ? 'permission' : 'permissions'}
          </summary>
          <Table
            caption="Other permissions"
            rows={reach.others}
            keyOf={keyOf}
            columns={[
              { title: 'Path', isName: true, show: ({ path }) => <code>{path}</code> },
              { title: 'Permission', show: ({ may }) => may },
              { title: 'Source', show: Because },
            ]}
          />
        </details>
      )}
      <HeldPolicies label="Policies" holder={holder} names={held} onChange={onChange} />
      {opened !== undefined && (
        <ChangeAccess
          own={own}
          held={held}
          mounts={mounts}
          before={opened}
          onClose={() => setOpened(undefined)}
          onDone={() => {
            showToast('Saved. The change applies immediately');
            onChange();
            again();
          }}
        />
      )}
    </section>
  );
}

function keyOf({ path, why }: Reached): string {
  return JSON.stringify([path, why]);
}

function Because({ why: { name, team, login } }: Reached) {
  return (
    <>
      {login !== undefined && `login ${login}, `}
      {team !== '' && (
        <>
          team <a href={addressOf('team', team)}>{team}</a>,{' '}
        </>
      )}
      policy <a href={addressOf('policy', name)}>{name}</a>
    </>
  );
}

function ChangeAccess(props: {
  readonly own: OwnPolicy;
  readonly held: readonly string[];
  readonly mounts: readonly Mount[];
  /** The text of the policy when the form was opened. */
  readonly before: string;
  readonly onClose: () => void;
  readonly onDone: () => void;
}) {
  const { own, held, mounts, before, onClose, onDone } = props;
  const [text, setText] = useState(before);
  const settled = useDebounced(text, PAUSE_MS);
  const save = async () => {
    if (text.trim() === '') {
      const cas = await unchangedVersion(own.name, before);
      await setHeld(own.holder, own.name, false);
      await call('policy.delete', { name: own.name, cas });
      return;
    }
    await replacePolicy(own.name, before, text);
    await setHeld(own.holder, own.name, true);
    await letNewApprovers(before, text);
  };
  return (
    <FormDialog
      title="Change access to secrets"
      button="Save"
      isWide
      onClose={onClose}
      onDone={onDone}
      onSubmit={save}
    >
      <AccessFields kind={own.kind} name={own.name} text={text} mounts={mounts} onText={setText} />
      {held.includes(own.name) && settled !== before && (
        <Section title="Who gains and loses access">
          {() => <AccessPreview name={own.name} text={settled} />}
        </Section>
      )}
    </FormDialog>
  );
}
