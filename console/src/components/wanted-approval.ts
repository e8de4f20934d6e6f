import type { CallError } from './post.ts';
import { Store } from './store.ts';

export type WantedApproval = NonNullable<CallError['request']> & {
  /** Passes the outcome to the call that waits for it; absent if none does. */
  resume?: (response: Promise<unknown>) => void;
};

/** A request that the user wants others to approve. `app/approval-request.tsx` shows the form for it. */
export const wantedApproval = new Store<WantedApproval | undefined>(undefined);

/** Calls wait in line, because only one dialog is open at a time. */
let queue: Promise<unknown> = Promise.resolve();
let isDeclined = false;

/**
 * Lets the user request approval for a refused write, and returns its response once they have applied it. An action
 * with several writes then continues with the next.
 * @throws CallError the refusal, if the user closes the dialog.
 */
export function afterApproval(wanted: WantedApproval, refusal: CallError): Promise<unknown> {
  const response = queue.then(() => (isDeclined ? Promise.reject(refusal) : ask(wanted, refusal)));
  queue = response.catch(() => {});
  return response;
}

function ask(wanted: WantedApproval, refusal: CallError): Promise<unknown> {
  return new Promise((resolve, reject) => {
    wanted.resume = (response) => {
      stop();
      wantedApproval.set(undefined);
      resolve(response);
    };
    wantedApproval.set(wanted);
    const stop = wantedApproval.listen(() => {
      stop();
      delete wanted.resume;
      // The other writes of the same action fail too, instead of opening a dialog each.
      isDeclined = true;
      for (const event of ['click', 'keydown'])
        addEventListener(event, () => void (isDeclined = false), { once: true, capture: true });
      reject(refusal);
    });
  });
}
