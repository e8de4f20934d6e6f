import { Store, useStore } from './store.ts';

const SHOWN_MS = 6_000;
/** How long a message with an undo button stays. It is longer, because the user has to decide. */
const UNDO_MS = 15_000;
const WARNINGS_MAX = 5;

interface ToastMessage {
  readonly sentence: string;
  readonly undo?: (() => void) | undefined;
}

const toastMessage = new Store<ToastMessage | undefined>(undefined);
const shownWarnings = new Store<readonly string[]>([]);
let timer: ReturnType<typeof setTimeout> | undefined;

/**
 * Shows a message in a corner for some seconds, and lets screen readers announce it.
 * @param undo reverts the action, if possible.
 */
export function showToast(sentence: string, undo?: () => void): void {
  clearTimeout(timer);
  toastMessage.set({ sentence, undo });
  timer = setTimeout(() => toastMessage.set(undefined), undo === undefined ? SHOWN_MS : UNDO_MS);
}

/** Shows warnings in the same corner until the user dismisses them, also after the page has changed. */
export function showWarnings(warnings: readonly string[]): void {
  if (warnings.length > 0) shownWarnings.set([...new Set([...shownWarnings.value, ...warnings])]);
}

export function Toast() {
  const warnings = useStore(shownWarnings);
  const now = useStore(toastMessage);
  return (
    <div class="toasts" role="status">
      {warnings.length > 0 && (
        <div class="notice warning">
          <div>
            {warnings.slice(0, WARNINGS_MAX).map((warning) => (
              <p key={warning}>{warning}.</p>
            ))}
            <button type="button" onClick={() => shownWarnings.set(warnings.slice(WARNINGS_MAX))}>
              {warnings.length > WARNINGS_MAX ? 'Next warnings' : 'Dismiss'}
            </button>
          </div>
        </div>
      )}
      {now !== undefined && (
        <p class="toast">
          {now.sentence}
          {now.undo !== undefined && (
            <button
              type="button"
              onClick={() => {
                toastMessage.set(undefined);
                now.undo?.();
              }}
            >
              Undo
            </button>
          )}
        </p>
      )}
    </div>
  );
}
