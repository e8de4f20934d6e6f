import type { ComponentChildren } from 'preact';
import { Icon } from './icon.tsx';
import { PolicyManagers } from './policy-managers.tsx';
import type { CallError } from './post.ts';
import { wantedApproval } from './wanted-approval.ts';

/** A message for the user. Screen readers announce a `problem` at once. */
export function Notice(props: {
  readonly kind: 'fact' | 'done' | 'warning' | 'problem';
  readonly children: ComponentChildren;
}) {
  const { kind, children } = props;
  const icon = kind === 'done' ? 'done' : 'warning';
  return (
    <div class={`notice ${kind}`} role={kind === 'problem' ? 'alert' : 'status'}>
      {kind === 'fact' ? null : <Icon name={icon} />}
      <div>{children}</div>
    </div>
  );
}

/** Shows an error in the vault's own words. For a refusal, it also names who can grant access. */
export function Problem({ error }: { readonly error: CallError | undefined }) {
  if (error === undefined) return null;
  const { message, details, request } = error;
  const { refusal, needsPath, needsCapabilities } = details;
  if (request !== undefined)
    return (
      <Notice kind="warning">
        This requires approval.{' '}
        <button type="button" onClick={() => wantedApproval.set(request)}>
          Request approval
        </button>
      </Notice>
    );
  if (error.code === 'config.check-and-set-mismatch' && details['field'] === undefined)
    return (
      <Notice kind="problem">
        Somebody else has changed this, or created it already. Nothing was saved.
      </Notice>
    );
  if (error.code === 'seal.consent-needed')
    return (
      <Notice kind="warning">
        <p>
          Nothing was changed yet. This requires the consent of {details['needed']} custodians, and
          has {details['given']}. Each runs this on their own machine:
        </p>
        <p>
          <code>strongroom operator consent {details['id']} --identity FILE</code>
        </p>
        <p>
          A custodian who holds their share as text uses <code>--one-share</code> instead.
        </p>
        <p>
          Then do the same here again. Stay logged in, because the consent is only for this session.
        </p>
      </Notice>
    );
  if (typeof refusal !== 'string') return <Notice kind="problem">{message}.</Notice>;
  return (
    <Notice kind="problem">
      {/* This hint is only for the command line, and the next sentence has it, too. */}
      {message.replace(` (strongroom why ${refusal})`, '')}.
      {needsPath !== undefined && (
        <>
          {' '}
          This requires <code>{needsCapabilities}</code> on <code>{needsPath}</code>.
        </>
      )}{' '}
      <PolicyManagers /> This command shows them what is missing:{' '}
      <code>strongroom why {refusal}</code>
    </Notice>
  );
}
