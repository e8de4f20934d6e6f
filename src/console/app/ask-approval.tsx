import { useEffect, useState } from 'preact/hooks';
import { address } from '../parts/address.ts';
import { wantedApproval } from '../parts/notice.tsx';
import { useStore } from '../parts/store.ts';
import { useAnswer } from '../parts/use-answer.ts';

/** Opens after a refusal that others can lift. Its dialogs are loaded when they are first needed. */
export function AskApproval() {
  const wanted = useStore(wantedApproval);
  const [isNeeded, setNeeded] = useState(false);
  if (wanted !== undefined && !isNeeded) setNeeded(true);
  // The dialog belongs to the page whose request was refused, and closes with it.
  const now = useStore(address);
  useEffect(() => wantedApproval.set(undefined), [now]);
  return isNeeded ? <Loaded /> : null;
}

function Loaded() {
  const [asked] = useAnswer(() => import('../requests/approval-dialogs.tsx'), []);
  return asked.kind === 'here' ? <asked.value.ApprovalDialogs /> : null;
}
