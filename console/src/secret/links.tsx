import { useState } from 'preact/hooks';
import { addressOf } from '../components/address.ts';
import { call } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import { CheckField, SelectField, TextField } from '../components/field.tsx';
import { Notice } from '../components/notice.tsx';
import { Table } from '../components/table.tsx';
import { base64Of, type Link, type OpenSecret, readSecret, writeSecret } from './kv.ts';
import type { SecretLocation } from './location.ts';
import { jsonOf } from './members.ts';
import { about } from './versions.tsx';

/** Says which fields are linked, and why a link doesn't work. */
export function LinkNotices(props: { readonly links: readonly Link[]; readonly mount: string }) {
  const { links, mount } = props;
  return (
    <>
      {links.map(({ field, references, problem }) => (
        <Notice key={field} kind={problem === '' ? 'fact' : 'warning'}>
          {field === '*' ? (
            'This secret has the fields of'
          ) : (
            <>
              <strong>{field}</strong> is linked to
            </>
          )}
          {references.map((reference, at) => {
            const [path = ''] = reference.split('#');
            return (
              <>
                {at === 0 ? ' ' : ', '}
                {path === '' ? (
                  reference
                ) : (
                  <a href={addressOf('secret', `${mount}/${path}`)}>{reference}</a>
                )}
              </>
            );
          })}
          .
          {problem !== '' &&
            ` The link is broken, because ${problem}. Programs cannot read this secret.`}
        </Notice>
      ))}
    </>
  );
}

/** The links of the current version, with the buttons that make and end them. */
export function Links(props: { readonly secret: OpenSecret; readonly onChange: () => void }) {
  const { secret, onChange } = props;
  const [isLinking, setLinking] = useState(false);
  const [ending, setEnding] = useState<Link | undefined>();
  return (
    <>
      <Table
        caption="Linked fields"
        rows={secret.links}
        keyOf={({ field }) => field}
        empty="No field is linked. A linked field always has the current value of another secret."
        columns={[
          { title: 'Field', isName: true, show: titleOf },
          { title: 'Source', show: ({ references }) => references.join(', ') },
          { title: 'State', show: ({ problem }) => (problem === '' ? 'Works' : 'Broken') },
          {
            title: '',
            isRight: true,
            show: (link) => (
              <button
                type="button"
                class="quiet"
                aria-label={`Unlink ${titleOf(link)}`}
                onClick={() => setEnding(link)}
              >
                Unlink
              </button>
            ),
          },
        ]}
      />
      <p>
        <button type="button" onClick={() => setLinking(true)}>
          Link a field
        </button>
      </p>
      {isLinking && (
        <LinkDialog secret={secret} onClose={() => setLinking(false)} onDone={onChange} />
      )}
      {ending !== undefined && (
        <UnlinkDialog
          secret={secret}
          link={ending}
          onClose={() => setEnding(undefined)}
          onDone={onChange}
        />
      )}
    </>
  );
}

/** The path that links use for a secret. People type it with its mount, as everywhere else, or without. */
export function insideMount({ mount }: SecretLocation, typed: string): string {
  const path = typed.replace(/^\/+/, '');
  return path.startsWith(`${mount.path}/`) ? path.slice(mount.path.length + 1) : path;
}

interface LinkDialogProps {
  readonly secret: OpenSecret;
  readonly onClose: () => void;
  readonly onDone: () => void;
}

function LinkDialog({ secret, ...dialog }: LinkDialogProps) {
  const { location } = secret;
  const [kind, setKind] = useState('field');
  const link = (typed: (name: string) => string) => {
    if (kind === 'template') return patchLink(secret, typed('name'), typed('template'));
    const source = insideMount(location, typed('source'));
    if (kind === 'whole') return patchLink(secret, '*', source);
    const path = source === location.inside ? '' : source;
    return patchLink(secret, typed('name') || typed('field'), `${path}#${typed('field')}`);
  };
  return (
    <FormDialog {...dialog} title="Link a field" button="Link" onSubmit={link}>
      <SelectField
        label="Link to"
        value={kind}
        onValue={setKind}
        options={[
          ['field', 'One field of a secret'],
          ['whole', 'All allowed fields of a secret'],
          ['template', 'A text with values in it'],
        ]}
      />
      {kind === 'template' ? (
        <TextField
          key="template"
          label="Text"
          name="template"
          placeholder="https://${shared/db#host}/"
          hint="Name each source without its mount."
          required
        />
      ) : (
        <TextField
          key="source"
          label="Source secret"
          name="source"
          placeholder={`${location.mount.path}/shared/db`}
          hint="Its owner has to allow the link first, on the page of that secret."
          required
        />
      )}
      {kind === 'field' && <TextField label="Source field" name="field" required />}
      {kind !== 'whole' && (
        <TextField
          label="Name in this secret"
          name="name"
          placeholder={kind === 'field' ? 'The same name' : ''}
          required={kind === 'template'}
        />
      )}
      <p class="soft">The link is saved as a new version, and replaces fields of the same name.</p>
    </FormDialog>
  );
}

function UnlinkDialog({ secret, link, ...dialog }: LinkDialogProps & { readonly link: Link }) {
  const { location, rights } = secret;
  const [isKeeping, setKeeping] = useState(false);
  const unlink = async () => {
    if (!isKeeping) return await patchLink(secret, link.field, '');
    const { members, brokenLinks } = await readSecret(location, 0);
    await writeSecret(location, jsonOf(members), secret.version?.version, {
      ...brokenLinks,
      [link.field]: '',
    });
  };
  return (
    <FormDialog
      {...dialog}
      title={`Unlink ${titleOf(link)}?`}
      button="Unlink"
      isDangerous
      onSubmit={unlink}
    >
      <p>
        {isKeeping
          ? 'The copy does not change when its source does.'
          : 'Programs that read this secret no longer get the linked value.'}
      </p>
      {rights.write && link.problem === '' && (
        <CheckField
          label="Keep a copy of the current value"
          isChecked={isKeeping}
          onValue={setKeeping}
        />
      )}
    </FormDialog>
  );
}

function titleOf({ field }: Link): string {
  return field === '*' ? 'all fields' : field;
}

/** @param declaration "" ends the link. @throws CallError */
async function patchLink(
  { location, version }: OpenSecret,
  field: string,
  declaration: string,
): Promise<void> {
  const cas = version === undefined ? {} : { cas: version.version };
  await call('kv.patch', {
    ...about(location),
    ...cas,
    data: base64Of('{}'),
    links: { [field]: declaration },
  });
}
