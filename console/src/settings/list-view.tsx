import { useState } from 'preact/hooks';
import type { SettingList } from '../../../src/formats/setting-pages/index.ts';
import { addressOf } from '../components/address.ts';
import { DescribedRow } from '../components/described-row.tsx';
import { Empty } from '../components/empty.tsx';
import { TextField } from '../components/field.tsx';
import { Icon } from '../components/icon.tsx';
import { Logo } from '../components/logo.tsx';
import { PageHead } from '../components/page-head.tsx';
import { OpenByName, trailOf } from './links.tsx';
import { SettingForm } from './setting-form.tsx';

const PAGE_ROWS = 100;

export function ListView({ list }: { readonly list: SettingList }) {
  const { rows, noun, address, isComplete } = list;
  const [text, setText] = useState('');
  const [count, setCount] = useState(PAGE_ROWS);
  const found = rows.filter(({ title }) => title.toLowerCase().includes(text.trim().toLowerCase()));
  const form =
    list.kind === 'policy.put'
      ? addressOf('policy')
      : addressOf('settings', address, { do: 'new' });
  const add = list.mayWrite && (
    <a class="button strong" href={form}>
      New {noun}
    </a>
  );
  const isEmpty = isComplete && rows.length === 0;
  return (
    <>
      <PageHead title={list.title} trail={trailOf(list.above)}>
        {!isEmpty && add}
      </PageHead>
      {isEmpty && (
        <Empty title={`No ${noun} yet`} icon="list" action={add}>
          {add ? 'Add the first one to get started.' : 'You do not have permission to add one.'}
        </Empty>
      )}
      {rows.length > 10 && (
        <TextField label={`Find among ${rows.length}`} value={text} onValue={setText} />
      )}
      <ul class="rows">
        {found.slice(0, count).map((row) => (
          <li key={row.address}>
            <a href={addressOf('settings', row.address)}>
              {row.type ? <Logo of={row.type} /> : <Icon name="settings" />}
              <span class="path">{row.title}</span>
              <span class="about">{row.about}</span>
            </a>
          </li>
        ))}
      </ul>
      {found.length > count && (
        <p class="more-rows">
          <button type="button" onClick={() => setCount(count * 4)}>
            Show more
          </button>
        </p>
      )}
      {!isComplete && <OpenByName page="settings" folder={address} />}
    </>
  );
}

/** The form of a new setting. If its kind has several, the user first picks one. */
export function NewSetting({
  list,
  type,
}: {
  readonly list: SettingList;
  readonly type: string | null;
}) {
  const chosen = list.presets.find(({ id }) => id === type);
  const fields = list.fields.filter(({ name }) => !chosen || name !== 'type');
  return (
    <>
      <PageHead
        title={chosen?.title ?? `New ${list.noun}`}
        trail={trailOf([...list.above, list])}
      />
      {chosen || list.presets.length === 0 ? (
        <SettingForm of={{ ...list, fields }} start={chosen?.values ?? {}} />
      ) : (
        <Presets list={list} />
      )}
    </>
  );
}

export function Presets({ list }: { readonly list: SettingList }) {
  return (
    <ul class="rows described">
      {list.presets.map(({ id, type, title, about }) => (
        <DescribedRow
          key={id}
          href={addressOf('settings', list.address, { do: 'new', type: id })}
          {...{ type, title, about }}
        />
      ))}
    </ul>
  );
}
