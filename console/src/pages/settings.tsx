import type {
  SettingLink,
  SettingList,
  SettingPage,
} from '../../../src/formats/setting-pages/index.ts';
import { call } from '../components/call.ts';
import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { useResponse } from '../components/use-response.ts';
import { RestoreDialog } from '../settings/history.tsx';
import { Tiles, trailOf } from '../settings/links.tsx';
import { ListView, NewSetting } from '../settings/list-view.tsx';
import { SettingForm } from '../settings/setting-form.tsx';
import { SettingView } from '../settings/setting-view.tsx';

type Described = SettingList | SettingPage | { readonly links: readonly SettingLink[] };

/** Every kind of setting, as the node describes it. The page's address goes on with the setting's path in the API. */
export function SettingsPage(props: PageProps) {
  // Each step reads again, so that a form never begins with old values.
  return <Step key={props.query.toString()} {...props} />;
}

export function EnginesPage({ query }: PageProps) {
  return <SettingsPage path="sys/mounts/" query={query} />;
}

function Step({ path, query }: PageProps) {
  const [loaded, reload] = useResponse(
    () => call<Described>('console.settings', { address: path, preset: query.get('type') }),
    [],
  );
  if (loaded.kind === 'failed')
    return (
      <>
        <PageHead title="Settings" />
        <Problem error={loaded.error} />
      </>
    );
  const page = loaded.value;
  if (page === undefined) return null;
  if ('links' in page) return <Index links={page.links} />;
  const isWriting = query.has('do') && page.mayWrite;
  if ('rows' in page)
    return isWriting ? (
      <NewSetting list={page} type={query.get('type')} />
    ) : (
      <ListView list={page} />
    );
  if (isWriting)
    return (
      <>
        <PageHead title={page.title} trail={trailOf(page.above)} />
        <SettingForm of={page} />
      </>
    );
  return (
    <>
      <SettingView page={page} reload={reload} />
      {query.has('version') && <RestoreDialog page={page} version={Number(query.get('version'))} />}
    </>
  );
}

function Index({ links }: { readonly links: readonly SettingLink[] }) {
  return (
    <>
      <PageHead title="Settings" />
      {[...new Set(links.map(({ section }) => section))].map((section) => (
        <section key={section} class="setting-links">
          <h2>{section}</h2>
          <Tiles links={links.filter((link) => link.section === section)} />
        </section>
      ))}
    </>
  );
}
