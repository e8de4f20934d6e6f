import { hasCustodians, systemKey } from '../../../barrier/index.ts';
import { reserveMachineIdentity } from '../../../outbound/egress/index.ts';
import { decodeLayout, LAYOUT_RECORD } from '../../../seal/index.ts';
import type { Store } from '../../../store/index.ts';
import { KEYRING_RECORD } from '../../../vault/index.ts';
import type { NodeConfig } from '../../config/index.ts';

const SLOT_KINDS = { Google: 'gcpckms', Azure: 'azurekeyvault' } as const;

/**
 * Under dual control, reserves the machine's identity for a slot that uses it. An administrator chooses the servers of
 * engines and syncs, and would receive a bearer token that also opens the root key. Requests to AWS are only signed.
 *
 * @param configured the slots at the start of the process. Any other slot may use that identity.
 */
export function reserveSealIdentity(
  store: Store,
  configured: NodeConfig['seal']['slots'],
): Disposable {
  const hasOwnCredentials = (name: string) =>
    configured.some(
      (slot) => slot.name === name && !('identity' in slot && slot.identity === 'instance'),
    );
  return reserveMachineIdentity((cloud) => {
    using view = store.view();
    const layout = view.get(systemKey(LAYOUT_RECORD))?.value;
    if (layout === undefined || !hasCustodians(view.get(systemKey(KEYRING_RECORD))?.value))
      return false;
    return decodeLayout(layout).slots.some(
      ({ name, kind }) => kind === SLOT_KINDS[cloud] && !hasOwnCredentials(name),
    );
  });
}
