import { type Payload, stringifyExactly } from '../../../../lib/index.ts';
import { type Converter, eachEntry } from '../converter.ts';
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
    yield* eachEntry(storage, '', 'entries', ({ name, bytes }) => ({
      kind: 'record',
      what: 'entries',
      importer: isMethod ? 'pluginauth.entry' : 'plugin.entry',
      name: backendUuid === '' ? name : name.replaceAll(backendUuid, '{mount}'),
      value: { base64: bytes().toString('base64') },
    }));
    if (!isMethod) return yield* leaseItems(mount, { '*': secret });
    const why = 'its plug-in may grant any policy, as in the old vault';
    const next = "to limit that, tune the mount's option allowed_policies";
    yield { kind: 'left', what: '', path: '', why, next, isExpected: true };
  },
};
