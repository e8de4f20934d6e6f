import { keyIdOf } from '../../../../formats/x509/index.ts';
import { newUuid } from '../../../../lib/index.ts';
import {
  defineOperation,
  message,
  moreField,
  type Operation,
  pageFields,
  pageOf,
  revision,
} from '../../../../vault/index.ts';
import { authorityKey } from '../authority-key.ts';
import { createMissingCrls } from '../crl/crl-job.ts';
import { refused } from '../errors.ts';
import { importKey } from '../import-bundle.ts';
import { adoptKey, allIssuers } from '../issuers.ts';
import { choiceOf } from '../key-choice.ts';
import { putKey, readKey, requireKey } from '../keys.ts';
import { formFields, mount, newKeyFields, privateKeyFields, sentPem } from '../messages.ts';
import { writeRecord } from '../mount-records.ts';
import { keysConfig } from '../pki-setting.ts';
import { kinds } from '../records.ts';
import { deleteNamed, freeName, otherNamesOf, requireFreeName } from '../references.ts';

const text = (about: string) => ({ type: 'string', max: 128, about }) as const;
const keyRef = {
  ...text('The key: its id or name, or "default"'),
  otherNames: otherNamesOf('key'),
} as const;

const listedKey = message('PkiListedKey', {
  keyId: { type: 'string', httpName: [], about: 'Its id' },
  keyName: text('Name of the key, if any'),
  isDefault: { type: 'bool', about: 'The default key' },
});

const keyFields = {
  keyId: text('Its id'),
  keyName: text('Name of the key, if any'),
  keyType: text('"rsa", "ec", "ed25519" or "mldsa"'),
} as const;

export const keyOperations: readonly Operation[] = [
  defineOperation({
    name: 'pki.listKeys',
    summary: 'Lists the keys of the mount',
    pathTemplate: '{mount}/keys',
    http: { keyedBy: 'keyId' },
    capability: 'list',
    engine: 'pki',
    request: { mount, ...pageFields },
    response: {
      revision,
      keys: { type: { list: { message: listedKey } }, about: 'Keys by id' },
      more: moreField,
    },
    run: {
      kind: 'read',
      async handle(c, request) {
        const defaultId = keysConfig.read(c)?.defaultId;
        const { names, more } = await c.storage.list(c.mount.area(kinds.key), [], pageOf(request));
        const keys = names.map((id) => ({
          keyId: id,
          keyName: readKey(c, id)?.record.name ?? '',
          isDefault: id === defaultId,
        }));
        return { keys, more };
      },
    },
  }),
  defineOperation({
    name: 'pki.getKey',
    summary: "Shows a key's properties, but not the key itself",
    pathTemplate: '{mount}/key/{keyRef}',
    capability: 'read',
    engine: 'pki',
    request: { mount, keyRef },
    response: {
      revision,
      ...keyFields,
      subjectKeyId: text('Subject key id of the public key'),
    },
    run: {
      kind: 'read',
      handle(c, request) {
        const { id, record, key } = requireKey(c, request.keyRef, 'pki.unknown-key');
        const subjectKeyId = keyIdOf(key.publicKey)
          .toString('hex')
          .replace(/..(?=.)/g, '$&:');
        return {
          keyId: id,
          keyName: record.name,
          keyType: choiceOf(record.type).keyType,
          subjectKeyId,
        };
      },
    },
  }),
  defineOperation({
    name: 'pki.putKey',
    summary: 'Renames a key',
    pathTemplate: '{mount}/key/{keyRef}',
    capability: 'update',
    engine: 'pki',
    request: { mount, keyRef, keyName: keyFields.keyName },
    response: { revision, ...keyFields },
    run: {
      kind: 'write',
      handle(c, request) {
        const { id, record } = requireKey(c, request.keyRef);
        if (request.keyName !== record.name) {
          requireFreeName(c, 'key', request.keyName, id);
          freeName(c, 'key', record.name);
          writeRecord(c, 'key', [id], { ...record, name: request.keyName });
        }
        return { keyId: id, keyName: request.keyName, keyType: choiceOf(record.type).keyType };
      },
    },
  }),
  defineOperation({
    name: 'pki.deleteKey',
    summary: 'Deletes a key that no issuer uses',
    pathTemplate: '{mount}/key/{keyRef}',
    capability: 'delete',
    engine: 'pki',
    request: { mount, keyRef },
    response: { revision },
    run: {
      kind: 'write',
      async handle(c, request) {
        const { id } = requireKey(c, request.keyRef);
        const user = (await allIssuers(c)).find((issuer) => issuer.record.keyId === id);
        if (user !== undefined)
          throw refused(`cannot delete the key: the issuer ${user.id} uses it; delete that first`);
        deleteNamed(c, 'key', id);
        return {};
      },
    },
  }),
  defineOperation({
    name: 'pki.generateKey',
    summary: 'Creates a key for later use',
    pathTemplate: '{mount}/keys/generate/{exported}',
    capability: 'update',
    engine: 'pki',
    addsData: true,
    request: {
      mount,
      exported: text('"internal": the key never leaves the vault; "exported": it is returned once'),
      ...newKeyFields,
      ...formFields,
    },
    response: { revision, ...keyFields, privateKey: privateKeyFields.privateKey },
    run: {
      kind: 'procedure',
      async handle(c, request) {
        if (request.exported === 'existing')
          throw refused('The key must be internal, exported or kms');
        const { key, store, exportedKey } = await authorityKey(c, request);
        const answer = (keyId: string) => ({
          keyId,
          keyName: request.keyName,
          keyType: choiceOf(key.type).keyType,
          ...(exportedKey.privateKey === undefined ? {} : { privateKey: exportedKey.privateKey }),
        });
        const { result } = await c.transact((storage) => store({ storage, mount: c.mount }), {
          answer,
        });
        return answer(result);
      },
    },
  }),
  defineOperation({
    name: 'pki.importKey',
    summary: 'Imports a private key',
    pathTemplate: '{mount}/keys/import',
    capability: 'update',
    engine: 'pki',
    addsData: true,
    request: {
      mount,
      keyName: keyFields.keyName,
      pemBundle: sentPem('The key in PEM, and nothing else'),
    },
    response: { revision, ...keyFields },
    run: {
      kind: 'procedure',
      async handle(c, request) {
        const imported = importKey(request.pemBundle, newUuid(c.random), request.keyName);
        const { result } = await c.transact(
          async (storage) => {
            const at = { storage, mount: c.mount, nowMs: c.nowMs };
            const { id } = await putKey(at, imported);
            const { record, key } = requireKey(at, id);
            await adoptKey(at, id, key.publicKey);
            return { keyId: id, keyName: record.name, keyType: choiceOf(record.type).keyType };
          },
          { answer: (response) => response },
        );
        await createMissingCrls(c);
        return result;
      },
    },
  }),
];
