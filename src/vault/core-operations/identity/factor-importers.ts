/** Stores the second factors of another vault. Methods keep their ids, because clients send them with each code. */

import { otpKeyOfText } from '../../../formats/base32/index.ts';
import { invalidRequest } from '../../../lib/index.ts';
import {
  type FactorMethod,
  type FactorRule,
  type FactorSecret,
  putRules,
  putSecret,
  readMethod,
  readRules,
  readSecret,
} from '../../identity/factors/factor-records.ts';
import { identityArea, identityKind } from '../../identity/identity-records.ts';
import type { ImportContext, Importer } from '../../plugin/hooks/importer.ts';
import { encodeRecord } from '../../records/record-areas.ts';

const method: Importer<Omit<FactorMethod, 'id' | 'createdAtMs' | 'updatedAtMs'>> = {
  exists: ({ storage, namespace }, id) => readMethod(storage, namespace.uuid, id) !== undefined,
  put({ storage, namespace, nowMs }, id, settings) {
    const record: FactorMethod = { ...settings, id, createdAtMs: nowMs, updatedAtMs: nowMs };
    storage.put(
      identityArea(namespace.uuid, identityKind.factorMethod),
      [id],
      encodeRecord(record),
    );
  },
  remove({ storage, namespace }, id) {
    storage.delete(identityArea(namespace.uuid, identityKind.factorMethod), [id]);
    storage.deleteBelow(identityArea(namespace.uuid, identityKind.factorSecret), [id]);
  },
};

/** People's keys in base32, named "METHOD/ENTITY". */
const key: Importer<Pick<FactorSecret, 'key' | 'form'>> = {
  put({ storage, namespace }, name, { key: text, form }) {
    const [methodId = '', entity = ''] = name.split('/');
    const bytes = otpKeyOfText(text);
    if (bytes === undefined) throw invalidRequest('the key is not in base32');
    const secret = { key: Buffer.from(bytes).toString('base64'), form };
    const before = readSecret(storage, namespace.uuid, methodId, entity);
    // Storing the same key again must not make a used code valid again.
    const use =
      before?.key === secret.key ? before : { lastStep: 0, failures: 0, lastFailureAtMs: 0 };
    putSecret(storage, namespace.uuid, { method: methodId, entity }, { ...use, ...secret });
  },
  remove({ storage, namespace }, name) {
    storage.delete(identityArea(namespace.uuid, identityKind.factorSecret), name.split('/'));
  },
};

const rule: Importer<Omit<FactorRule, 'name'>> = {
  exists: ({ storage, namespace }, name) =>
    readRules(storage, namespace.uuid).some((one) => one.name === name),
  put: (c, name, settings) => replaceRule(c, name, [{ ...settings, name }]),
  remove: (c, name) => replaceRule(c, name, []),
};

export const factorImporters = { method, key, rule };

function replaceRule({ storage, namespace }: ImportContext, name: string, by: FactorRule[]): void {
  const others = readRules(storage, namespace.uuid).filter((one) => one.name !== name);
  const sorted = [...others, ...by].sort((a, b) => (a.name < b.name ? -1 : 1));
  putRules(storage, namespace.uuid, sorted);
}
