import { defineOperation } from '../../../../vault/index.ts';
import { withSettings } from '../change-metadata.ts';
import * as messages from '../messages.ts';
import { storedConfig, writeConfig } from '../secret.ts';

export const putConfig = defineOperation({
  name: 'kv.putConfig',
  summary: 'Sets the defaults for secrets in a mount',
  pathTemplate: '{mount}/config',
  capability: 'update',
  engine: 'kv',
  setting: {
    omitsUnset: true,
    transient: ['resetOfflineTtl'],
    resets: (values, current) =>
      'offlineTtlMs' in current ? { resetOfflineTtl: !('offlineTtlMs' in values) } : {},
  },
  request: messages.putConfigRequest,
  response: messages.changeResponse,
  run: {
    kind: 'write',
    handle({ storage, mount }, request) {
      writeConfig(storage, mount, withSettings(storedConfig(storage, mount), request));
      return {};
    },
  },
});
