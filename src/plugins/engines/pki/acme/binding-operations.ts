import { newUuid } from '../../../../lib/index.ts';
import {
  defineOperation,
  longPageFields,
  message,
  moreField,
  type Operation,
  pageOf,
  revision,
} from '../../../../vault/index.ts';
import { mount, warnings } from '../messages.ts';
import { deleteRecord, readRecord, writeRecord } from '../mount-records.ts';
import { kinds } from '../records.ts';
import type { BindingRecord } from './acme-records.ts';
import { directoryId, directoryPath } from './directory.ts';
import { directoryFields, inEachDirectory } from './directory-paths.ts';

/**
 * The prefix of external account keys, by which secret scanners recognize them. It also prevents a "-" at the start,
 * which a shell command would take for an option.
 */
const KEY_START = Buffer.from('vault-eab-0-', 'base64url');

const id = {
  type: 'string',
  max: 64,
  about: 'The id, which ACME clients call the key id',
} as const;
const about = {
  keyType: { type: 'string', about: 'The signature type: always "hs" (HMAC)' },
  acmeDirectory: { type: 'string', about: 'The directory that it is for, below the mount' },
  createdAtMs: { type: 'uint64', httpName: 'created_on', about: 'When it was created' },
} as const;

const describeBinding = ({ directoryPath: path, createdAtMs }: BindingRecord) => ({
  keyType: 'hs',
  acmeDirectory: `${path}/directory`,
  createdAtMs,
});

/** External accounts, with which an administrator allows someone to create an ACME account (RFC 8555 7.3.4). */
export const bindingOperations: readonly Operation[] = [
  defineOperation({
    ...inEachDirectory('new-eab'),
    name: 'pki.newAcmeBinding',
    summary:
      'Creates an external account binding (EAB) key, with which one ACME account can be created',
    capability: 'update',
    engine: 'pki',
    addsData: true,
    request: { mount, ...directoryFields },
    response: {
      revision,
      id,
      key: { type: 'string', sensitive: true, about: 'The signing key; shown only once' },
      ...about,
    },
    run: {
      kind: 'write',
      handle(c, request) {
        const key = Buffer.concat([KEY_START, c.random.bytes(32)]).toString('base64url');
        const newId = newUuid(c.random);
        const record: BindingRecord = {
          key,
          directory: directoryId(request),
          directoryPath: directoryPath(request),
          createdAtMs: c.nowMs,
          ...(c.caller.identity === undefined ? {} : { madeBy: c.caller.identity.id }),
        };
        writeRecord(c, 'acmeBinding', [newId], record);
        return { id: newId, key, ...describeBinding(record) };
      },
    },
  }),
  defineOperation({
    name: 'pki.listAcmeBindings',
    summary: 'Lists the unused external account binding (EAB) keys',
    pathTemplate: '{mount}/eab',
    http: { keyedBy: 'id' },
    capability: 'list',
    engine: 'pki',
    request: { mount, ...longPageFields },
    response: {
      revision,
      items: {
        type: {
          list: {
            message: message('PkiAcmeBinding', { id: { ...id, httpName: [] }, ...about }),
          },
        },
        about: 'The accounts by id',
      },
      more: moreField,
    },
    run: {
      kind: 'read',
      async handle(c, request) {
        const { names, more } = await c.storage.list(
          c.mount.area(kinds.acmeBinding),
          [],
          pageOf(request),
        );
        const items = names.flatMap((name) => {
          const found = readRecord(c, 'acmeBinding', [name]);
          return found === undefined ? [] : [{ id: name, ...describeBinding(found) }];
        });
        return { items, more };
      },
    },
  }),
  defineOperation({
    name: 'pki.deleteAcmeBinding',
    summary: 'Deletes an unused external account binding (EAB) key',
    pathTemplate: '{mount}/eab/{id}',
    capability: 'delete',
    engine: 'pki',
    request: { mount, id },
    response: { revision, warnings },
    run: {
      kind: 'write',
      handle(c, request) {
        if (readRecord(c, 'acmeBinding', [request.id]) === undefined)
          return { warnings: [`There was no external account ${request.id} to delete`] };
        deleteRecord(c, 'acmeBinding', [request.id]);
        return {};
      },
    },
  }),
];
