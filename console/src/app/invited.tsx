import { useState } from 'preact/hooks';
import { Mark } from '../components/mark.tsx';
import { Toast } from '../components/toast.tsx';
import { useResponse } from '../components/use-response.ts';

/**
 * The page for a new colleague, who can't log in yet. Its link ends with a key that works once. The browser doesn't send
 * it to the server, and it is removed from the address before anything else happens.
 */
export function Invited({ method }: { readonly method: string }) {
  const [token] = useState(takeKey);
  const [loaded] = useResponse(() => import('./welcome.tsx'), []);
  return (
    <main class="alone">
      <Mark />
      <h1>Welcome to Strongroom</h1>
      {loaded.kind === 'here' && <loaded.value.Welcome token={token} method={method} />}
      <Toast />
    </main>
  );
}

function takeKey(): string {
  const key = location.hash.slice(1);
  history.replaceState(null, '', location.pathname + location.search);
  return key;
}
