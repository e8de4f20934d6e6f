import { useState } from 'preact/hooks';
import { call } from '../components/call.ts';
import { copySecret } from '../components/clipboard.ts';
import { FormDialog } from '../components/dialog.tsx';
import type { ResponseFields } from '../components/messages.ts';
import { FIRST_MS, LifetimeField } from '../requests/lifetime-field.tsx';
import { sharedLink } from '../requests/shared-link.ts';
import type { SecretLocation } from './location.ts';
import { about } from './versions.tsx';

/**
 * Shares the current values with a colleague. The vault stores them, and returns them once to the first user
 * with the key.
 */
export function Share(props: { readonly location: SecretLocation; readonly version: number }) {
  const { location, version } = props;
  const [isOpen, setOpen] = useState(false);
  const [ms, setMs] = useState(FIRST_MS);
  const isVersioned = location.mount.type === 'kv';
  const copy = async () => {
    const request = isVersioned ? { ...about(location), version } : about(location);
    const operation = isVersioned ? 'kv.get' : 'kv1.get';
    const wrapped = call<ResponseFields<'wrapping.wrap'>>(operation, request, { wrapMs: ms });
    await copySecret(
      'The link',
      wrapped.then(({ token }) => sharedLink(token)),
    );
  };
  return (
    <>
      <button type="button" class="quiet" onClick={() => setOpen(true)}>
        Share once
      </button>
      {isOpen && (
        <FormDialog
          title="Share once"
          button="Copy link"
          onClose={() => setOpen(false)}
          onSubmit={copy}
        >
          <p>
            Send the link to a colleague. It shows all values of this version once, without a login.
            If it does not work for your colleague, somebody else has already opened it.
          </p>
          <LifetimeField ms={ms} onMs={setMs} />
        </FormDialog>
      )}
    </>
  );
}
