import { useEffect, useState } from 'preact/hooks';
import { address } from '../components/address.ts';
import { useStore } from '../components/store.ts';
import { useResponse } from '../components/use-response.ts';
import { wantedApproval } from '../components/wanted-approval.ts';

/** Opens after a refusal that others can lift. Its dialogs are loaded when they are first needed. */
export function ApprovalRequest() {
  const wanted = useStore(wantedApproval);
  const [isNeeded, setNeeded] = useState(false);
  if (wanted !== undefined && !isNeeded) setNeeded(true);
  // The dialog belongs to the page whose request was refused, and closes with it.
  const now = useStore(address);
  useEffect(() => wantedApproval.set(undefined), [now]);
  return isNeeded ? <Loaded /> : null;
}

function Loaded() {
  const [loaded] = useResponse(() => import('../requests/approval-dialogs.tsx'), []);
  return loaded.kind === 'here' ? <loaded.value.ApprovalDialogs /> : null;
}
