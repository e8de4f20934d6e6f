import { useState } from 'preact/hooks';
import { AssignPolicy } from '../access/held-policies.tsx';
import { FOR_PROGRAMS, taken, unlessMissing } from '../access/logins.ts';
import { policyText } from '../access/policies.ts';
import { AccessPreview, TextChanges } from '../access/policy-preview.tsx';
import { PolicyText } from '../access/policy-text.tsx';
import { type PolicyVersion, PolicyVersions } from '../access/policy-versions.tsx';
import { addressOf, go, setUnsaved } from '../components/address.ts';
import { allowedOf, call, capabilitiesAt, may } from '../components/call.ts';
import { ConfirmButton } from '../components/confirm-button.tsx';
import { FormDialog } from '../components/dialog.tsx';
import { TextField } from '../components/field.tsx';
import { Form } from '../components/form.tsx';
import { Notice, Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { CallError } from '../components/post.ts';
import { Section } from '../components/section.tsx';
import { showToast } from '../components/toast.tsx';
import { useResponse } from '../components/use-response.ts';

const EXAMPLE = `path "secret/data/team/*" {
  capabilities = ["read"]
}
path "secret/metadata/team/*" {
  capabilities = ["list", "read"]
}
# test: allow read on secret/data/team/db
# test: deny update on secret/data/team/db
`;

type PolicyDetails = Awaited<ReturnType<typeof load>>;

/** A change that the user is reviewing. */
interface Proposal {
  readonly title: string;
  readonly button: string;
  readonly text: string;
}

/** The text of a policy with its tests and its history. Without a name, a new policy. */
export function PolicyPage({ path: name }: PageProps) {
  const [loaded, again] = useResponse(() => load(name), []);
  const details = loaded.kind === 'failed' ? undefined : loaded.value;
  const remove = () =>
    call('policy.delete', { name, cas: details?.versions.at(-1)?.version }).then(again);
  return (
    <>
      <PageHead title={name || 'New policy'}>
        {details?.mayDelete && (
          <ConfirmButton verb="Delete" what="the policy" onConfirm={remove}>
            Everybody who has it loses its permissions immediately. You can restore it here.
          </ConfirmButton>
        )}
      </PageHead>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {details !== undefined && <Editing name={name} {...details} onChange={again} />}
    </>
  );
}

function Editing(props: PolicyDetails & { readonly name: string; readonly onChange: () => void }) {
  const { name: input, versions, mayChange, mayAssign, onChange } = props;
  const [assigned, setAssigned] = useState(0);
  const latest = versions.at(-1);
  const saved = latest?.deleted === false ? latest : undefined;
  const [name, setName] = useState(input);
  const [typed, setTyped] = useState<string | undefined>(undefined);
  const [proposal, setProposal] = useState<Proposal | undefined>(undefined);
  const text = typed ?? saved?.policy ?? EXAMPLE;
  const change = (next: string) => {
    setTyped(next);
    setUnsaved(next !== saved?.policy);
  };
  const review = async () => {
    if (input === '' && (await policyText(name)) !== undefined)
      throw taken(`The policy "${name}" already exists`);
    setProposal({ title: `Save the policy ${name}?`, button: 'Save', text });
  };
  const rollBack = ({ version, policy }: PolicyVersion) =>
    setProposal({ title: `Roll back to version ${version}?`, button: 'Roll back', text: policy });
  const save = async (policy: string) => {
    await putOver(name, policy, saved?.version ?? 0, onChange);
    setTyped(policy);
    setUnsaved(false);
    showToast('Saved. The change applies immediately');
    if (input === '') go(addressOf('policy', name));
    else onChange();
  };
  return (
    <>
      {latest?.deleted === true && <Notice kind="warning">This policy was deleted.</Notice>}
      {mayChange ? (
        <Form
          class="panel"
          button="Review and save"
          isReady={name.trim() !== '' && text.trim() !== ''}
          onSubmit={review}
        >
          {input === '' && (
            <TextField
              label="Name"
              name="name"
              value={name}
              onValue={(next) => setName(next.trim())}
              autocapitalize="none"
              required
              autofocus
            />
          )}
          <PolicyText name={name} text={text} onText={change} />
          <p class="hint">
            A comment such as <code># test: allow read on secret/data/team/db</code> is a test. It
            is saved with the policy, and checked while you type.
          </p>
        </Form>
      ) : (
        <>
          <Notice kind="fact">You can read this policy, but not change it.</Notice>
          {saved !== undefined && <PolicyText name={name} text={text} />}
        </>
      )}
      {saved !== undefined && (
        <section>
          <h2>Who has it</h2>
          {mayAssign && <AssignPolicy policy={name} onChange={() => setAssigned(assigned + 1)} />}
          <Section title="Who would lose access without it">
            {() => <AccessPreview key={`${saved.version} ${assigned}`} name={name} text="" />}
          </Section>
        </section>
      )}
      {versions.length > 0 && (
        <PolicyVersions versions={versions} onRollBack={mayChange ? rollBack : undefined} />
      )}
      {proposal !== undefined && (
        <FormDialog
          title={proposal.title}
          button={proposal.button}
          isWide
          onClose={() => setProposal(undefined)}
          onSubmit={() => save(proposal.text)}
        >
          <TextChanges before={saved?.policy ?? ''} after={proposal.text} />
          <AccessPreview key={latest?.version} name={name} text={proposal.text} />
        </FormDialog>
      )}
    </>
  );
}

/** Replaces one version. If there is a newer one, the page loads it, and the user reviews the change again. */
async function putOver(name: string, policy: string, cas: number, reload: () => void) {
  try {
    await call('policy.put', { name, policy, cas });
  } catch (error) {
    if (!(error instanceof CallError) || error.code !== 'policy.check-and-set-mismatch')
      throw error;
    reload();
    throw new CallError({
      code: error.code,
      message:
        'Somebody else has changed this policy meanwhile. Nothing was saved. Review the changes again, because saving replaces their version',
      isFinal: true,
    });
  }
}

async function load(name: string) {
  const path = `sys/policies/acl/${name || 'new'}`;
  const holders = ['identity.putEntityById', 'identity.putGroupById'];
  const [history, rights, writes] = await Promise.all([
    name === '' ? undefined : call('policy.history', { name }).catch(unlessMissing),
    capabilitiesAt([path]),
    allowedOf([...holders, ...FOR_PROGRAMS.map((type) => `${type}.putRole`)]),
  ]);
  const versions = history?.versions ?? [];
  const exists = versions.at(-1)?.deleted === false;
  return {
    versions,
    // The right to a new policy depends on the name that the user will type.
    mayChange:
      name === '' || may(rights, path, 'update') || (!exists && may(rights, path, 'create')),
    mayDelete: exists && !/^default(?:-ceiling)?$/.test(name) && may(rights, path, 'delete'),
    mayAssign: writes.length > 0,
  };
}
