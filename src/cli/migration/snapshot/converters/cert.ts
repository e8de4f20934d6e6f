import { invalidRequest } from '../../../../lib/index.ts';
import { type Converter, eachEntry, type Item } from '../converter.ts';
import { methodSettings } from './method-settings.ts';
import { settingItems } from './stored-setting.ts';

interface OldList {
  readonly cdp?: { readonly url: string } | null;
  readonly serials: Readonly<Record<string, unknown>> | null;
}

/** The most lists that a login checks, and the most serial numbers that fit into one. */
const LISTS_MAX = 32;
const SERIALS_MAX = 15_000;
const what = 'revocation lists';

/** Roles only come after all revocation lists, because they would otherwise accept revoked certificates. */
export const certConverter: Converter = {
  knows: ['config', 'cert/', 'crls/'],
  *convert({ storage }) {
    let count = 0;
    let isComplete = true;
    for (const item of eachEntry(storage, 'crls/', what, ({ name, json }): Item => {
      const old = json<OldList>();
      const serials = Object.keys(old.serials ?? {});
      if (++count > LISTS_MAX) throw invalidRequest(`the limit is ${LISTS_MAX} lists`);
      if (serials.length > SERIALS_MAX)
        throw invalidRequest(`it has more than ${SERIALS_MAX} certificates`);
      const value = { serials, url: old.cdp?.url };
      return { kind: 'record', what, importer: 'cert.list', name, value };
    })) {
      isComplete &&= item.kind !== 'left';
      yield item;
    }
    const why = 'it would accept the certificates on a revocation list that cannot come';
    for (const item of settingItems(storage, methodSettings.cert))
      yield isComplete || item.kind !== 'write' || item.what !== 'roles'
        ? item
        : { kind: 'left', what: item.what, path: item.path, why };
  },
};
