import { useState } from 'preact/hooks';
import { addressOf, go } from '../components/address.ts';
import { call } from '../components/call.ts';
import { CheckField, TextField } from '../components/field.tsx';
import { Form } from '../components/form.tsx';
import { Notice, Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { SameAction } from '../components/same-action.tsx';
import { useResponse } from '../components/use-response.ts';
import { ComparisonTable } from '../environments/comparison-table.tsx';
import { PromoteDialog } from '../environments/promote-dialog.tsx';
import { type Promotion, UndoPromotion } from '../environments/undo-promotion.tsx';
import { type Rights, rightsAt } from '../secret/kv.ts';
import { locationOf } from '../secret/location.ts';

/** Compares the environments in a folder, or those that `?only=staging/,prod/` names. No value reaches the browser. */
export function ComparePage({ path, query }: PageProps) {
  const folder = path.endsWith('/') ? path : `${path}/`;
  const only = query.get('only') ?? '';
  return <Comparison key={only} folder={folder} only={only} />;
}

function Comparison({ folder, only }: { readonly folder: string; readonly only: string }) {
  const names = only.split(',').flatMap((name) => name.trim() || []);
  const paths = names.length === 0 ? [folder] : names.map((name) => folder + name);
  const [loaded, again] = useResponse(() => call('kv.diff', { paths }), []);
  const [hidesSame, setHidesSame] = useState(false);
  const [isPromoting, setPromoting] = useState(false);
  const [promotion, setPromotion] = useState<Promotion | undefined>();
  const onWritten = (last?: Promotion) => {
    setPromotion(last);
    again();
  };
  const compared = loaded.kind === 'failed' ? undefined : loaded.value;
  const [rights] = useResponse(
    () => Promise.all((compared?.paths ?? []).map((path) => locationOf(path).then(rightsAt))),
    [compared],
  );
  const may = (right: keyof Rights) =>
    rights.kind === 'failed' || rights.value?.some((one) => one[right]) === true;
  return (
    <>
      <PageHead title="Compare environments" within={folder}>
        {promotion !== undefined && <UndoPromotion promotion={promotion} onDone={onWritten} />}
        {may('promote') && (
          <button type="button" class="strong" onClick={() => setPromoting(true)}>
            Promote
          </button>
        )}
      </PageHead>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {compared?.complete === false && (
        <Notice kind="warning">
          The comparison is incomplete, because you may not read everything.
          {compared.unlisted.length > 0 && ` You may not list ${compared.unlisted.join(', ')}.`}
        </Notice>
      )}
      {compared !== undefined && (
        <>
          <div class="section-head">
            <p class="soft">In each row, the same letter means the same value.</p>
            <CheckField label="Hide equal fields" isChecked={hidesSame} onValue={setHidesSame} />
          </div>
          <ComparisonTable
            folder={folder}
            compared={compared}
            hidesSame={hidesSame}
            mayMark={may('patchMetadata')}
            onChange={again}
          />
        </>
      )}
      <details class="others" open={loaded.kind === 'failed'}>
        <summary>Choose the environments</summary>
        <Form
          class="inline"
          button="Compare"
          onSubmit={async (typed) => go(addressOf('compare', folder, { only: typed('only') }))}
        >
          <TextField
            label={`Folders or secrets in ${folder}`}
            name="only"
            placeholder="staging/, prod/"
          />
        </Form>
      </details>
      <SameAction
        words={['kv', 'diff', ...paths]}
        api={{ method: 'POST', path: 'sys/kv/diff', body: { paths } }}
      />
      {isPromoting && compared !== undefined && (
        <PromoteDialog
          folder={folder}
          paths={compared.paths}
          onClose={() => setPromoting(false)}
          onDone={onWritten}
        />
      )}
    </>
  );
}
