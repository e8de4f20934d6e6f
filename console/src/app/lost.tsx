import { Notice } from '../components/notice.tsx';
import { type LostNode, lostNode, there } from '../components/other-node.ts';
import { useStore } from '../components/store.ts';
import { useResponse } from '../components/use-response.ts';

/** What to say if another node serves, and if none does. */
const TEXTS: Readonly<Record<LostNode['why'], readonly [string, string]>> = {
  unreachable: ['is unreachable', 'No node is reachable. Check your network connection.'],
  sealed: ['is sealed', 'This node is sealed, and no other one is available.'],
  uninitialised: [
    'is not initialised',
    'The vault is not initialised. Run “strongroom operator init”.',
  ],
  leaderless: [
    'reaches no leader',
    'This node reaches no leader, so nothing can be saved. If this lasts, a majority of the voters is down or cut off.',
  ],
  refusing: ['refuses requests', 'This node refuses requests. “strongroom status” says why.'],
};

/** Says why this node does not serve, and offers the same page on another one. */
export function Lost() {
  const lost = useStore(lostNode);
  if (lost === undefined) return null;
  const { why, other } = lost;
  const [state, alone] = TEXTS[why];
  return (
    <Notice kind="warning">
      {other === undefined ? (
        `${alone} The page reconnects automatically.`
      ) : (
        <>
          This node {state}, but another one is available.{' '}
          <a href={there(other)}>Continue on {new URL(other).host}</a>
        </>
      )}
      {why === 'sealed' && <Unseal />}
    </Notice>
  );
}

function Unseal() {
  const [loaded] = useResponse(() => import('../operation/unseal.tsx'), []);
  return loaded.kind === 'here' ? <loaded.value.Unseal /> : null;
}
