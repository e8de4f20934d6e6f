import { useState } from 'preact/hooks';
import { addressOf } from '../components/address.ts';
import { call, capabilitiesAt, may } from '../components/call.ts';
import { Icon } from '../components/icon.tsx';
import { Notice, Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { CallError } from '../components/post.ts';
import { Table } from '../components/table.tsx';
import { showToast } from '../components/toast.tsx';
import { useAction, useResponse } from '../components/use-response.ts';
import { RemoveStore, Resume, StopSyncs, TakeOver } from './questions.tsx';
import { storeTitle } from './store-title.ts';
import { SyncSecrets } from './sync-secrets.tsx';
import { isWorse, SyncState } from './sync-state.tsx';
import { type SyncedSecret, syncedSecrets } from './synced-secret.ts';
import { NamesThere } from './syncs-of.tsx';

const EVERY_MS = 5_000;
const SHOWN_MAX = 200;

type Question =
  | { readonly dialog: 'add' | 'remove' }
  | { readonly dialog: 'end' | 'take-over' | 'resume'; readonly secret: SyncedSecret };

/** The page of a destination, with the secrets that are copied there. */
export function DestinationPage({ type, name }: { readonly type: string; readonly name: string }) {
  const at = `sys/sync/destinations/${type}/${name}`;
  const [loaded, again] = useResponse(() => readDestination(type, name), [], EVERY_MS);
  const [rights] = useResponse(async () => {
    const set = `${at}/associations/set`;
    const end = `${at}/associations/remove`;
    const found = await capabilitiesAt([at, set, end]);
    return {
      set: may(found, set, 'update'),
      end: may(found, end, 'update'),
      remove: may(found, at, 'delete'),
    };
  }, []);
  const [question, setQuestion] = useState<Question | undefined>(undefined);
  const { isDoing, error, run } = useAction();
  const { value } = loaded.kind === 'failed' ? { value: undefined } : loaded;
  const mayDo = rights.kind === 'here' ? rights.value : NOTHING;
  const isEnding = value?.destination.ending === true;
  const close = () => setQuestion(undefined);
  const copyAgain = ({ mount, secretName }: SyncedSecret) =>
    run(async () => {
      await call('sync.setAssociation', { type, name, mount, secretName });
      showToast(`${mount}/${secretName} was synced again`);
      again();
    });
  const repair = (secret: SyncedSecret) => {
    if (secret.status === 'CONFLICT') setQuestion({ dialog: 'take-over', secret });
    else if (secret.status === 'PAUSED') setQuestion({ dialog: 'resume', secret });
    else copyAgain(secret);
  };
  return (
    <>
      <PageHead title={name}>
        {value !== undefined && (
          <a class="button" href={addressOf('settings', at)}>
            Settings of {name}
          </a>
        )}
        {value !== undefined && mayDo.remove && (
          <button type="button" onClick={() => setQuestion({ dialog: 'remove' })}>
            Remove {name}
          </button>
        )}
        {value !== undefined && mayDo.set && !isEnding && (
          <button type="button" class="strong" onClick={() => setQuestion({ dialog: 'add' })}>
            <Icon name="plus" />
            Sync secrets
          </button>
        )}
      </PageHead>
      {loaded.kind === 'failed' && <NotThere name={name} error={loaded.error} />}
      <Problem error={error} />
      {value !== undefined && (
        <>
          <p class="soft">
            {storeTitle(type)}. Anyone who can read secrets there can read the synced values.{' '}
            <a href={addressOf('copies')}>All destinations</a>
          </p>
          {isEnding && (
            <Notice kind="warning">
              The vault is deleting the synced secrets. {name} is removed when that is done.
            </Notice>
          )}
          <section class="panel">
            <h2>Synced secrets</h2>
            <Table
              caption="Synced secrets"
              rows={value.secrets.slice(0, SHOWN_MAX)}
              keyOf={({ mount, secretName }) => `${mount}/${secretName}`}
              empty="No secrets are synced to this destination yet."
              columns={[
                { title: 'Secret', isName: true, show: SecretLink },
                { title: 'Synced version', show: ({ versionThere }) => versionThere || 'None' },
                { title: 'Current version', show: ({ versionHere }) => versionHere || 'None' },
                {
                  title: 'State',
                  show: ({ status, reason, troubled }) => (
                    <SyncState status={status} reason={reason} names={troubled} />
                  ),
                },
                {
                  title: '',
                  isRight: true,
                  show: (secret) =>
                    !isEnding && (
                      <span class="buttons">
                        {mayDo.set && secret.status !== 'UNSYNCED' && (
                          <button
                            type="button"
                            class="quiet"
                            aria-disabled={isDoing}
                            aria-label={`${actionFor(secret)}: ${secret.secretName}`}
                            onClick={() => repair(secret)}
                          >
                            {actionFor(secret)}
                          </button>
                        )}
                        {mayDo.end && (
                          <button
                            type="button"
                            class="quiet"
                            aria-label={`Stop syncing ${secret.secretName}`}
                            onClick={() => setQuestion({ dialog: 'end', secret })}
                          >
                            Stop
                          </button>
                        )}
                      </span>
                    ),
                },
              ]}
            />
            {value.secrets.length > SHOWN_MAX && (
              <p class="soft">
                Showing {SHOWN_MAX} of {value.secrets.length}. Those with problems come first.
              </p>
            )}
          </section>
        </>
      )}
      {question?.dialog === 'add' && (
        <SyncSecrets type={type} name={name} onClose={close} onChange={again} />
      )}
      {question?.dialog === 'remove' && value !== undefined && (
        <RemoveStore
          type={type}
          name={name}
          count={value.secrets.length}
          onClose={close}
          onDone={again}
        />
      )}
      {question?.dialog === 'end' && (
        <StopSyncs secret={question.secret} onClose={close} onDone={again} />
      )}
      {question?.dialog === 'resume' && (
        <Resume secret={question.secret} onClose={close} onDone={again} />
      )}
      {question?.dialog === 'take-over' && (
        <TakeOver secret={question.secret} onClose={close} onDone={again} />
      )}
    </>
  );
}

const NOTHING = { set: false, end: false, remove: false };

async function readDestination(type: string, name: string) {
  const [destination, { associatedSecrets }] = await Promise.all([
    call('sync.getDestination', { type, name }),
    call('sync.listAssociations', { type, name }),
  ]);
  const secrets = [...syncedSecrets(associatedSecrets)].sort(byTrouble);
  return { destination, secrets };
}

function byTrouble(one: SyncedSecret, other: SyncedSecret): number {
  if (one.status !== other.status) return isWorse(one.status, other.status) ? -1 : 1;
  return `${one.mount}/${one.secretName}`.localeCompare(`${other.mount}/${other.secretName}`);
}

function actionFor({ status }: SyncedSecret): string {
  if (status === 'PAUSED') return 'Resume';
  return status === 'CONFLICT' ? 'Overwrite' : 'Sync again';
}

function SecretLink({ mount, secretName, names }: SyncedSecret) {
  const path = `${mount}/${secretName}`;
  return (
    <span class="two-lines">
      {/* A missing mount means that the engine was removed. Its copies will be deleted, too. */}
      {mount === '' ? secretName : <a href={addressOf('secret', path)}>{path}</a>}
      {names.length > 0 && (
        <span class="soft">
          as <NamesThere names={names} />
        </span>
      )}
    </span>
  );
}

function NotThere(props: { readonly name: string; readonly error: CallError }) {
  const { name, error } = props;
  if (error.code !== 'sync.not-found') return <Problem error={error} />;
  return (
    <Notice kind="fact">
      {name} was removed or does not exist. <a href={addressOf('copies')}>All destinations</a>
    </Notice>
  );
}
