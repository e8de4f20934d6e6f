import type { SingleRecord } from '../../records/single-record.ts';
import { revision } from '../messages/common-fields.ts';
import type { MessageOf } from '../messages/message.ts';
import { defineOperation, type Operation } from '../operations/define-operation.ts';
import type { HttpForm, MessageSpec } from '../operations/operation.ts';
import { NamedRecords } from './named-records.ts';
import type { NamedRecordsOptions } from './record-options.ts';

type Options<Stored extends object> = Pick<
  NamedRecordsOptions<Stored, 'namespace'>,
  'type' | 'what' | 'path' | 'answers' | 'needsSudo'
> & {
  /** The request of the read and the delete, if it is a named message. */
  readonly request?: MessageSpec;
};

/** A setting of which the cluster has only one. Only the root namespace serves its operations. */
export class ClusterSetting<Stored extends object> extends NamedRecords<Stored, 'namespace'> {
  readonly #record: SingleRecord<Stored>;
  readonly #options: Options<Stored>;

  constructor(record: SingleRecord<Stored>, options: Options<Stored>) {
    super({
      request: {},
      ...options,
      readableFields: {},
      onlyName: 'config',
      rootNamespaceOnly: true,
      store: {
        get: ({ storage }) => record.read(storage),
        put: ({ storage }, _, stored) => record.put(storage, stored),
        delete: ({ storage }) => record.delete(storage),
        list: () => Promise.resolve({ names: [], more: false }),
      },
    });
    this.#record = record;
    this.#options = options;
  }

  /** The operation that reads the setting. @param describe gets undefined before the first write. */
  show<const Fields extends MessageSpec>(
    summary: string,
    fields: Fields,
    describe: (stored: Stored | undefined) => Partial<MessageOf<Fields>>,
    http?: HttpForm,
  ): Operation {
    const response: MessageSpec = 'revision' in fields ? fields : { revision, ...fields };
    return defineOperation({
      ...this.face('get'),
      http,
      summary,
      capability: 'read',
      request: this.requestOf('get'),
      response,
      run: { kind: 'read', handle: ({ storage }): object => describe(this.#record.read(storage)) },
    });
  }

  /** The operation that deletes the setting, even if it is damaged. */
  remove(summary: string): Operation {
    return defineOperation({
      ...this.face('delete'),
      summary,
      capability: 'delete',
      request: this.requestOf('delete'),
      response: this.#options.answers?.delete ?? { revision },
      run: {
        kind: 'write',
        handle: ({ storage }) => {
          this.#record.delete(storage);
          return {};
        },
      },
    });
  }
}
