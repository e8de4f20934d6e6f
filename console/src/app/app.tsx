import { useEffect, useState } from 'preact/hooks';
import { address } from '../components/address.ts';
import { Dialog } from '../components/dialog.tsx';
import { Mark } from '../components/mark.tsx';
import { Problem } from '../components/notice.tsx';
import { lostNode, watchNode } from '../components/other-node.ts';
import { loadSession, session } from '../components/session.ts';
import { useStore } from '../components/store.ts';
import { Toast } from '../components/toast.tsx';
import { useResponse } from '../components/use-response.ts';
import { keyInLink } from '../requests/shared-link.ts';
import { ApprovalRequest } from './approval-request.tsx';
import { Invited } from './invited.tsx';
import { Login } from './login.tsx';
import { Lost } from './lost.tsx';
import { maintainSession } from './maintain-session.ts';
import { Shell } from './shell.tsx';
import { UnsavedQuestion } from './unsaved-question.tsx';

function Shared() {
  const [loaded] = useResponse(() => import('../pages/open.tsx'), []);
  return loaded.kind === 'here' ? <loaded.value.OpenPage /> : null;
}

/** The whole console: a login, or the shell with a page in it. */
export function App() {
  const now = useStore(session);
  const at = useStore(address);
  useEffect(() => maintainSession(), []);
  useEffect(() => watchNode(), []);
  const why = useStore(lostNode)?.why;
  useEffect(() => {
    if (why === undefined && now.kind === 'failed') void loadSession();
  }, [why]);
  const isClosed = why === 'sealed' || why === 'uninitialised';
  const [isShared] = useState(() => address.value.page === 'open' && keyInLink() !== '');
  if (at.page === 'welcome') return <Invited method={at.query.get('method') ?? ''} />;
  if (now.kind === 'asking') return <p class="unseen">Loading</p>;
  if (now.kind === 'failed' || (now.kind === 'none' && isClosed && !isShared))
    return (
      <main class="alone">
        <Mark />
        <h1>Strongroom</h1>
        <Lost />
        {now.kind === 'failed' && why === undefined && (
          <>
            <Problem error={now.error} />
            <button type="button" class="strong" onClick={() => void loadSession()}>
              Try again
            </button>
          </>
        )}
      </main>
    );
  // A shared link opens without a login.
  if (now.kind === 'none' && isShared)
    return (
      <main class="alone wide">
        <Mark />
        <Shared />
        <Toast />
      </main>
    );
  if (now.kind === 'none')
    return (
      <main class="alone">
        <Mark />
        <h1>Log in to Strongroom</h1>
        <Lost />
        <Login visit={now.visit} />
      </main>
    );
  return (
    <>
      <Shell person={now.person} />
      <UnsavedQuestion />
      <ApprovalRequest />
      {now.kind === 'ended' && (
        <Dialog title="Log in again">
          <p>Your session has expired or was revoked. Your unsaved input is still there.</p>
          <Lost />
          <Login />
        </Dialog>
      )}
      <Toast />
    </>
  );
}
