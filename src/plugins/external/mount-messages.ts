import {
  authResponse,
  leaseResponse,
  type MessageOf,
  message,
  type ResponseFields,
  revision,
} from '../../vault/index.ts';

/** The numbers of the kinds of records in a plug-in's mount. They are stored on disk, so never change them. */
export const kinds = {
  /** What the plug-in stores, by its own keys. */
  entry: 1,
  /** One record that exists as long as the plug-in may store anything. It is due when periodic work is. */
  tick: 2,
} as const;
export const TICK_PATH = ['tick'];

export type Verb = 'read' | 'list' | 'write' | 'patch' | 'delete' | 'help';

const fields = {
  mount: { type: 'string', max: 512, about: 'Where the plug-in is mounted' },
  path: {
    type: 'string',
    max: 4096,
    sensitive: true,
    approversRead: true,
    about: 'The path below the mount',
  },
  data: {
    type: 'string',
    max: 1_048_576,
    sensitive: true,
    hasValues: true,
    isJson: true,
    isSpread: true,
    about: 'The fields for the plug-in, as a JSON object',
  },
} as const;

export const pluginRequest = message('PluginRequest', fields);
export const openRequest = message('PluginOpenRequest', {
  ...fields,
  verb: { type: 'string', max: 8, isHashed: true, about: 'read, list, write, patch or delete' },
});

const answer = {
  data: {
    type: 'string',
    sensitive: true,
    hasValues: true,
    isJson: true,
    about: 'What the plug-in returned, as a JSON object; empty: nothing',
  },
  warnings: { type: { list: 'string' }, sensitive: true, about: 'Warnings' },
} as const;

export const pluginResponse = message('PluginResponse', { revision, ...leaseResponse, ...answer });
export const loginResponse = message('PluginLoginResponse', { ...authResponse, ...answer });

export type PluginRequest = MessageOf<typeof pluginRequest>;
export type OpenRequest = MessageOf<typeof openRequest>;
export type PluginResponse = ResponseFields<typeof pluginResponse>;
export type LoginResponse = ResponseFields<typeof loginResponse>;
