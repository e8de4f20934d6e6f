import type { SettingLink } from '../../../src/formats/setting-pages/index.ts';
import { addressOf, go } from '../components/address.ts';
import { TextField } from '../components/field.tsx';
import { Form } from '../components/form.tsx';
import { Icon } from '../components/icon.tsx';

export function Tiles({ links }: { readonly links: readonly SettingLink[] }) {
  return (
    <ul class="rows tiles">
      {links.map(({ address, title }) => (
        <li key={address}>
          <a href={addressOf('settings', address)}>
            <Icon name={address.endsWith('/') ? 'list' : 'settings'} />
            <span class="path">{title}</span>
          </a>
        </li>
      ))}
    </ul>
  );
}

/** Leads from the page of an engine to everything that its mounts have. */
export function EngineSettings({ mounts }: { readonly mounts: readonly string[] }) {
  return (
    <Tiles
      links={mounts.map((mount) => ({ address: `sys/mounts/${mount}`, title: `Manage ${mount}/` }))}
    />
  );
}

/** For people who may use names that they cannot list. */
export function OpenByName({ page, folder }: { readonly page: string; readonly folder: string }) {
  return (
    <Form
      class="inline"
      button="Open"
      onSubmit={async (typed) => go(addressOf(page, folder + typed('name')))}
    >
      <TextField
        label={`Open a name in ${folder} that is not listed`}
        name="name"
        autocapitalize="none"
        required
      />
    </Form>
  );
}

/** The links above a page's heading. */
export function trailOf(links: readonly SettingLink[]) {
  return links.map(({ address, title }) => ({ href: addressOf('settings', address), title }));
}
