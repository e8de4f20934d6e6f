import { useState } from 'preact/hooks';
import { call } from '../components/call.ts';
import { Dialog } from '../components/dialog.tsx';
import { TextField } from '../components/field.tsx';
import { Form } from '../components/form.tsx';
import { Problem } from '../components/notice.tsx';
import { useResponse } from '../components/use-response.ts';

/** Other custodians submit their shares meanwhile. */
const EVERY_MS = 2_000;

/** Unseals the page's node. That needs no login, because a sealed node cannot check one. */
export function Unseal() {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button type="button" onClick={() => setOpen(true)}>
        Unseal
      </button>
      {isOpen && (
        <Dialog title={`Unseal ${location.host}`} onClose={() => setOpen(false)}>
          <Ways />
        </Dialog>
      )}
    </>
  );
}

function Ways() {
  const [loaded, again] = useResponse(() => call('seal.status'), [], EVERY_MS);
  const [share, setShare] = useState('');
  if (loaded.kind === 'failed') return <Problem error={loaded.error} />;
  if (loaded.value?.sealed !== true) return null;
  const { hasShares, sharesGiven, sharesNeeded, manuallySealed, sealType, reason } = loaded.value;
  const submit = () => {
    setShare('');
    return call('seal.unseal', { share: share.trim() }).finally(again);
  };
  return (
    <>
      {sealType !== 'shamir' && !manuallySealed && (
        <p>The node keeps trying to unseal itself{reason && `: ${reason}`}.</p>
      )}
      {hasShares && (
        <Form button="Submit share" onSubmit={submit}>
          <p role="status">
            {sharesGiven} of {sharesNeeded} key shares submitted.
          </p>
          <TextField
            label="Key share"
            type="password"
            value={share}
            onValue={setShare}
            required
            autofocus
          />
        </Form>
      )}
      {sealType !== 'shamir' && manuallySealed && (
        <Form button="Lift the seal" onSubmit={() => call('seal.unseal', { auto: true })}>
          <p>
            The session that sealed the cluster can unseal all nodes. So can its token, with{' '}
            <code>strongroom operator unseal --auto</code>
          </p>
        </Form>
      )}
    </>
  );
}
