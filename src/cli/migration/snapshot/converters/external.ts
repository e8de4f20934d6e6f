import { type Payload, stringifyExactly } from '../../../../lib/index.ts';
import { type Converter, eachEntry, type Item } from '../converter.ts';
import { type LeaseConverter, leaseItems } from './core/leases.ts';

const secret: LeaseConverter<Payload> = (internal, { path, data, issuedAtMs, ttlMs }) => ({
  importer: 'plugin.lease',
  data: {
    path,
    json: stringifyExactly(data ?? {}),
    internalJson: stringifyExactly(internal),
    issuedAtMs,
    ttlMs,
  },
});

/** The same plug-in reads its entries and leases in the target, so they are copied as they are. */
export const externalConverter: Converter = {
  knows: [''],
  hasLeases: true,
  *convert(mount) {
    const { at, storage, backendUuid } = mount;
    const isMethod = at.startsWith('auth/');
    const entries = eachEntry(storage, '', 'entries', ({ name, bytes }) => ({
      kind: 'record',
      what: 'entries',
      importer: isMethod ? 'pluginauth.entry' : 'plugin.entry',
      name: backendUuid === '' ? name : name.replaceAll(backendUuid, '{mount}'),
      value: { base64: bytes().toString('base64') },
    }));
    // Only the plug-in knows which entries restrict its logins.
    for (const entry of entries) yield { ...entry, guardsLogins: true };
    if (!isMethod) return yield* leaseItems(mount, { '*': secret });
    const why = 'its plug-in may grant any policy, as in the old vault';
    const next = "to limit that, tune the mount's option allowed_policies";
    yield { kind: 'left', what: '', path: '', why, next, isExpected: true };
  },
};

/** Opens the logins of an external auth method, whose mount begins with closed ones, unless an entry is missing. */
export function* loginItems(isClosed: boolean): Generator<Item> {
  yield {
    kind: 'record',
    what: '',
    importer: 'pluginauth.logins',
    name: 'logins',
    value: { isClosed },
  };
  const why = 'it refuses all logins, because a missing entry may restrict them';
  if (isClosed)
    yield {
      kind: 'left',
      what: '',
      path: '',
      why,
      next: 'correct the entry above, and import again',
    };
}
