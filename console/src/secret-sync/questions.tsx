import { useState } from 'preact/hooks';
import { call } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import { CheckField } from '../components/field.tsx';
import { SameAction } from '../components/same-action.tsx';
import { showToast } from '../components/toast.tsx';
import type { SyncedSecret } from './synced-secret.ts';

interface Answers {
  readonly onClose: () => void;
  readonly onDone: () => void;
}

const KEEP = 'Keep the synced secrets at the destination, no longer managed by the vault';

/** A dialog that stops copying one secret. */
export function StopSyncs({ secret, ...responses }: Answers & { readonly secret: SyncedSecret }) {
  const { storeType: type, storeName: name, mount, secretName, names } = secret;
  const [keepCopies, setKeep] = useState(false);
  const path = `sys/sync/destinations/${type}/${name}/associations/remove`;
  const body = { mount, secret_name: secretName, ...(keepCopies ? { keep_copies: true } : {}) };
  return (
    <FormDialog
      title={`Stop syncing ${mount}/${secretName}?`}
      button={keepCopies ? 'Stop syncing' : 'Stop syncing and delete'}
      isDangerous
      {...responses}
      onSubmit={async () => {
        await call('sync.removeAssociation', { type, name, mount, secretName, keepCopies });
        showToast(`${mount}/${secretName} is no longer synced`);
      }}
    >
      <p>
        {keepCopies
          ? `${name} keeps the last value. The vault no longer updates or deletes it.`
          : `Programs that read ${names.join(', ') || 'it'} from ${name} will fail. The secret stays in the vault.`}
      </p>
      <CheckField label={KEEP} isChecked={keepCopies} onValue={setKeep} />
      <SameAction
        words={['write', path, ...Object.entries(body).map(([key, value]) => `${key}=${value}`)]}
        api={{ method: 'POST', path, body }}
      />
    </FormDialog>
  );
}

/** A dialog that resumes a sync that was paused when its creator left. */
export function Resume({ secret, ...responses }: Answers & { readonly secret: SyncedSecret }) {
  const { storeType: type, storeName: name, mount, secretName } = secret;
  const resume = async () => {
    const { associatedSecrets } = await call('sync.setAssociation', {
      type,
      name,
      mount,
      secretName,
      resume: true,
    });
    const own = associatedSecrets.find(
      (one) => one.mount === mount && one.secretName === secretName,
    );
    if (own?.syncStatus === 'PAUSED')
      await call('sync.putDestination', { type, name, resume: true });
    showToast('The sync was resumed');
  };
  return (
    <FormDialog
      title={`Resume syncing ${mount}/${secretName}?`}
      button="Resume"
      onSubmit={resume}
      {...responses}
    >
      <p>
        First check that the person who left cannot read {name}. You become responsible for this
        sync. If the whole destination is paused, it resumes too, with the syncs of other people.
      </p>
    </FormDialog>
  );
}

/** A dialog that overwrites what somebody else has created at the store under the same name. */
export function TakeOver({ secret, ...responses }: Answers & { readonly secret: SyncedSecret }) {
  const { storeType: type, storeName: name, mount, secretName, troubled } = secret;
  const path = `sys/sync/destinations/${type}/${name}/associations/set`;
  const body = { mount, secret_name: secretName, take_over: true };
  return (
    <FormDialog
      title={`Overwrite ${troubled.join(', ')}?`}
      button="Overwrite"
      isDangerous
      {...responses}
      onSubmit={async () => {
        await call('sync.setAssociation', { type, name, mount, secretName, takeOver: true });
        showToast(`${name} now has the vault’s value`);
      }}
    >
      <p>Somebody else created it at {name}. Their value will be lost.</p>
      <SameAction
        words={['write', path, ...Object.entries(body).map(([key, value]) => `${key}=${value}`)]}
        api={{ method: 'POST', path, body }}
      />
    </FormDialog>
  );
}

/** A dialog that removes a destination. If its copies are deleted, too, this takes as long as the store needs. */
export function RemoveStore(
  props: Answers & { readonly type: string; readonly name: string; readonly count: number },
) {
  const { type, name, count, ...responses } = props;
  const [keepCopies, setKeep] = useState(false);
  const path = `sys/sync/destinations/${type}/${name}`;
  const how = keepCopies ? 'keep_copies' : 'purge';
  return (
    <FormDialog
      title={`Remove ${name}?`}
      button={keepCopies || count === 0 ? 'Remove' : 'Remove and delete synced secrets'}
      isDangerous
      {...responses}
      onSubmit={() =>
        call('sync.deleteDestination', { type, name, purge: !keepCopies, keepCopies })
      }
    >
      <p>{whatEnds(name, count, keepCopies)}</p>
      {count > 0 && <CheckField label={KEEP} isChecked={keepCopies} onValue={setKeep} />}
      <SameAction
        words={['delete', path, `${how}=true`]}
        api={{ method: 'DELETE', path, query: { [how]: 'true' } }}
      />
    </FormDialog>
  );
}

function whatEnds(name: string, count: number, keepCopies: boolean): string {
  if (count === 0)
    return 'No secrets are synced to this destination. Its stored credentials are deleted.';
  const secrets = count === 1 ? '1 secret' : `${count} secrets`;
  return keepCopies
    ? `${name} keeps the last values of ${secrets}. Use this if the destination or its token no longer exists.`
    : `The vault deletes ${secrets} from ${name}, then removes the destination. Programs that use the synced values will fail.`;
}
