import { type ComponentChildren, Fragment } from 'preact';
import { allowedOf, call, inSession } from '../components/call.ts';
import { Empty } from '../components/empty.tsx';
import type { ResponseFields } from '../components/messages.ts';
import { Notice, Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import { CallError, send } from '../components/post.ts';
import { saveFile } from '../components/save-file.ts';
import { showToast } from '../components/toast.tsx';
import { useAction, useResponse } from '../components/use-response.ts';
import { exactly, fromNow, When } from '../components/when.tsx';
import { useNodeNames } from '../operation/node-names.ts';
import { isRootNow, RootOnly } from '../operation/root-only.tsx';

type Backup = NonNullable<ResponseFields<'cluster.backups'>['last']>;

/** Shows whether there is a backup that was proved to work, and its age. */
export function BackupsPage() {
  const [rights] = useResponse(() => allowedOf(['cluster.saveSnapshot', 'cluster.backups']), []);
  const may = (name: string) =>
    isRootNow() && (rights.kind === 'failed' || rights.value?.includes(name));
  const { isDoing, error, run } = useAction();
  const download = may('cluster.saveSnapshot') && (
    <button type="button" class="strong" aria-disabled={isDoing} onClick={() => run(saveSnapshot)}>
      {isDoing ? 'Downloading…' : 'Download a snapshot'}
    </button>
  );
  return (
    <>
      <PageHead title="Backups">{download}</PageHead>
      <Problem error={error} />
      {!isRootNow() && <RootOnly page="backups" />}
      {isRootNow() && rights.kind !== 'waiting' && (may('cluster.backups') || !download) && (
        <LastBackups download={download} />
      )}
    </>
  );
}

/** The browser collects the stream outside the page's memory. It becomes a file only if it is complete. */
async function saveSnapshot(): Promise<void> {
  const response = await inSession(() => send('snapshot', {}, {}));
  const snapshot = await response.blob().catch(() => {
    throw new CallError({
      code: 'console.unreachable',
      message: 'The download was interrupted, so nothing was saved',
    });
  });
  saveFile(`strongroom-${new Date().toISOString().replace(/:|\.\d+/g, '')}.snap`, snapshot);
  showToast(`The snapshot is complete: ${sizeOf(snapshot.size)}`);
}

function LastBackups({ download }: { readonly download: ComponentChildren }) {
  const [loaded] = useResponse(() => call('cluster.backups'), []);
  const nameOf = useNodeNames();
  if (loaded.kind === 'failed') return <Problem error={loaded.error} />;
  if (loaded.value === undefined) return null;
  const { isConfigured, isOverdue, last, proved, makingNode, makingSinceMs } = loaded.value;
  const has = (backup: Backup | undefined): backup is Backup =>
    backup !== undefined && backup.result !== '';
  if (!isConfigured && !has(last))
    return (
      <Empty title="No backups yet" action={download}>
        A snapshot has the whole vault, still encrypted. To have one taken and verified regularly,
        name a destination in the configuration of each voter: <code>backups.to</code>
      </Empty>
    );
  return (
    <>
      {!has(proved) && (
        <Notice kind="problem">No backup has been verified by a test restore yet.</Notice>
      )}
      {has(proved) && isOverdue && (
        <Notice kind="problem">
          The last verified backup is too old. Data written after {exactly(proved.takenAtMs)} would
          be lost.
        </Notice>
      )}
      {has(proved) && !isOverdue && (
        <Notice kind="done">
          The backup taken {fromNow(proved.takenAtMs)} was restored and compared: nothing is
          missing.
        </Notice>
      )}
      {makingNode !== 0 && (
        <p>
          {nameOf(makingNode)} started a new backup <When ms={makingSinceMs} />.
        </p>
      )}
      {has(proved) && (
        <OneBackup title="Last verified backup" backup={proved} madeBy={nameOf(proved.node)} />
      )}
      {has(last) && last.name !== proved?.name && (
        <OneBackup title="Last attempt" backup={last} madeBy={nameOf(last.node)} />
      )}
    </>
  );
}

const RESULTS: Readonly<Record<string, string>> = {
  proved: 'Restored and compared',
  unproved: 'Created, but not verified',
  failed: 'Failed',
};

function OneBackup(props: {
  readonly title: string;
  readonly backup: Backup;
  readonly madeBy: string;
}) {
  const { title, backup, madeBy } = props;
  const { result, reason, name, takenAtMs, endedAtMs, records, bytes } = backup;
  const facts = Object.entries({
    Result: `${RESULTS[result] ?? result}${reason && `: ${reason}`}`,
    'Data as of': takenAtMs !== 0 && exactly(takenAtMs),
    Finished: exactly(endedAtMs),
    Name: name !== '' && <code>{name}</code>,
    Size: bytes !== 0 && `${sizeOf(bytes)}, ${records.toLocaleString('en')} records`,
    'Created by': madeBy,
  });
  return (
    <section class="panel">
      <h2>{title}</h2>
      <dl>
        {facts.map(
          ([term, text]) =>
            text && (
              <Fragment key={term}>
                <dt>{term}</dt>
                <dd>{text}</dd>
              </Fragment>
            ),
        )}
      </dl>
    </section>
  );
}

function sizeOf(bytes: number): string {
  const units = ['bytes', 'KB', 'MB', 'GB', 'TB'];
  let [size, at] = [bytes, 0];
  for (; size >= 1000 && at < units.length - 1; at++) size /= 1000;
  return `${size.toFixed(at === 0 || size >= 100 ? 0 : 1)} ${units[at]}`;
}
