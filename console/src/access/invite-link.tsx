import { copySecret } from '../components/clipboard.ts';
import { Notice } from '../components/notice.tsx';
import { lengthOf } from '../components/when.tsx';
import { INVITED_MS, type Invited } from './invitation.ts';

/** The link with which somebody chooses a password. It is copied but never shown, because any onlooker could use it. */
export function InviteLink({ name, link }: { readonly name: string; readonly link: Invited }) {
  return (
    <>
      <p>
        Send {name} this link. It works once, expires in {lengthOf(INVITED_MS)}, and asks them to
        choose a password{link.enrols && ' and set up their second factor'}.
      </p>
      {link.hasFactor && !link.enrols && (
        <p>
          They also need their existing second factor. If they never got it, remove it and create
          another link.
        </p>
      )}
      {link.lacksFactor && (
        <Notice kind="warning">
          {name} cannot log in without a second factor. Setting one up requires <code>update</code>{' '}
          on <code>identity/mfa/method/totp/admin-generate</code>.
        </Notice>
      )}
      <p data-once>
        <button
          type="button"
          class="strong"
          onClick={() => void copySecret('The link', Promise.resolve(link.href))}
        >
          Copy link
        </button>
      </p>
    </>
  );
}
