import { addressOf } from '../components/address.ts';
import { call } from '../components/call.ts';
import { Notice, Problem } from '../components/notice.tsx';
import { useResponse } from '../components/use-response.ts';
import type { Link } from './kv.ts';
import type { SecretLocation } from './location.ts';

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

/** The secrets that may link to this one. */
export function LinkPermissions({ location }: { readonly location: SecretLocation }) {
  const { mount, inside } = location;
  const [loaded] = useResponse(() => call('kv.getLinks', { mount: mount.path, path: inside }), []);
  if (loaded.kind === 'failed') return <Problem error={loaded.error} />;
  if (loaded.kind !== 'here') return null;
  const { permissions } = loaded.value;
  if (permissions.length === 0) {
    return (
      <p class="empty">
        No secret may link to this one. To allow it, run <code>strongroom kv allow-link</code>.
      </p>
    );
  }
  return (
    <ul>
      {permissions.map(({ to, fields, inUse }) => (
        <li key={to}>
          <a href={addressOf('secret', `${mount.path}/${to}`)}>{to}</a>:{' '}
          {fields.join(', ') || 'all fields'}
          {!inUse && ' (not in use)'}
        </li>
      ))}
    </ul>
  );
}
