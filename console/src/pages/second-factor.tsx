import { useState } from 'preact/hooks';
import { call, capabilitiesAt, may } from '../components/call.ts';
import { CodeField, wrongCodeAt } from '../components/code-field.tsx';
import { Dialog, FormDialog } from '../components/dialog.tsx';
import { Form } from '../components/form.tsx';
import type { ResponseFields } from '../components/messages.ts';
import { Notice, Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import { State } from '../components/state.tsx';
import { Table } from '../components/table.tsx';
import { showToast } from '../components/toast.tsx';
import { useResponse } from '../components/use-response.ts';
import { OfferedKey } from '../qr/offered-key.tsx';

type Method = ResponseFields<'mfa.listOwn'>['methods'][number];

/** The user's own one-time codes, which they can set up and remove. */
export function SecondFactorPage() {
  const [loaded, again] = useResponse(load, []);
  const [chosen, setChosen] = useState<Method | undefined>(undefined);
  const dialog = { onClose: () => setChosen(undefined), onDone: again };
  return (
    <>
      <PageHead title="Second factor" />
      <p class="soft">
        An authenticator app on your phone shows a new code every 30 seconds. Where a code is
        required, your password alone is not enough to log in.
      </p>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {loaded.kind !== 'failed' && loaded.value !== undefined && (
        <Table
          caption="One-time codes"
          rows={loaded.value.methods}
          keyOf={({ id }) => id}
          empty="One-time codes are not enabled here. Ask an administrator to add an MFA method."
          columns={[
            { title: 'Codes for', isName: true, show: nameOf },
            { title: 'State', show: (factor) => <MethodState method={factor} /> },
            {
              title: '',
              isRight: true,
              show: (factor) =>
                (factor.hasKey ? loaded.value?.mayRemove : loaded.value?.maySetUp) && (
                  <button
                    type="button"
                    aria-label={`${factor.hasKey ? 'Remove' : 'Set up'} codes for ${nameOf(factor)}`}
                    onClick={() => setChosen(factor)}
                  >
                    {factor.hasKey ? 'Remove' : 'Set up'}
                  </button>
                ),
            },
          ]}
        />
      )}
      {chosen?.hasKey === false && <SetUp method={chosen} {...dialog} />}
      {chosen?.hasKey === true && <Remove method={chosen} {...dialog} />}
    </>
  );
}

/** Reads the user's second-factor methods, and what policies allow them to change. */
async function load() {
  const own = (verb: string) => `identity/mfa/own/${verb}`;
  const [{ methods }, rights] = await Promise.all([
    call('mfa.listOwn'),
    capabilitiesAt(['offer', 'prove', 'remove'].map(own)),
  ]);
  const mayDo = (verb: string) => may(rights, own(verb), 'update');
  return { methods, maySetUp: mayDo('offer') && mayDo('prove'), mayRemove: mayDo('remove') };
}

function nameOf({ name, issuer }: Method): string {
  return name || issuer;
}

function MethodState({ method: { hasKey, isNeeded } }: { readonly method: Method }) {
  return (
    <span class="states">
      <State kind={hasKey ? 'good' : isNeeded ? 'warning' : 'plain'}>
        {hasKey ? 'Set up' : 'Not set up'}
      </State>
      {isNeeded && <State kind="plain">Required to log in</State>}
    </span>
  );
}

interface DialogProps {
  readonly method: Method;
  readonly onClose: () => void;
  readonly onDone: () => void;
}

/** Sets up a one-time code. The key is only activated by a code from the app, so closing early does no harm. */
function SetUp({ method, onClose, onDone }: DialogProps) {
  const { id: methodId } = method;
  const [loaded] = useResponse(() => call('mfa.offerOwn', { methodId }), [methodId]);
  const [code, setCode] = useState('');
  const prove = async () => {
    await call('mfa.proveOwn', { methodId, code });
    onClose();
    onDone();
    showToast('Your one-time codes are set up');
  };
  const url = loaded.kind === 'here' ? loaded.value.url : '';
  return (
    <Dialog title={`Set up codes for ${nameOf(method)}`} onClose={onClose}>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {url !== '' && (
        <>
          <OfferedKey url={url} />
          <Form button="Finish" onCancel={onClose} onSubmit={prove} explain={wrongCodeAt('code')}>
            <CodeField
              label="Current code from the app"
              name="code"
              value={code}
              onValue={setCode}
            />
          </Form>
        </>
      )}
    </Dialog>
  );
}

function Remove({ method, onClose, onDone }: DialogProps) {
  const [code, setCode] = useState('');
  return (
    <FormDialog
      title={`Remove codes for ${nameOf(method)}?`}
      button="Remove"
      isDangerous
      onClose={onClose}
      onSubmit={() => call('mfa.removeOwn', { methodId: method.id, code })}
      onDone={() => {
        onDone();
        showToast('Your one-time codes were removed');
      }}
      explain={wrongCodeAt('code')}
    >
      {method.isNeeded && (
        <Notice kind="warning">
          You cannot log in without them. Set up new ones before you log out.
        </Notice>
      )}
      <p>If you have lost your phone, ask an operator to remove them.</p>
      <CodeField label="Current code from the app" name="code" value={code} onValue={setCode} />
    </FormDialog>
  );
}
